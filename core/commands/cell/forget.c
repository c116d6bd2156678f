/* cell forget: the node does not know a cell any more that was run from elsewhere, or
 * deployed. */

#include "nucleus.cell.h"

#include <cell/internal/command_audit.h>
#include <cell/internal/command_deployed.h>
#include <cell/internal/command_known.h>
#include <cell/internal/command_node.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/command_expiry.h>
#include <cell/internal/text.h>
#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/command.h>

#define LOOK_MS 50

struct options {
	const char *accept;
};

static const struct opts_option options[] = {
	{ 0, "accept", OPTS_TEXT, offsetof(struct options, accept), .value = "RISK",
	  .help = "expiry: the tables of a deployed cell may go on deleting rows" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "CELL", .help = "a deployed cell, or one that was run by its path",
	  .words = OPTS_CELL },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell forget hello", "stop it, and never start it again" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell forget",
	.summary = "stop a cell that was deployed or run by its path, and forget it",
	.text = "Its folder, log and state are not deleted. To erase a person's data or account, run `cell security forget`.",
	.examples = examples,
	.options = options,
	.arguments = arguments,
	.has_json = true,
};

/* Only a deployed instance has this label. */
#define REVISION_KEY "revision"

static bool entry_is_deployed(const struct nucleus_entry *entry)
{
	for (size_t i = 0; i < entry->n_labels; i++)
		if (strcmp(entry->labels[i].key, REVISION_KEY) == 0)
			return true;
	return false;
}

static bool instance_is_deployed(const struct core_instance_info *instance)
{
	for (size_t i = 0; i < instance->n_labels; i++)
		if (starts_with(instance->labels[i], REVISION_KEY "="))
			return true;
	return false;
}

/* How many deployed instances of CELL the mesh has. A shipped cell of that name stays. */
static int count(struct cell_call *call, const char *cell, size_t *ret_n)
{
	struct nucleus_discover_cursor found =
		nucleus_discover(call, &(struct nucleus_query){ .cell = cell, .node = "" });
	const struct core_instance_info *instances;
	const struct nucleus_entry *entry;
	size_t n = 0, n_instances = 0, n_here = 0;
	int err;

	while ((entry = nucleus_discover_next(&found)))
		n += entry_is_deployed(entry);
	err = nucleus_discover_end(&found);
	/* The directory leaves out those that drain. */
	err = err ? err : node_instances(call, cell, &instances, &n_instances);
	for (size_t i = 0; i < n_instances; i++)
		n_here += instance_is_deployed(&instances[i]);
	*ret_n = n > n_here ? n : n_here;
	return err;
}

static int await_end(struct command *command, const char *cell)
{
	struct cell_call *call = command_call(command);
	uint64_t end_ms = clock_ms(CLOCK_MONOTONIC) + KNOWN_STOP_MS;
	struct out_progress progress = { .out = &command->err };
	struct cell_arena_mark mark = cell_mark(call);
	size_t n;
	int err;

	while (!(err = count(call, cell, &n)) && (n || deployed_has(call, cell))) {
		if (!command->opts.common.quiet)
			out_progress(&progress, "%zu instances of %s are ending", n, cell);
		cell_rewind(call, mark);
		err = clock_ms(CLOCK_MONOTONIC) < end_ms
			      ? cell_sleep_ms(call, LOOK_MS)
			      : command_fail(command, CELL_DEADLINE_EXCEEDED,
					     "%s still runs; see `cell ps --mesh %s`", cell,
					     cell);
		if (err)
			break;
	}
	out_progress_end(&progress);
	return err;
}

static int expiry_check(struct command *command, const char *cell, bool is_accepted)
{
	struct deploy_copies copies;
	int err = deploy_agent_list(cell_within_ms(command_call(command), DEPLOYED_ORDER_MS),
				    &copies);

	for (size_t i = 0; !err && i < copies.n_deployments; i++)
		if (strcmp(copies.deployments[i].cell, cell) == 0)
			err = command_expiry_check(command, &copies.deployments[i],
						   is_accepted);
	return err;
}

static int deployment_end(struct command *command, const char *cell, bool accepts_expiry)
{
	const struct deploy_order order = { .verb = DEPLOY_VERB_FORGET, .cell = cell };
	int err = expiry_check(command, cell, accepts_expiry);

	if (err)
		return err;
	err = deploy_agent_submit(cell_within_ms(command_call(command), DEPLOYED_ORDER_MS),
				  &order, &(struct deploy_deployment){ 0 });
	err = err ? err : await_end(command, cell);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command, json_pack("{s:s, s:s, s:b}", "cell", cell,
						       "manifest", "", "deployed", 1));
	command_note(command,
		     "%s is forgotten on all nodes (cell deploy PATH deploys it again)",
		     cell);
	return 0;
}

static int forget(struct command *command, const char *cell, bool accepts_expiry)
{
	struct cell_call *call = command_call(command);
	struct core_cell_info info;
	int err = core_forget(call, &(struct core_forget_request){ .cell = cell }, &info);

	/* A cell of this node comes first: it may be what keeps the deployed one away. */
	if (err) {
		const struct cell_error refusal = *cell_error(call);

		return deployed_has(call, cell)
			       ? deployment_end(command, cell, accepts_expiry)
			       : command_fail(command, err, "%s", refusal.text);
	}
	err = known_stop(command, info.name);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command, json_pack("{s:s, s:s}", "cell", info.name,
						       "manifest", info.manifest));
	command_note(command, "%s is forgotten (cell run %s makes it known again)", info.name,
		     (*info.manifest ? shell_word(cell_arena(call), info.manifest) : NULL)
			     ?: "PATH");
	return 0;
}

int main(int argc, char **argv)
{
	struct options o = { 0 };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	if (o.accept && strcmp(o.accept, "expiry") != 0)
		return command_usage(&command, "--accept: the only risk here is expiry");
	command_audit(&command, "forget", argv);
	return command_end(&command,
			   forget(&command, command_arg(&command, 0), o.accept != NULL));
}
