/* cell deploy: more instances of a cell, where they are best placed. */
#include "cmd.h"

#include "kv.cell.h"

#include <cell/internal/place.h>
#include <string.h>

/* A start takes as long as the manifest's ready-timeout, by default 10 s, at most. */
#define START_MS 15000
#define ASK_MS   5000

struct options {
	uint64_t instances;
	const char *node;
	const char *near;
	const char *label;
};

static const struct opts_option options[] = {
	{ 'i', "instances", OPTS_NUMBER, offsetof(struct options, instances), .value = "N",
	  .help = "number of instances to add (1); for consensus, of members in all", .min = 1, .max = 1024 },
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

/* How many nodes of the mesh are in the consensus cluster. An etcd's members are not. */
static int members_count(struct cell_call *call, uint64_t *ret_n)
{
	const struct nucleus_query query = { .cell = "consensus", .limit = 1 };
	struct nucleus_discover_cursor cursor = nucleus_discover(call, &query);
	bool runs = nucleus_discover_next(&cursor);
	struct kv_cluster_status status = { 0 };
	struct nucleus_node_list mesh = { 0 };
	int err = nucleus_discover_end(&cursor);

	if (!err && runs)
		err = nucleus_nodes(call, &mesh);
	if (!err && runs)
		err = kv_cluster_status(call, &(struct kv_status_request){ 0 }, &status);
	*ret_n = 0;
	for (size_t i = 0; !err && i < status.n_members; i++)
		for (size_t j = 0; j < mesh.n_nodes; j++)
			*ret_n += strcmp(status.members[i].node, mesh.nodes[j].name) == 0;
	return err;
}

/* People choose a cluster's size, since its majority depends on it. */
static int members_subtract(struct command *command, uint64_t *instances)
{
	uint64_t n;
	int err = members_count(cell_within_ms(command_call(command), ASK_MS), &n);

	if (err || !n)
		return explain(command, err);
	*instances -= n < *instances ? n : *instances;
	command_note(command, "the cluster has %" PRIu64 " member%s already%s", n,
		     n == 1 ? "" : "s", *instances ? "" : "; `cell deploy consensus` adds one");
	return 0;
}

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
	int err = 0;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	place = place_of(command_arg(&command, 0));
	if (place.node && o.node)
		return command_usage(&command, "'%s' and --node: which node?",
				     command_arg(&command, 0));
	o.node = place.node ? place.node : o.node;
	if (o.node && o.near)
		return command_usage(&command, "on '%s', or near '%s'?", o.node, o.near);
	if (strcmp(place.cell, "consensus") == 0 && o.instances > 1)
		err = members_subtract(&command, &o.instances);
	if (!err && o.instances)
		err = deploy(&command, &o, place.cell);
	else if (!err && command.is_json)
		err = command_json(&command, json_pack("{s:[]}", "instances"));
	return command_end(&command, err);
}
