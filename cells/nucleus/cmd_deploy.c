/* cell deploy: more instances of a cell, where they are best placed. */
#include "cmd.h"

#include <cell/internal/place.h>
#include <string.h>

/* A start takes as long as the manifest's ready-timeout, by default 10 s, at most. */
#define START_MS 15000

struct options {
	uint64_t instances;
	const char *node;
	const char *near;
	const char *label;
};

static const struct opts_option options[] = {
	{ 'i', "instances", OPTS_NUMBER, offsetof(struct options, instances), .value = "N",
	  .help = "number of instances to add (1)", .min = 1, .max = 1024 },
	{ 'n', "node", OPTS_TEXT, offsetof(struct options, node), .value = "NODE",
	  .help = "only on this node" },
	{ 0, "near", OPTS_TEXT, offsetof(struct options, near), .value = "NODE",
	  .help = "as near to this node as possible" },
	{ 'l', "label", OPTS_TEXT, offsetof(struct options, label), .value = "KEY=VALUE",
	  .help = "only on nodes with this label; separate several with ','" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "CELL", .help = "the cell to start; CELL@NODE: on that node", .words = OPTS_CELL,
	  .may_have_node = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell deploy greeter", "one more, on the node that has the fewest" },
	{ "cell deploy greeter -i 3 -l zone=a", "three more, on nodes of zone a" },
	{ "cell deploy greeter --near node2", "for the clients there" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell deploy",
	.summary = "start instances of a cell on the best nodes of the mesh",
	.text = "Waits until the instances are ready, or reports why one is not.",
	.examples = examples,
	.options = options,
	.arguments = arguments,
	.has_json = true,
};

static int deploy(struct command *command, const struct options *o, const char *cell)
{
	struct nucleus_deploy_request in = { .cell = cell,
					     .instances = (uint32_t)o->instances,
					     .node = o->node ? o->node : "",
					     .near = o->near ? o->near : "" };
	struct cell_call *call =
		cell_within_ms(command_call(command), o->instances * START_MS);
	int err = labels_parse(command, o->label, &in.labels, &in.n_labels);
	struct nucleus_deploy_cursor started;
	const struct nucleus_entry *entry;
	json_t *all;
	size_t n = 0;

	if (err)
		return err;
	all = json_array();
	started = nucleus_deploy(call, &in);
	for (; (entry = nucleus_deploy_next(&started)); n++) {
		(void)json_array_append_new(all, entry_json(entry));
		if (!command->is_json)
			command_note(command, "%s %" PRIu64 " is ready on %s", entry->cell,
				     entry->instance, entry->node);
		if (entry->reason[0] && !command->is_json)
			command_note(command, "warning: %s on %s: %s", entry->cell,
				     entry->node, entry->reason);
	}
	err = explain(command, nucleus_deploy_end(&started));
	/* Those that are there stay: whoever reads the result knows them. */
	if (command->is_json && (n || !err)) {
		int r = command_json(command, json_pack("{s:O}", "instances", all));

		err = err ? err : r;
	}
	json_decref(all);
	if (err && n)
		command_note(command, "%zu of %" PRIu64 " were started, and keep running", n,
			     o->instances);
	return err;
}

int deploy_main(int argc, char **argv)
{
	struct options o = { .instances = 1 };
	struct command command;
	struct place place;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	place = place_of(command_arg(&command, 0));
	if (place.node && o.node)
		return command_usage(&command, "'%s' and --node: which node?",
				     command_arg(&command, 0));
	o.node = place.node ? place.node : o.node;
	if (o.node && o.near)
		return command_usage(&command, "on '%s', or near '%s'?", o.node, o.near);
	return command_end(&command, deploy(&command, &o, place.cell));
}
