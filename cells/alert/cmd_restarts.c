/* Asks how often the cells have been restarted. */
#include "cmd.h"

#include "autoscaler.cell.h"
#include "core.cell.h"

#include <cell/internal/command_node.h>
#include <cell/internal/text.h>

#define ASK_MS 2000

struct survey {
	struct command *command;
	const struct restarts *all;
	size_t n;
	bool has_deployed;
};

static int node_ask(struct survey *survey, const char *node)
{
	struct cell_call *call = command_call(survey->command);
	const struct core_instance_info *instances;
	size_t n;
	int err = 0;

	if (node_instances(cell_within_ms(call, ASK_MS),
			   command_text(survey->command, "@%s", node), &instances, &n) < 0)
		return 0;
	for (const struct core_instance_info *it = instances; !err && it < instances + n;
	     it++) {
		const struct restarts one = { .cell = it->cell,
					      .node = node,
					      .count = it->restarts };

		if (it->n_labels && starts_with(it->labels[0], "revision="))
			survey->has_deployed = true;
		else
			err = cell_append(call, survey->n, survey->all, one);
	}
	return err;
}

static int seats_add(struct survey *survey, const struct autoscaler_status *status)
{
	struct command *command = survey->command;
	int err = 0;

	for (size_t i = 0; !err && i < status->n_seats; i++) {
		const struct restarts one = {
			.cell = command_text(command, "%s", status->deployment->cell),
			.node = command_text(command, "%s", status->seats[i].node),
			.count = status->seats[i].failures,
			.is_deployed = true,
		};

		err = cell_append(command_call(command), survey->n, survey->all, one);
	}
	return err;
}

/* The nucleus replaces a deployed instance before cellcore restarts it, and counts that. */
static int autoscaler_ask(struct survey *survey)
{
	struct autoscaler_list_cursor cursor =
		autoscaler_list(cell_within_ms(command_call(survey->command), ASK_MS));
	const struct autoscaler_status *status;
	int err = 0;

	while (!err && (status = autoscaler_list_next(&cursor)))
		err = seats_add(survey, status);
	(void)autoscaler_list_end(&cursor);
	return err;
}

int restarts_read(struct command *command, const json_t *mesh,
		  const struct restarts **ret_restarts, size_t *ret_n)
{
	const json_t *nodes = json_object_get(mesh, "nodes");
	struct survey survey = { .command = command };
	int err = 0;

	for (size_t i = 0; !err && i < json_array_size(nodes); i++) {
		const json_t *node = json_array_get(nodes, i);

		if (strcmp(json_text(node, "state"), "alive") == 0)
			err = node_ask(&survey, json_text(node, "node"));
	}
	if (!err && survey.has_deployed)
		err = autoscaler_ask(&survey);
	if (err)
		return err;
	*ret_restarts = survey.all;
	*ret_n = survey.n;
	return 0;
}
