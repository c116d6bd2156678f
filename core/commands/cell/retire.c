/* cell retire: one instance fewer, drained first. */
#include "node/part.h"

#include "nucleus.cell.h"

#include <cell/cell.h>
#include <cell/internal/command.h>
#include <cell/internal/command_deployed.h>
#include <cell/internal/command_node.h>
#include <cell/internal/place.h>
#include <cell/internal/routes.h>

/* Added to how long the instance may drain: TERM, KILL and the answer. */
#define MARGIN_MS 10000

struct options {
	uint64_t instance;
	uint64_t drain_ns;
	bool kill;
	const char *node;
	uint64_t count;
};

static const struct opts_option options[] = {
	{ 'i', "instance", OPTS_NUMBER, offsetof(struct options, instance), .value = "ID",
	  .help = "only this instance (all instances)", .min = 1 },
	{ 'd', "drain", OPTS_DURATION, offsetof(struct options, drain_ns),
	  .value = "DURATION",
	  .help = "time for calls in flight to finish (from the manifest)" },
	{ 'k', "kill", OPTS_FLAG, offsetof(struct options, kill), .help = "do not drain" },
	{ 'n', "node", OPTS_TEXT, offsetof(struct options, node), .value = "NODE",
	  .help = "the instances on this node of the mesh (the local node)" },
	{ 'c', "count", OPTS_NUMBER, offsetof(struct options, count), .value = "N",
	  .help = "stop N instances anywhere in the mesh, the least needed first", .min = 1,
	  .max = 65536 },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "CELL", .help = "the cell to stop; CELL@NODE: on that node", .words = OPTS_CELL,
	  .may_have_node = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell retire greeter", "stop all of greeter, when its calls are done" },
	{ "cell retire greeter -i 7 -d 2s", "stop one, within two seconds" },
	{ "cell retire greeter --count 2", "two fewer in the mesh" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell retire",
	.summary = "stop instances of a cell, letting their calls finish",
	.text = "The next call starts the cell again. The node's log, resolver and gateway "
		"restart at once.",
	.examples = examples,
	.options = options,
	.arguments = arguments,
	.has_json = true,
};

/* How long retiring may take: as long as a drain, by default that of the manifest, at most.
 */
static uint64_t wait_ms(const struct options *o)
{
	return (o->kill ? 0 : o->drain_ns ? o->drain_ns / 1000000 : 600000) + MARGIN_MS;
}

static int none(struct command *command, const char *cell)
{
	struct cell_call *call = command_call(command);
	const char *elsewhere = place_elsewhere(call, cell);
	int err;

	if (elsewhere)
		return command_fail(command, CELL_NOT_FOUND,
				    "%s runs on another node: cell retire %s", cell,
				    elsewhere);
	err = place_check_cell(call, cell);
	return err ? err : command_fail(command, CELL_NOT_FOUND, "%s is not running", cell);
}

/* Most cells come back when they are called; what the node needs does so by itself. */
static void part_note(struct command *command, const char *cell)
{
	const char *part = part_played(command_call(command), cell);

	if (part)
		command_note(command, "a new one starts: it is the node's %s", part);
}

static void deployment_note(struct command *command, const char *cell)
{
	if (deployed_has(command_call(command), cell))
		command_note(
			command,
			"%s is deployed, so new instances start; `cell scale %s N` changes "
			"the count, and `cell restart %s` replaces them without a gap",
			cell, cell, cell);
}

static int retire(struct command *command, const struct options *o, const char *cell)
{
	struct cell_call *call = command_call(command);
	const struct core_retire_request in = {
		.cell = cell,
		.instance = o->instance,
		.drain_ms = o->drain_ns / 1000000,
		.kill = o->kill,
	};
	const struct core_instance_info *instances;
	struct core_instance_info gone;
	bool comes_back = routes_need(call, cell);
	size_t n;
	int err = node_instances(call, cell, &instances, &n);

	if (err)
		return err;
	err = core_retire(cell_within_ms(call, wait_ms(o)), &in, &gone);
	if (err == CELL_NOT_FOUND && !o->instance)
		return none(command, cell);
	comes_back = comes_back && !err && (!o->instance || !node_runs(call, cell));
	if (comes_back)
		err = core_spawn(cell_within_ms(call, wait_ms(&(struct options){ 0 })),
				 &(struct core_spawn_request){ .cell = cell,
							       .only_if_none = true },
				 &(struct core_instance_info){ 0 });
	if (err)
		return err;
	if (command->is_json)
		return command_json(command, node_instance_json(&gone));
	if (o->instance)
		command_note(command, "instance %" PRIu64 " of %s is gone", o->instance,
			     cell);
	else if (n)
		command_note(command, "%zu instance%s of %s %s gone", n, n == 1 ? "" : "s",
			     cell, n == 1 ? "is" : "are");
	part_note(command, cell);
	if (comes_back)
		command_note(
			command,
			"a new one runs, since it has routes; `cell restart %s` leaves no "
			"gap, and `cell disable %s` stops it",
			cell, cell);
	return 0;
}

/* On other nodes, or on whichever: nucleus knows where they are. */
static int retire_in_mesh(struct command *command, const struct options *o, const char *cell)
{
	const struct nucleus_withdraw_request in = {
		.cell = cell,
		.node = o->node ? o->node : "",
		.instance = o->instance,
		.count = (uint32_t)o->count,
		.drain_ms = o->drain_ns / 1000000,
	};
	struct nucleus_withdraw_cursor gone = nucleus_withdraw(
		cell_within_ms(command_call(command), wait_ms(o)), &in);
	const struct nucleus_entry *entry;
	json_t *all = json_array();
	int err;

	while ((entry = nucleus_withdraw_next(&gone))) {
		(void)json_array_append_new(all, json_pack("{s:s, s:s, s:I}", "cell", entry->cell,
							   "node", entry->node, "instance",
							   (json_int_t)entry->instance));
		if (!command->is_json)
			command_note(command, "instance %" PRIu64 " of %s on %s is gone",
				     entry->instance, entry->cell, entry->node);
	}
	err = nucleus_withdraw_end(&gone);
	if (!err && command->is_json)
		return command_json(command, json_pack("{s:o}", "gone", all));
	json_decref(all);
	return err;
}

int main(int argc, char **argv)
{
	struct options o = { 0 };
	struct command command;
	struct place place;
	int err;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	place = place_of(command_arg(&command, 0));
	if (place.node && o.node)
		return command_usage(&command, "'%s' and --node: which node?",
				     command_arg(&command, 0));
	o.node = place.node ? place.node : o.node;
	if (o.kill && (o.node || o.count))
		return command_usage(&command, "--kill is for instances of this node");
	err = o.node || o.count ? retire_in_mesh(&command, &o, place.cell)
				: retire(&command, &o, place.cell);
	if (!err && !command.is_json)
		deployment_note(&command, place.cell);
	return command_end(&command, err);
}
