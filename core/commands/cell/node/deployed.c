#include <cell/internal/command_deployed.h>

#include <cell/cell.h>
#include <cell/internal/command_node.h>
#include <string.h>

#define ASK_MS 2000

static struct deploy_copies copies_get(struct cell_call *call, const char *node)
{
	const char *name =
		node ? cell_arena_printf(cell_arena(call), "nucleus@%s", node) : "nucleus";
	struct deploy_copies copies;

	if (!name || !node_runs(call, name) ||
	    deploy_agent_list(cell_within_ms(cell_to(call, name, 0), ASK_MS), &copies) < 0)
		return (struct deploy_copies){ 0 };
	return copies;
}

bool deployed_has(struct cell_call *call, const char *cell)
{
	struct deploy_copies copies = copies_get(call, NULL);

	for (size_t i = 0; i < copies.n_deployments; i++)
		if (strcmp(copies.deployments[i].cell, cell) == 0)
			return !copies.deployments[i].ended;
	/* cellcore remembers it while nucleus restarts. */
	return core_get_deployment(call, &(struct core_deployment_request){ cell },
				   &(struct core_deployment){ 0 }) == 0;
}

struct deploy_copies deployed_list(struct cell_call *call)
{
	return copies_get(call, NULL);
}

size_t deployed_troubles(struct cell_call *call, const char *node, const char *cell,
			 const struct deploy_trouble **ret_troubles)
{
	struct deploy_copies copies = copies_get(call, node);

	*ret_troubles = copies.troubles;
	for (size_t i = 0; cell && i < copies.n_troubles; i++, ++*ret_troubles)
		if (strcmp(copies.troubles[i].cell, cell) == 0)
			return 1;
	return cell ? 0 : copies.n_troubles;
}
