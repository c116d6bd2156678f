/* cell ps: the instances that run here or elsewhere, and with -a the cells that do not. */
#include "node/sandbox.h"

#include "nucleus.cell.h"

#include <cell/cell.h>
#include <cell/internal/command.h>
#include <cell/internal/command_node.h>
#include <cell/internal/memory.h>
#include <cell/internal/place.h>
#include <cell/internal/text.h>
#include <stdlib.h>
#include <string.h>

struct options {
	bool all;
	bool mesh;
};

static const struct opts_option options[] = {
	{ 'a', "all", OPTS_FLAG, offsetof(struct options, all),
	  .help = "also cells that are not running" },
	{ 'm', "mesh", OPTS_FLAG, offsetof(struct options, mesh),
	  .help = "the lines of all nodes" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "CELL", .help = "only the instances of this cell; CELL@NODE, @NODE: on that node",
	  .words = OPTS_CELL, .may_have_node = true, .is_optional = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell ps", "all instances" },
	{ "cell ps -a", "the cells that do not run, too" },
	{ "cell ps --json greeter", "one cell, for programs" },
	{ "cell ps @node2", "what runs on another node" },
	{ "cell ps --mesh greeter", "wherever it runs" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell ps",
	.summary = "list the instances that run",
	.examples = examples,
	.options = options,
	.arguments = arguments,
	.has_json = true,
};

/* The first for those of all nodes. */
static const struct out_column columns[] = {
	{ .title = "NODE", .may_shrink = true },
	{ .title = "ID", .is_right = true },
	{ .title = "CELL", .may_shrink = true },
	{ .title = "STATE" },
	{ .title = "PID", .is_right = true, .leaves = 5 },
	{ .title = "UP", .is_right = true },
	{ .title = "CONN", .is_right = true, .leaves = 2 },
	{ .title = "RESTARTS", .is_right = true },
	{ .title = "MEM", .is_right = true, .leaves = 4 },
	{ .title = "CPU", .is_right = true, .leaves = 3 },
	{ .title = "SANDBOX", .leaves = 1 },
	{ .title = "NOTE", .may_shrink = true },
	{ 0 },
};

/* 0 unless it is an instance of a deployed cell. */
static uint64_t revision_of(const struct core_instance_info *i)
{
	static const char key[] = "revision=";

	return i->n_labels && strncmp(i->labels[0], key, strlen(key)) == 0
		       ? strtoull(i->labels[0] + strlen(key), NULL, 10)
		       : 0;
}

static void row(struct out_table *rows, const struct core_instance_info *i)
{
	char up[OUT_NUMBER_SIZE], memory[OUT_NUMBER_SIZE], cpu[OUT_NUMBER_SIZE];

	out_cell(rows, OUT_PLAIN, "%" PRIu64, i->instance);
	out_cell(rows, OUT_BOLD, "%s", i->cell);
	out_cell(rows, node_state_style(i->state), "%s", node_state_name(i->state));
	out_cell(rows, OUT_PLAIN, i->pid ? "%u" : "-", i->pid);
	out_cell(rows, OUT_PLAIN, "%s",
		 i->pid ? out_duration(up, i->started_ms_ago / 1000 * 1000000000) : "-");
	out_cell(rows, OUT_PLAIN, "%u", i->connections);
	out_cell(rows, i->restarts ? OUT_WARN : OUT_PLAIN, "%u", i->restarts);
	out_cell(rows, OUT_PLAIN, "%s",
		 i->memory_bytes ? out_bytes(memory, i->memory_bytes) : "-");
	out_cell(rows, OUT_PLAIN, "%s",
		 i->cpu_us ? out_duration(cpu, i->cpu_us * 1000) : "-");
	out_cell(rows, OUT_DIM, "%s", i->sandbox);
	if (revision_of(i))
		out_cell(rows, OUT_PLAIN, "revision %" PRIu64 "%s%s", revision_of(i),
			 i->reason[0] ? ": " : "", i->reason);
	else
		out_cell(rows, OUT_PLAIN, "%s", i->reason);
}

static void cell_row(struct out_table *rows, const struct core_cell_info *c)
{
	static const char *const nothing[] = { "-", "-", "-" };

	out_cell(rows, OUT_DIM, "-");
	out_cell(rows, OUT_BOLD, "%s", c->name);
	/* It is known and was not started: nothing is wrong with it. */
	out_cell(rows, node_state_style(c->state), "%s",
		 c->disabled                            ? "disabled"
		 : c->state == CORE_INSTANCE_STATE_GONE ? "-"
							: node_state_name(c->state));
	for (size_t i = 0; i < sizeof nothing / sizeof nothing[0]; i++)
		out_cell(rows, OUT_DIM, "%s", nothing[i]);
	out_cell(rows, OUT_PLAIN, "%u", c->restarts);
	for (size_t i = 0; i < sizeof nothing / sizeof nothing[0]; i++)
		out_cell(rows, OUT_DIM, "%s", nothing[i]);
	out_cell(rows, OUT_PLAIN, "%s", c->reason[0] ? c->reason : c->summary);
}

static bool is_listed(const struct core_instance_info *instances, size_t n, const char *cell)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(instances[i].cell, cell) == 0)
			return true;
	return false;
}

/* The cells to be shown beside the instances: none without --all. */
static int idle_cells(struct command *command, const struct options *o, const char *only,
		      const struct core_cell_info **ret_cells, size_t *ret_n)
{
	struct cell_call *call = command_call(command);
	const struct core_cell_info *cells;
	int err;

	*ret_n = 0;
	if (!o->all && !only)
		return 0;
	err = node_cells(call, &cells, ret_n);
	*ret_cells = cells;
	return err;
}

static json_t *cell_json(const struct core_cell_info *c)
{
	return json_pack("{s:s, s:s, s:s, s:s, s:I, s:I, s:s, s:b, s:b, s:b}", "cell", c->name,
			 "summary", c->summary, "manifest", c->manifest, "state",
			 node_state_name(c->state), "instances", (json_int_t)c->instances,
			 "restarts", (json_int_t)c->restarts, "reason", c->reason, "boot",
			 c->boot, "disabled", c->disabled, "of_user", c->of_user);
}

/* What is to be printed. */
struct listing {
	struct out_table *rows;
	json_t *instances, *cells;
	bool has_nodes; /* a column for them */
	bool has_landlock;
};

/* The instances of NAME, which are those of NODE (NULL: this one). */
static int add_instances(struct command *command, struct listing *listing, const char *name,
			 const char *node, const struct core_instance_info **ret_instances,
			 size_t *ret_n)
{
	int err = node_instances(command_call(command), name, ret_instances, ret_n);

	for (size_t i = 0; !err && i < *ret_n; i++) {
		json_t *value = node_instance_json(&(*ret_instances)[i]);
		uint64_t revision = revision_of(&(*ret_instances)[i]);

		if (starts_with((*ret_instances)[i].sandbox, "landlock"))
			listing->has_landlock = true;
		if (revision)
			(void)json_object_set_new(value, "revision",
						  json_integer((json_int_t)revision));
		if (node)
			(void)json_object_set_new(value, "node", json_string(node));
		(void)json_array_append_new(listing->instances, value);
		if (listing->has_nodes)
			out_cell(listing->rows, OUT_PLAIN, "%s", node);
		row(listing->rows, &(*ret_instances)[i]);
	}
	return err;
}

static int add_own(struct command *command, const struct options *o, struct listing *listing,
		   const char *only)
{
	const struct core_instance_info *instances;
	const struct core_cell_info *cells = NULL;
	size_t n, n_cells;
	int err = add_instances(command, listing, only ? only : "", NULL, &instances, &n);

	if (err == 0)
		err = idle_cells(command, o, only, &cells, &n_cells);
	if (err)
		return err;
	for (size_t i = 0; i < n_cells; i++) {
		if (only ? strcmp(cells[i].name, only) != 0 : !o->all)
			continue;
		(void)json_array_append_new(listing->cells, cell_json(&cells[i]));
		if (!is_listed(instances, n, cells[i].name))
			cell_row(listing->rows, &cells[i]);
	}
	return only && n == 0 ? place_check_cell(command_call(command), only) : 0;
}

/* Those of one other node: which cells it knows is its own business. */
static int add_there(struct command *command, struct listing *listing, const char *name)
{
	const struct core_instance_info *instances;
	size_t n;
	int err = add_instances(command, listing, name, place_of(name).node, &instances, &n);

	return err || n ? err : node_idle(command, name);
}

/* A node that does not answer hides no other. */
static int add_all(struct command *command, struct listing *listing, const char *only)
{
	struct cell_call *call = command_call(command);
	const struct core_instance_info *instances;
	struct nucleus_node_list nodes;
	int err = nucleus_nodes(call, &nodes);
	size_t n;

	for (size_t i = 0; !err && i < nodes.n_nodes; i++) {
		const char *node = nodes.nodes[i].name;
		const char *name =
			cell_arena_printf(cell_arena(call), "%s@%s", only ? only : "", node);

		if (!name)
			err = no_memory(cell_error_slot(call), "%zu nodes", nodes.n_nodes);
		else if (add_instances(command, listing, name, node, &instances, &n))
			command_note(command, "%s: %s", node, cell_error(call)->text);
	}
	return err;
}

static void print(struct command *command, const struct listing *listing, const char *only)
{
	struct cell_call *call = command_call(command);
	const char *elsewhere;

	if (out_table_rows(listing->rows))
		out_table_print(listing->rows, &command->out);
	else if (listing->has_nodes && only)
		command_note(command, "%s runs on no node that answers", only);
	else
		command_note(command, "nothing runs here (start something: cell run NAME; "
				      "cell ps -a lists all cells)");
	if (listing->has_landlock)
		command_note(command,
			     "with landlock, " SANDBOX_LANDLOCK_GAPS "; see cell doctor");
	if (!only || listing->has_nodes || json_array_size(listing->instances))
		return;
	elsewhere = place_elsewhere(call, only);
	if (elsewhere)
		command_note(command, "it runs on another node: cell ps %s", elsewhere);
}

static int list(struct command *command, const struct options *o, const char *name)
{
	struct listing listing = { .rows = out_table_new(columns + !o->mesh),
				   .instances = json_array(),
				   .cells = json_array(),
				   .has_nodes = o->mesh };
	int err = o->mesh               ? add_all(command, &listing, name)
		  : place_of(name).node ? add_there(command, &listing, name)
					: add_own(command, o, &listing, name);

	if (!err && command->is_json)
		err = command_json(command,
				   json_pack("{s:O, s:O}", "instances", listing.instances,
					     "cells", listing.cells));
	else if (!err)
		print(command, &listing, name);
	out_table_free(listing.rows);
	json_decref(listing.instances);
	json_decref(listing.cells);
	return err;
}

int main(int argc, char **argv)
{
	struct options o = { 0 };
	struct command command;
	const char *name;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	name = command_arg(&command, 0);
	if (o.all && (o.mesh || place_of(name).node))
		return command_usage(&command, "--all is for the cells of this node");
	if (o.mesh && place_of(name).node)
		return command_usage(&command, "--mesh is for all nodes, '%s' for one", name);
	return command_end(&command, list(&command, &o, name));
}
