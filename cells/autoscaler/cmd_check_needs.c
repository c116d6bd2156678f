/* Before a deploy: does this node have the architecture and libraries for the program? */
#include "cmd_check.h"

#include "nucleus.cell.h"

#include <cell/internal/text.h>

int needs_ask(struct command *command, const struct version *version, struct cell_error *why)
{
	const struct registry_fetch_request request = { .hash = version->bundle.hash };
	struct cell_call *call = command_call(command);
	struct registry_fetch_cursor cursor = registry_fetch(call, &request);
	int err;

	/* The bundle is here, so the registry only judges it. */
	while (registry_fetch_next(&cursor))
		;
	err = registry_fetch_end(&cursor);
	if (err == CELL_FAILED_PRECONDITION)
		*why = *cell_error(call);
	return err;
}

static bool has_labels(struct command *command, const struct nucleus_node *node,
		       const char *const *labels, size_t n)
{
	const char **own = command_alloc(command, (node->n_labels + 1) * sizeof *own);

	for (size_t i = 0; i < node->n_labels; i++)
		own[i] = command_text(command, "%s=%s", node->labels[i].key,
				      node->labels[i].value);
	for (size_t i = 0; i < n; i++)
		if (!strings_have(own, node->n_labels, labels[i]))
			return false;
	return true;
}

static bool may_run_on(struct command *command, const struct nucleus_node *node,
		       const struct planned *cell)
{
	const struct deploy_placement *placement = cell->order->placement;
	const struct deploy_policy *policy = &cell->version->policy;

	if (placement->node[0] && strcmp(placement->node, node->name) != 0)
		return false;
	return has_labels(command, node, placement->labels, placement->n_labels) &&
	       has_labels(command, node, policy->labels, policy->n_labels);
}

int check_needs(struct command *command, const struct planned *cell)
{
	struct nucleus_node_list mesh;
	struct cell_error why;
	int err = needs_ask(command, cell->version, &why);

	if (err != CELL_FAILED_PRECONDITION)
		return err;
	err = nucleus_nodes(command_call(command), &mesh);
	if (err)
		return err;
	if (mesh.n_nodes && !may_run_on(command, &mesh.nodes[0], cell))
		return 0;
	if (mesh.n_nodes > 1)
		command_note(command,
			     "only this node was checked; if others can run %s, "
			     "choose them with `requires` under [deploy]",
			     cell->order->cell);
	return command_fail(command, why.code, "%s", why.text);
}
