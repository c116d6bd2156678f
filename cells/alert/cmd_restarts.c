/* Asks how often the cells have been restarted. */
#include "cmd.h"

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
					      .count = it->restarts - it->clean_restarts };

		if (it->n_labels && starts_with(it->labels[0], "revision="))
			survey->has_deployed = true;
		else
			err = cell_append(call, survey->n, survey->all, one);
	}
	return err;
}

static int seats_add(struct survey *survey, const json_t *deployment)
{
	struct command *command = survey->command;
	const json_t *seats = json_object_get(deployment, "seats");
	int err = 0;

	for (size_t i = 0; !err && i < json_array_size(seats); i++) {
		const json_t *seat = json_array_get(seats, i);
		const struct restarts one = {
			.cell = command_text(command, "%s", json_text(deployment, "cell")),
			.node = command_text(command, "%s", json_text(seat, "node")),
			.count = (uint32_t)json_integer_value(
				json_object_get(seat, "failures")),
			.is_deployed = true,
		};

		err = cell_append(command_call(command), survey->n, survey->all, one);
	}
	return err;
}

/*
 * The nucleus replaces a deployed instance before cellcore restarts it, and counts that.
 * A command asks for us, since the autoscaler's stubs would add 100 KiB to this one.
 */
static int autoscaler_ask(struct survey *survey)
{
	static const char *const argv[] = { "cell-autoscaler", "-q", "--json", NULL };
	json_auto_t *report = NULL;
	const json_t *deployments;
	int err = 0;

	if (report_run(survey->command, argv, &report) < 0)
		return 0;
	deployments = json_object_get(report, "deployments");
	for (size_t i = 0; !err && i < json_array_size(deployments); i++)
		err = seats_add(survey, json_array_get(deployments, i));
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
