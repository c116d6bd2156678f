/* cell trace: where calls went. */
#include "cmd_trace.h"

#include "cmd_join.h"

#include <cell/cell.h>
#include <cell/internal/show.h>
#include <sodium.h>
#include <string.h>
#include <time.h>

/* Columns of the bar that shows when a span ran. */
#define BAR_WIDTH 24

struct options {
	uint64_t limit;
	const char *cell;
	bool failed;
	const char *node;
};

static const struct opts_option trace_options[] = {
	{ 'n', "limit", OPTS_NUMBER, offsetof(struct options, limit), .value = "N",
	  .help = "the last N traces (20)", .min = 1, .max = 1000 },
	{ 'c', "cell", OPTS_TEXT, offsetof(struct options, cell), .value = "CELL",
	  .help = "only traces that passed this cell", .words = OPTS_CELL },
	{ 'f', "failed", OPTS_FLAG, offsetof(struct options, failed),
	  .help = "only traces in which something failed" },
	{ 0, "node", OPTS_TEXT, offsetof(struct options, node), .value = "NODE",
	  .help = "ask only this node, not the whole mesh" },
	{ 0 },
};

static const struct opts_argument trace_arguments[] = {
	{ "ID", .help = "show this trace as a tree: four digits or more, or `last`",
	  .is_optional = true },
	{ 0 },
};

static const struct opts_example trace_examples[] = {
	{ "cell trace", "the last traces" },
	{ "cell trace last", "the newest one, as a tree" },
	{ "cell trace --failed --cell bank", "what went wrong in bank" },
	{ 0 },
};

static const struct opts_command trace_table = {
	.name = "cell trace",
	.summary = "show where calls went, and how long each step took",
	.text = "Set `trace-sample` in node.conf, or use telemetry::span; see cell-tracing(7).",
	.examples = trace_examples,
	.options = trace_options,
	.arguments = trace_arguments,
	.has_json = true,
};

static void began_put(struct out_table *rows, const json_t *row)
{
	uint64_t ns = show_number(row, "start_ns");
	time_t s = (time_t)(ns / 1000000000);
	struct tm tm;
	char text[16];

	(void)localtime_r(&s, &tm);
	(void)strftime(text, sizeof text, "%H:%M:%S", &tm);
	out_cell(rows, OUT_PLAIN, "%s.%03u", text, (unsigned)(ns / 1000000 % 1000));
}

static void trace_put(struct out_table *rows, const json_t *row)
{
	const char *id = show_text(row, "trace");

	/* A client with ids of 64 bits puts zeros before them. */
	out_cell(rows, OUT_BOLD, "%.*s", strspn(id, "0") < 8 ? 8 : 2 * TRACE_ID_SIZE, id);
}

/* Name each node that did not answer. */
static void missing_note(struct command *command, const struct join *join)
{
	for (size_t i = 0; i < join->n_nodes; i++)
		if (join->nodes[i].error.code)
			command_note(command, "the spans of %s are missing: %s",
				     join->nodes[i].name, join->nodes[i].error.text);
}

static json_t *missing_json(const struct join *join)
{
	json_t *all = json_array();

	for (size_t i = 0; i < join->n_nodes; i++)
		if (join->nodes[i].error.code)
			(void)json_array_append_new(all,
						    json_pack("{s:s, s:s}", "node",
							      join->nodes[i].name, "reason",
							      join->nodes[i].error.text));
	return all;
}

static json_t *summary_json(const struct join *join, const struct joined *trace)
{
	char id[2 * TRACE_ID_SIZE + 1];

	return json_pack("{s:s, s:s, s:s, s:s, s:I, s:I, s:I, s:I}", "trace",
			 sodium_bin2hex(id, sizeof id, trace->id, sizeof trace->id), "name",
			 trace->name, "cell", trace->cell, "node",
			 join->nodes[trace->node].name, "start_ns",
			 (json_int_t)trace->start_ns, "duration_ns",
			 (json_int_t)(trace->end_ns - trace->start_ns), "spans",
			 (json_int_t)trace->n_spans, "failed", (json_int_t)trace->n_failed);
}

static int show_traces(struct command *command, struct join *join, const struct options *o)
{
	static const struct show listing = {
		.rows = "traces",
		.columns = { { "trace", .put = trace_put },
			     { "began", .put = began_put },
			     { "name", "FIRST", .none = "", .may_shrink = true },
			     { "cell", .may_shrink = true },
			     { .key = "spans" },
			     { "failed", .style_if_set = OUT_BAD },
			     { "duration_ns", .title = "TOOK" } },
		.none = "no stored trace matches; cell-tracing(7) says how to turn traces on",
		.is_bare = true,
	};
	const struct telemetry_traces_query in = { .limit = (uint32_t)o->limit,
						   .cell = o->cell,
						   .failed = o->failed };
	int err = join_list(join, &in);
	json_t *rows;

	if (err)
		return err;
	rows = json_array();
	for (size_t i = 0; i < join->n_list; i++)
		(void)json_array_append_new(rows, summary_json(join, &join->list[i]));
	missing_note(command, join);
	return show_json(command, json_pack("{s:o}", "traces", rows), &listing);
}

static const char *status_name(const struct span *span)
{
	return cell_status_name(cell_status_from_wire(span->status));
}

static json_t *span_json(const struct join *join, const struct placed_span *placed)
{
	const struct span *s = placed->span;
	char id[2 * SPAN_ID_SIZE + 1], parent[2 * SPAN_ID_SIZE + 1] = "";

	(void)sodium_bin2hex(id, sizeof id, s->span_id, SPAN_ID_SIZE);
	if (s->has_parent)
		(void)sodium_bin2hex(parent, sizeof parent, s->parent_id, SPAN_ID_SIZE);
	return json_pack("{s:s, s:s, s:I, s:s, s:s, s:s, s:I, s:I, s:I, s:s, s:i}", "span",
			 id, "parent", parent, "depth", (json_int_t)placed->depth, "name",
			 s->name, "cell", s->cell, "node", join->nodes[s->node].name,
			 "instance", (json_int_t)s->instance, "start_ns",
			 (json_int_t)s->start_ns, "duration_ns", (json_int_t)s->duration_ns,
			 "status", status_name(s), "http_status", (int)s->http_status);
}

/* Where in the trace the span ran: a bar of BAR_WIDTH columns. */
static const char *bar(char out[BAR_WIDTH + 1], const struct span *s, uint64_t start_ns,
		       uint64_t whole_ns)
{
	uint64_t from = s->start_ns > start_ns ? s->start_ns - start_ns : 0;
	double scale = whole_ns ? (double)BAR_WIDTH / (double)whole_ns : 0;
	int left = (int)((double)from * scale);
	int right = (int)((double)(from + s->duration_ns) * scale + .5);

	left = left > BAR_WIDTH - 1 ? BAR_WIDTH - 1 : left;
	right = right > BAR_WIDTH ? BAR_WIDTH : right <= left ? left + 1 : right;
	memset(out, ' ', BAR_WIDTH);
	memset(out + left, '=', (size_t)(right - left));
	out[BAR_WIDTH] = 0;
	return out;
}

static void tree_print(struct command *command, const struct join *join)
{
	static const struct out_column columns[] = {
		{ "SPAN", .may_shrink = true },
		{ "CELL", .may_shrink = true },
		{ .title = "STATUS" },
		{ "AT", .is_right = true },
		{ "TOOK", .is_right = true },
		{ .title = "" },
		{ 0 },
	};
	const struct trace_summary whole = traces_summarize(join->spans, join->id);
	struct out_table *table = out_table_new(columns);

	for (size_t i = 0; i < join->n_tree; i++) {
		const struct span *s = join->tree[i].span;
		const enum out_style style = s->status ? OUT_BAD : OUT_GOOD;
		char number[OUT_NUMBER_SIZE], columns_of_bar[BAR_WIDTH + 1];

		out_cell(table, OUT_PLAIN, "%*s%s", 2 * (int)(join->tree[i].depth % 64), "",
			 s->name);
		out_cell(table, OUT_PLAIN, "%s%s%s", *s->cell ? s->cell : "-",
			 join->n_nodes > 1 ? "@" : "",
			 join->n_nodes > 1 ? join->nodes[s->node].name : "");
		if (s->http_status)
			out_cell(table, style, "%u", s->http_status);
		else
			out_cell(table, style, "%s", status_name(s));
		out_cell(table, OUT_PLAIN, "%s",
			 out_duration(number, s->start_ns - whole.start_ns));
		out_cell(table, OUT_PLAIN, "%s", out_duration(number, s->duration_ns));
		out_cell(table, s->status ? OUT_BAD : OUT_DIM, "%s",
			 bar(columns_of_bar, s, whole.start_ns, whole.duration_ns));
	}
	out_table_print(table, &command->out);
	out_table_free(table);
}

static int show_trace(struct command *command, struct join *join, const char *wanted)
{
	char id[2 * TRACE_ID_SIZE + 1];
	int err = join_tree(join, strcmp(wanted, "last") == 0 ? "" : wanted);
	json_t *spans;

	if (err == CELL_NOT_FOUND)
		missing_note(command, join);
	if (err)
		return err;
	(void)sodium_bin2hex(id, sizeof id, join->id, sizeof join->id);
	if (!command->is_json) {
		command_note(command, "trace %s", id);
		tree_print(command, join);
		missing_note(command, join);
		return 0;
	}
	spans = json_array();
	for (size_t i = 0; i < join->n_tree; i++)
		(void)json_array_append_new(spans, span_json(join, &join->tree[i]));
	return command_json(command, json_pack("{s:s, s:o, s:o}", "trace", id, "spans", spans,
					       "missing", missing_json(join)));
}

int cmd_trace(int argc, char **argv)
{
	struct options o = { .limit = 20 };
	struct command command;
	struct join join;
	const char *id;
	int err;

	if (!command_begin(&command, &trace_table, argc, argv, &o))
		return command.exit_code;
	id = command_arg(&command, 0);
	err = join_init(&join, command_call(&command), o.node);
	if (join.mesh_error.code)
		command_note(&command, "only this node is asked: %s", join.mesh_error.text);
	if (!err)
		err = id ? show_trace(&command, &join, id) : show_traces(&command, &join, &o);
	err = command_end(&command, err);
	join_deinit(&join);
	return err;
}
