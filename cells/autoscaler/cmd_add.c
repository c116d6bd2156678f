/* cell deploy NAME: more instances of a cell that the nodes know already. */
#include "cmd.h"

#include "kv.cell.h"

#include <cell/internal/entries.h>
#include <string.h>

/* A start takes as long as the manifest's ready-timeout, by default 10 s, at most. */
#define START_MS  15000
#define ASK_MS    5000
#define ADDED_MAX 1024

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

/* People choose a cluster's size, since its majority depends on it. A node is one member. */
static int members_fit(struct command *command, uint64_t *instances)
{
	struct cell_call *call = cell_within_ms(command_call(command), ASK_MS);
	struct nucleus_node_list mesh;
	uint64_t n;
	int err = members_count(call, &n);

	err = err ? err : nucleus_nodes(call, &mesh);
	if (err)
		return explain(command, err);
	if (*instances > mesh.n_nodes) {
		command_note(
			command,
			"warning: the mesh has %zu node%s, so the cluster cannot have %" PRIu64
			" members yet; repeat this when more have joined",
			mesh.n_nodes, mesh.n_nodes == 1 ? "" : "s", *instances);
		*instances = mesh.n_nodes;
	}
	*instances -= n < *instances ? n : *instances;
	if (n)
		command_note(command, "the cluster has %" PRIu64 " member%s already%s", n,
			     n == 1 ? "" : "s",
			     *instances || n == mesh.n_nodes
				     ? ""
				     : "; `cell deploy consensus` adds one");
	return 0;
}

/* Whether CELL runs, and no node has two: it may be one that a node has only once. */
static bool runs_singly(struct cell_call *call, const char *cell, const char *node)
{
	const struct cell_error error = *cell_error(call);
	struct nucleus_discover_cursor cursor =
		nucleus_discover(call, &(struct nucleus_query){ .cell = cell, .node = node });
	const struct nucleus_entry *entry;
	json_t *nodes = json_object();
	size_t n = 0;
	bool is_so;

	for (; (entry = nucleus_discover_next(&cursor)); n++)
		(void)json_object_set_new(nodes, entry->node, json_true());
	is_so = nucleus_discover_end(&cursor) == 0 && n > 0 && json_object_size(nodes) == n;
	json_decref(nodes);
	*cell_error_slot(call) = error;
	return is_so;
}

/* Without a number (IS_ANY), a cell that runs wherever it can is as wanted. */
static int add(struct command *command, const struct options *o, const char *cell,
	       bool is_any)
{
	struct nucleus_deploy_request in = { .cell = cell,
					     .instances = (uint32_t)o->instances,
					     .node = o->node ? o->node : "",
					     .near = o->near ? o->near : "" };
	struct cell_call *call =
		cell_within_ms(command_call(command), o->instances * START_MS);
	int err = labels_parse(command, labels_given(command, o), &in.labels, &in.n_labels);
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
	if (is_any && (err == CELL_RESOURCE_EXHAUSTED || err == CELL_ALREADY_EXISTS) &&
	    runs_singly(call, cell, in.node)) {
		command_note(command, "%s runs already, wherever it can", cell);
		err = 0;
	}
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

int add_instances(struct command *command, const struct options *given, const char *cell)
{
	struct options o = *given;
	int err = 0;

	if (o.instances == UNSET)
		o.instances = 1;
	if (o.instances < 1 || o.instances > ADDED_MAX)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"--instances must be 1 to %d for a cell that is not deployed",
			ADDED_MAX);
	if (strcmp(cell, "consensus") == 0 && o.instances > 1)
		err = members_fit(command, &o.instances);
	if (!err && o.instances)
		return add(command, &o, cell, given->instances == UNSET);
	return !err && command->is_json
		       ? command_json(command, json_pack("{s:[]}", "instances"))
		       : err;
}
