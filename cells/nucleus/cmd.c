/*
 * cell nucleus, and what people ask of the mesh: cell topology and cell discover.
 * One program under three names; see their pages.
 */
#include "cmd.h"

#include <string.h>

/* ---- what all of them need ------------------------------------------------- */

enum out_style health_style(enum nucleus_health health)
{
	static const enum out_style styles[] = { OUT_PLAIN, OUT_GOOD, OUT_WARN, OUT_BAD };

	return (size_t)health < sizeof styles / sizeof styles[0] ? styles[health] : OUT_BAD;
}

const char *state_name(enum nucleus_node_state state)
{
	static const char *const names[] = { "alive", "suspected", "dead", "left" };

	return (size_t)state < sizeof names / sizeof names[0] ? names[state] : "?";
}

enum out_style state_style(enum nucleus_node_state state)
{
	static const enum out_style styles[] = { OUT_GOOD, OUT_WARN, OUT_BAD, OUT_DIM };

	return (size_t)state < sizeof styles / sizeof styles[0] ? styles[state] : OUT_BAD;
}

void note_preserving(const struct command *command, const struct nucleus_node_list *list)
{
	if (list->preserving)
		command_note(command, "most nodes vanished together: this node may be cut "
				      "off, so it keeps their entries");
}

const char *rtt_text(char out[OUT_NUMBER_SIZE], uint32_t rtt_us)
{
	return rtt_us ? out_duration(out, rtt_us * UINT64_C(1000)) : "-";
}

/* ---- cell nucleus ---------------------------------------------------------- */

static const struct opts_example examples[] = {
	{ "cell nucleus", "does this node see the others?" },
	{ "cell nucleus --json | jq .preserving", "is it cut off?" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell nucleus",
	.commands = settings_verbs,
	.stands_alone = true,
	.summary = "show what this node knows of the mesh",
	.examples = examples,
	.has_json = true,
};

static json_t *node_json(const struct nucleus_node *node)
{
	return json_pack("{s:s, s:s, s:I, s:I, s:I, s:I, s:I, s:s, s:o}", "node", node->name,
			 "state", state_name(node->state), "since_ms",
			 (json_int_t)node->since_ms, "rtt_us", (json_int_t)node->rtt_us,
			 "instances", (json_int_t)node->instances, "cells",
			 (json_int_t)node->cells, "incarnation",
			 (json_int_t)node->incarnation, "version", node->version, "labels",
			 labels_json(node->labels, node->n_labels));
}

static void print_nodes(const struct command *command, const struct nucleus_node_list *list)
{
	static const struct out_column columns[] = {
		{ .title = "NODE" },
		{ .title = "STATE" },
		{ .title = "SINCE", .is_right = true },
		{ .title = "RTT", .is_right = true },
		{ .title = "INSTANCES", .is_right = true },
		{ .title = "VERSION" },
		{ .title = "LABELS", .may_shrink = true },
		{ 0 },
	};
	struct out_table *rows = out_table_new(columns);

	for (size_t i = 0; i < list->n_nodes; i++) {
		const struct nucleus_node *node = &list->nodes[i];
		char since[OUT_NUMBER_SIZE], rtt[OUT_NUMBER_SIZE], labels[512] = "";

		for (size_t k = 0; k < node->n_labels; k++)
			(void)snprintf(labels + strlen(labels),
				       sizeof labels - strlen(labels), "%s%s=%s",
				       k ? " " : "", node->labels[k].key,
				       node->labels[k].value);
		out_cell(rows, OUT_BOLD, "%s", node->name);
		out_cell(rows, state_style(node->state), "%s", state_name(node->state));
		out_cell(rows, OUT_PLAIN, "%s",
			 out_duration(since, node->since_ms / 1000 * UINT64_C(1000000000)));
		out_cell(rows, OUT_PLAIN, "%s", i ? rtt_text(rtt, node->rtt_us) : "here");
		out_cell(rows, OUT_PLAIN, "%u", node->instances);
		out_cell(rows, OUT_DIM, "%s", node->version);
		out_cell(rows, OUT_PLAIN, "%s", labels);
	}
	out_table_print(rows, &command->out);
	out_table_free(rows);
}

static int nucleus_main(int argc, char **argv)
{
	struct settings_options options = { 0 };
	struct nucleus_node_list list;
	struct command command;
	json_t *nodes;
	int err;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	if (command.opts.command != &table)
		return command_end(&command, settings_run(&command, &options));
	err = explain(&command, nucleus_nodes(command_call(&command), &list));
	if (err)
		return command_end(&command, err);
	if (!command.is_json) {
		print_nodes(&command, &list);
		note_preserving(&command, &list);
		return command_end(&command, 0);
	}
	nodes = json_array();
	for (size_t i = 0; i < list.n_nodes; i++)
		(void)json_array_append_new(nodes, node_json(&list.nodes[i]));
	err = command_json(&command, json_pack("{s:o, s:b}", "nodes", nodes, "preserving",
					       list.preserving));
	return command_end(&command, err);
}

/* ---- which ----------------------------------------------------------------- */

int main(int argc, char **argv)
{
	static const struct {
		const char *program;
		int (*main)(int argc, char **argv);
	} verbs[] = {
		{ "cell-topology", topology_main },
		{ "cell-discover", discover_main },
	};
	const char *name = strrchr(argv[0], '/');

	name = name ? name + 1 : argv[0];
	for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++)
		if (strcmp(name, verbs[i].program) == 0)
			return verbs[i].main(argc, argv);
	return nucleus_main(argc, argv);
}
