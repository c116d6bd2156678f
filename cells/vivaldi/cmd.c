/* cell vivaldi: how far away other nodes are. See cell-vivaldi(1). */
#include "vivaldi.cell.h"

#include <cell/cell.h>
#include <cell/internal/command.h>
#include <math.h>
#include <stdlib.h>

/* Completion does not wait for a node that hangs. */
#define OFFER_MS 500

static const struct opts_argument route_arguments[] = {
	{ "NODE", .help = "to choose from", .words = OPTS_OWN, .repeats = true },
	{ 0 },
};
static const struct opts_command route_table = {
	.name = "route",
	.summary = "print these nodes, the nearest first",
	.arguments = route_arguments,
};
static const struct opts_command *const commands[] = { &route_table, NULL };

static const struct opts_example examples[] = {
	{ "cell vivaldi", "where this node is, and how far all others are" },
	{ "cell vivaldi route node2 node3", "which one is nearer?" },
	{ 0 },
};

/* ---- both
 * ---------------------------------------------------------------------------------- */

static int explain(struct command *command, int err)
{
	return err == CELL_NOT_FOUND
		       ? command_fail(command, err,
				      "this node has no vivaldi cell to estimate round trips")
		       : err;
}

static const char *time_text(char out[OUT_NUMBER_SIZE], uint32_t us)
{
	return us ? out_duration(out, us * UINT64_C(1000)) : "-";
}

static json_t *estimates_json(const struct vivaldi_estimate *estimates, size_t n)
{
	json_t *all = json_array();

	for (size_t i = 0; i < n; i++) {
		const struct vivaldi_estimate *it = &estimates[i];

		(void)json_array_append_new(all, json_pack("{s:s, s:I, s:f, s:b}", "node",
							   it->node, "rtt_us",
							   (json_int_t)it->rtt_us, "error",
							   (double)it->error, "measured",
							   it->measured));
	}
	return all;
}

static void print_error(struct out_table *rows, const struct vivaldi_estimate *it)
{
	if (it->rtt_us)
		out_cell(rows, OUT_DIM, "%.0f%%", 100 * (double)it->error);
	else
		out_cell(rows, OUT_DIM, "-");
}

/* ---- status
 * --------------------------------------------------------------------------------- */

static int nearest_first(const void *a, const void *b)
{
	const struct vivaldi_estimate *x = a, *y = b;

	/* 0 is unknown, and so the last: one less than it is the highest number. */
	return (x->rtt_us - 1 > y->rtt_us - 1) - (x->rtt_us - 1 < y->rtt_us - 1);
}

static json_t *coordinate_json(const struct vivaldi_coordinate *it)
{
	json_t *position = json_array();

	for (size_t i = 0; i < it->n_position; i++)
		(void)json_array_append_new(position, json_real((double)it->position[i]));
	return json_pack("{s:o, s:f, s:f}", "position_ms", position, "height_ms",
			 (double)it->height, "error", (double)it->error);
}

static int status_json(struct command *command, const struct vivaldi_vivaldi_status *status)
{
	json_t *nodes = estimates_json(status->nodes, status->n_nodes);

	for (size_t i = 0; i < status->n_nodes; i++)
		(void)json_object_set_new(json_array_get(nodes, i), "measured_us",
					  json_integer(
						  (json_int_t)status->nodes[i].measured_us));
	return command_json(command,
			    json_pack("{s:s, s:o, s:I, s:I, s:o}", "node", status->node,
				      "coordinate", coordinate_json(status->coordinate),
				      "samples", (json_int_t)status->samples, "rejected",
				      (json_int_t)status->rejected, "nodes", nodes));
}

static void print_coordinate(const struct command *command,
			     const struct vivaldi_vivaldi_status *status)
{
	const struct vivaldi_coordinate *it = status->coordinate;

	out_print(&command->out, OUT_PLAIN, "node       %s\nposition  ", status->node);
	/* What is rounded to -0 becomes 0. */
	for (size_t i = 0; i < it->n_position; i++)
		out_print(&command->out, OUT_PLAIN, " %.1f",
			  round(10 * (double)it->position[i]) / 10 + 0.);
	out_print(&command->out, OUT_PLAIN, " ms\nheight     %.2f ms\nerror      ",
		  (double)it->height);
	if (it->error < 1)
		out_print(&command->out, OUT_PLAIN, "%.0f %%", 100 * (double)it->error);
	else
		out_print(&command->out, OUT_WARN, "not known yet");
	out_print(&command->out, OUT_PLAIN, ", after %" PRIu64 " samples\n", status->samples);
	if (status->rejected)
		out_print(&command->out, OUT_WARN, "rejected   %" PRIu64 "\n",
			  status->rejected);
}

static void print_nodes(const struct command *command, struct vivaldi_estimate *nodes,
			size_t n)
{
	static const struct out_column columns[] = {
		{ "NODE", .may_shrink = true },
		{ "EXPECTED", .is_right = true },
		{ "MEASURED", .is_right = true },
		{ "ERROR", .is_right = true },
		{ 0 },
	};
	struct out_table *rows = out_table_new(columns);

	qsort(nodes, n, sizeof *nodes, nearest_first);
	for (size_t i = 0; i < n; i++) {
		char expected[OUT_NUMBER_SIZE], measured[OUT_NUMBER_SIZE];

		out_cell(rows, OUT_PLAIN, "%s", nodes[i].node);
		out_cell(rows, OUT_BOLD, "%s", time_text(expected, nodes[i].rtt_us));
		out_cell(rows, OUT_PLAIN, "%s", time_text(measured, nodes[i].measured_us));
		print_error(rows, &nodes[i]);
	}
	if (n)
		(void)fputc('\n', command->out.file);
	out_table_print(rows, &command->out);
	out_table_free(rows);
}

static int show_status(struct command *command)
{
	struct vivaldi_vivaldi_status status;
	struct vivaldi_estimate *nodes;
	int err = explain(command, vivaldi_status(command_call(command), &status));

	if (err)
		return err;
	if (!status.coordinate)
		return command_fail(command, CELL_DATA_LOSS, "the answer has no coordinate");
	if (command->is_json)
		return status_json(command, &status);
	nodes = cell_arena_calloc(cell_arena(command_call(command)), status.n_nodes,
				  sizeof *nodes);
	if (!nodes)
		return command_fail(command, -ENOMEM, "no memory for %zu nodes",
				    status.n_nodes);
	for (size_t i = 0; i < status.n_nodes; i++)
		nodes[i] = status.nodes[i];
	print_coordinate(command, &status);
	print_nodes(command, nodes, status.n_nodes);
	if (!status.n_nodes)
		command_note(command, "no other node belongs to the mesh (cell join)");
	return 0;
}

/* ---- route
 * ------------------------------------------------------------------------------------ */

static int show_route(struct command *command)
{
	static const struct out_column columns[] = {
		{ "NODE", .may_shrink = true },
		{ "EXPECTED", .is_right = true },
		{ "ERROR", .is_right = true },
		{ 0 },
	};
	const struct vivaldi_route_request in = {
		.n_nodes = command->opts.n_args,
		.nodes = (const char *const *)command->opts.args,
	};
	struct vivaldi_route_reply reply;
	struct out_table *rows;
	int err = explain(command, vivaldi_route(command_call(command), &in, &reply));

	if (err)
		return err;
	if (command->is_json)
		return command_json(command,
				    json_pack("{s:o}", "nodes",
					      estimates_json(reply.nodes, reply.n_nodes)));
	rows = out_table_new(columns);
	for (size_t i = 0; i < reply.n_nodes; i++) {
		const struct vivaldi_estimate *it = &reply.nodes[i];
		char expected[OUT_NUMBER_SIZE];

		out_cell(rows, OUT_PLAIN, "%s", it->node);
		out_cell(rows, OUT_BOLD, "%s",
			 it->measured && !it->rtt_us ? "here"
						     : time_text(expected, it->rtt_us));
		print_error(rows, it);
	}
	out_table_print(rows, &command->out);
	out_table_free(rows);
	return 0;
}

/* ---- main
 * -------------------------------------------------------------------------------------- */

static void offer_nodes(void *, enum opts_words, char **, size_t, FILE *file)
{
	struct cell_call *root = cell_open("cell-complete");
	struct vivaldi_vivaldi_status status;

	if (vivaldi_status(cell_within_ms(root, OFFER_MS), &status) == 0)
		for (size_t i = 0; i < status.n_nodes; i++)
			fprintf(file, "%s\ta node of the mesh\n", status.nodes[i].node);
	cell_close(root);
}

static const struct opts_command table = {
	.name = "cell vivaldi",
	.summary = "show how far away other nodes are",
	.text = "Without a command: this node's coordinate, and the expected round trip to "
		"each other node, the nearest first.",
	.examples = examples,
	.commands = commands,
	.stands_alone = true,
	.has_json = true,
	.offer = offer_nodes,
};

int main(int argc, char **argv)
{
	struct command command;

	if (!command_begin(&command, &table, argc, argv, NULL))
		return command.exit_code;
	if (command.opts.command == &route_table)
		return command_end(&command, show_route(&command));
	return command_end(&command, show_status(&command));
}
