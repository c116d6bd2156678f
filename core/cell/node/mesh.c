#include "mesh.h"

#include "deployed.h"
#include "node.h"

#include "nucleus.cell.h"
#include "ops.cell.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <string.h>

/* A last line must not make anybody wait for long. */
#define NOTE_MS 1000

/* Instances of one node by health: NUCLEUS_HEALTH_UNKNOWN are starting. */
struct tally {
	const struct nucleus_node *node;
	unsigned by_health[NUCLEUS_HEALTH_CRITICAL + 1];
};

/* The nucleus knows whether an instance answers, but not what it says of itself. */
struct questions {
	struct ops_health_future futures[NODE_ASKED_AT_ONCE];
	struct tally *tallies[NODE_ASKED_AT_ONCE];
	size_t n;
};

/* An instance that does not tell us keeps the nucleus's rating. */
static void questions_end(struct questions *questions)
{
	for (size_t i = 0; i < questions->n; i++) {
		struct ops_health_report report;

		if (ops_health_wait(&questions->futures[i], &report) || report.healthy)
			continue;
		questions->tallies[i]->by_health[NUCLEUS_HEALTH_PASSING]--;
		questions->tallies[i]->by_health[NUCLEUS_HEALTH_CRITICAL]++;
	}
	questions->n = 0;
}

static void question_begin(struct cell_call *call, struct questions *questions,
			   const struct nucleus_entry *entry, struct tally *it,
			   uint64_t timeout_ns)
{
	const char *name =
		cell_arena_printf(cell_arena(call), "%s@%s", entry->cell, entry->node);

	if (!name)
		return;
	questions->tallies[questions->n] = it;
	questions->futures[questions->n++] = ops_health_start(
		cell_within_ms(cell_to(call, name, entry->instance), timeout_ns / 1000000));
	if (questions->n == NODE_ASKED_AT_ONCE)
		questions_end(questions);
}

/* CELL NULL: all. TIMEOUT_NS 0: ask no instance. *ret_tallies lives in CALL, one for each
 * node. */
static int tally(struct cell_call *call, const char *cell, uint64_t timeout_ns,
		 struct tally **ret_tallies, size_t *ret_n)
{
	struct questions questions = { .n = 0 };
	struct nucleus_node_list *list = cell_arena_alloc(cell_arena(call), sizeof *list);
	struct nucleus_discover_cursor found;
	const struct nucleus_entry *entry;
	struct tally *tallies;
	int err = list ? nucleus_nodes(call, list) : cell_refuse(call, -ENOMEM, "no memory");

	if (err)
		return err;
	tallies = cell_arena_calloc(cell_arena(call), list->n_nodes + 1, sizeof *tallies);
	if (!tallies)
		return no_memory(cell_error_slot(call), "%zu nodes", list->n_nodes);
	for (size_t i = 0; i < list->n_nodes; i++)
		tallies[i].node = &list->nodes[i];
	found = nucleus_discover(call, &(struct nucleus_query){ .cell = cell ? cell : "",
								.node = "" });
	while ((entry = nucleus_discover_next(&found))) {
		for (size_t i = 0; i < list->n_nodes; i++) {
			if (strcmp(entry->node, list->nodes[i].name) != 0 ||
			    entry->health > NUCLEUS_HEALTH_CRITICAL)
				continue;
			tallies[i].by_health[entry->health]++;
			if (timeout_ns && entry->health == NUCLEUS_HEALTH_PASSING)
				question_begin(call, &questions, entry, &tallies[i],
					       timeout_ns);
		}
	}
	questions_end(&questions);
	*ret_tallies = tallies;
	*ret_n = list->n_nodes;
	return nucleus_discover_end(&found);
}

static bool is_well(const struct tally *it)
{
	return it->node->state == NUCLEUS_NODE_STATE_ALIVE &&
	       it->by_health[NUCLEUS_HEALTH_CRITICAL] == 0 &&
	       it->by_health[NUCLEUS_HEALTH_SUSPECT] == 0;
}

static const char *state_name(enum nucleus_node_state state)
{
	static const char *const names[] = { "alive", "suspected", "dead", "left" };

	return (size_t)state < sizeof names / sizeof names[0] ? names[state] : "?";
}

static void print(const struct command *command, const struct tally *tallies, size_t n)
{
	static const struct out_column columns[] = {
		{ .title = "NODE" },
		{ .title = "STATE" },
		{ .title = "PASSING", .is_right = true },
		{ .title = "STARTING", .is_right = true },
		{ .title = "SUSPECT", .is_right = true },
		{ .title = "CRITICAL", .is_right = true },
		{ 0 },
	};
	static const enum nucleus_health order[] = { NUCLEUS_HEALTH_PASSING,
						     NUCLEUS_HEALTH_UNKNOWN,
						     NUCLEUS_HEALTH_SUSPECT,
						     NUCLEUS_HEALTH_CRITICAL };
	struct out_table *rows = out_table_new(columns);

	for (size_t i = 0; i < n; i++) {
		const struct tally *it = &tallies[i];

		out_cell(rows, OUT_BOLD, "%s", it->node->name);
		out_cell(rows, is_well(it) ? OUT_GOOD : OUT_BAD, "%s",
			 state_name(it->node->state));
		for (size_t k = 0; k < sizeof order / sizeof order[0]; k++)
			out_cell(rows,
				 k >= 2 && it->by_health[order[k]] ? OUT_BAD : OUT_PLAIN,
				 "%u", it->by_health[order[k]]);
	}
	out_table_print(rows, &command->out);
	out_table_free(rows);
}

static void troubles_print(const struct command *command,
			   const struct deploy_trouble *troubles, size_t n)
{
	static const struct out_column columns[] = {
		{ .title = "CELL" }, { .title = "HEALTH" }, { .title = "REASON" }, { 0 }
	};
	struct out_table *rows = out_table_new(columns);

	for (size_t i = 0; i < n; i++) {
		out_cell(rows, OUT_BOLD, "%s", troubles[i].cell);
		out_cell(rows, OUT_BAD, "unhealthy");
		out_cell(rows, OUT_PLAIN, "%s", troubles[i].text);
	}
	(void)fputc('\n', command->out.file);
	out_table_print(rows, &command->out);
	out_table_free(rows);
}

int mesh_health(struct command *command, const char *cell, uint64_t timeout_ns,
		bool *ret_is_healthy)
{
	struct tally *tallies;
	const struct deploy_trouble *troubles;
	json_t *nodes, *troubled;
	size_t n, n_troubles;
	int err = tally(command_call(command), cell, timeout_ns, &tallies, &n);

	if (err)
		return err;
	n_troubles = deployed_troubles(command_call(command), NULL, cell, &troubles);
	*ret_is_healthy = n_troubles == 0;
	troubled = json_array();
	for (size_t i = 0; i < n_troubles; i++)
		(void)json_array_append_new(troubled,
					    json_pack("{s:s, s:s}", "cell", troubles[i].cell,
						      "reason", troubles[i].text));
	nodes = json_array();
	for (size_t i = 0; i < n; i++) {
		const struct tally *it = &tallies[i];

		*ret_is_healthy = *ret_is_healthy && is_well(it);
		(void)json_array_append_new(
			nodes,
			json_pack("{s:s, s:b, s:s, s:i, s:i, s:i, s:i}", "node",
				  it->node->name, "healthy", is_well(it), "state",
				  state_name(it->node->state), "passing",
				  (int)it->by_health[NUCLEUS_HEALTH_PASSING], "starting",
				  (int)it->by_health[NUCLEUS_HEALTH_UNKNOWN], "suspect",
				  (int)it->by_health[NUCLEUS_HEALTH_SUSPECT], "critical",
				  (int)it->by_health[NUCLEUS_HEALTH_CRITICAL]));
	}
	if (command->is_json)
		err = command_json(command,
				   json_pack("{s:b, s:O, s:O}", "healthy", *ret_is_healthy,
					     "nodes", nodes, "troubles", troubled));
	else
		print(command, tallies, n);
	if (n_troubles && !command->is_json)
		troubles_print(command, troubles, n_troubles);
	json_decref(troubled);
	json_decref(nodes);
	return err;
}

void mesh_note(struct command *command)
{
	struct cell_call *call = command_call(command);
	struct tally *tallies;
	char ill[256] = "";
	size_t n, n_ill = 0;

	if (!node_runs(call, "nucleus") ||
	    tally(cell_within_ms(call, NOTE_MS), NULL, 0, &tallies, &n) || n < 2)
		return;
	for (size_t i = 0; i < n; i++) {
		if (is_well(&tallies[i]))
			continue;
		(void)snprintf(ill + strlen(ill), sizeof ill - strlen(ill), "%s%s",
			       n_ill ? ", " : "", tallies[i].node->name);
		n_ill++;
	}
	if (n_ill)
		command_note(command,
			     "of %zu nodes %zu %s not healthy: %s (cell health --mesh)", n,
			     n_ill, n_ill == 1 ? "is" : "are", ill);
	else
		command_note(
			command,
			"all %zu nodes of the mesh answer (for their cells: cell health --mesh)",
			n);
}
