/* cell trace: where calls went. */
#include "cmd_trace.h"

#include "telemetry.cell.h"

#include <cell/cell.h>
#include <cell/internal/show.h>
#include <sodium.h>
#include <string.h>
#include <time.h>

#define ID_SIZE 16
/* Columns of the bar that shows when a span ran. */
#define BAR_WIDTH 24

struct options {
	uint64_t limit;
	const char *cell;
	bool failed;
};

static const struct opts_option trace_options[] = {
	{ 'n', "limit", OPTS_NUMBER, offsetof(struct options, limit), .value = "N",
	  .help = "the last N traces (20)", .min = 1, .max = 1000 },
	{ 'c', "cell", OPTS_TEXT, offsetof(struct options, cell), .value = "CELL",
	  .help = "only traces that passed this cell", .words = OPTS_CELL },
	{ 'f', "failed", OPTS_FLAG, offsetof(struct options, failed),
	  .help = "only traces in which something failed" },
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
	.text = "Functions with telemetry::span; see cell-telemetry(8).",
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
	out_cell(rows, OUT_BOLD, "%.8s", show_text(row, "trace"));
}

static int show_traces(struct command *command, const struct options *o)
{
	static const struct show listing = {
		.rows = "traces",
		.keys = "traces(trace=trace_id name cell start_ns duration_ns spans failed)",
		.columns = { { "trace", .put = trace_put },
			     { "began", .put = began_put },
			     { "name", "FIRST", .none = "", .may_shrink = true },
			     { "cell", .may_shrink = true },
			     { .key = "spans" },
			     { "failed", .style_if_set = OUT_BAD },
			     { "duration_ns", .title = "TOOK" } },
		.none = "no stored trace matches",
		.is_bare = true,
	};
	const struct telemetry_traces_query in = { .limit = (uint32_t)o->limit,
						   .cell = o->cell,
						   .failed = o->failed };

	return show_method(command, &telemetry_ref, &telemetry_service, "Traces", &in,
			   &listing);
}

static json_t *span_json(const struct telemetry_placed_span *placed)
{
	const struct telemetry_span *s = placed->span;
	char id[17] = "", parent[17] = "";

	if (s->n_span_id == 8)
		(void)sodium_bin2hex(id, sizeof id, s->span_id, 8);
	if (s->n_parent_id == 8)
		(void)sodium_bin2hex(parent, sizeof parent, s->parent_id, 8);
	return json_pack("{s:s, s:s, s:I, s:s, s:s, s:I, s:I, s:I, s:s}", "span", id,
			 "parent", parent, "depth", (json_int_t)placed->depth, "name",
			 s->name, "cell", s->cell, "instance", (json_int_t)s->instance,
			 "start_ns", (json_int_t)s->start_ns, "duration_ns",
			 (json_int_t)s->duration_ns, "status",
			 cell_status_name(cell_status_from_wire(s->status)));
}

/* Where in the trace the span ran: a bar of BAR_WIDTH columns. */
static const char *bar(char out[BAR_WIDTH + 1], const struct telemetry_span *s,
		       uint64_t start_ns, uint64_t whole_ns)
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

static void tree_print(struct command *command, const struct telemetry_trace_report *report)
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
	struct out_table *table = out_table_new(columns);
	uint64_t start_ns = UINT64_MAX, end_ns = 0;

	for (size_t i = 0; i < report->n_spans; i++) {
		const struct telemetry_span *s = report->spans[i].span;

		start_ns = s->start_ns < start_ns ? s->start_ns : start_ns;
		end_ns = s->start_ns + s->duration_ns > end_ns ? s->start_ns + s->duration_ns
							       : end_ns;
	}
	for (size_t i = 0; i < report->n_spans; i++) {
		const struct telemetry_span *s = report->spans[i].span;
		char at[OUT_NUMBER_SIZE], took[OUT_NUMBER_SIZE],
			columns_of_bar[BAR_WIDTH + 1];

		out_cell(table, OUT_PLAIN, "%*s%s", 2 * (int)(report->spans[i].depth % 64),
			 "", s->name);
		out_cell(table, OUT_PLAIN, "%s", *s->cell ? s->cell : "-");
		out_cell(table, s->status ? OUT_BAD : OUT_GOOD, "%s",
			 cell_status_name(cell_status_from_wire(s->status)));
		out_cell(table, OUT_PLAIN, "%s", out_duration(at, s->start_ns - start_ns));
		out_cell(table, OUT_PLAIN, "%s", out_duration(took, s->duration_ns));
		out_cell(table, s->status ? OUT_BAD : OUT_DIM, "%s",
			 bar(columns_of_bar, s, start_ns, end_ns - start_ns));
	}
	out_table_print(table, &command->out);
	out_table_free(table);
}

static int show_trace(struct command *command, const char *id)
{
	const struct telemetry_trace_query in = { .id = strcmp(id, "last") == 0 ? "" : id };
	struct telemetry_trace_report report;
	char digits[2 * ID_SIZE + 1] = "";
	int err = telemetry_trace(command_call(command), &in, &report);

	if (err)
		return err;
	for (size_t i = 0; i < report.n_spans; i++)
		if (!report.spans[i].span)
			return command_fail(command, CELL_DATA_LOSS,
					    "the report lacks span %zu", i);
	if (report.n_trace_id == ID_SIZE)
		(void)sodium_bin2hex(digits, sizeof digits, report.trace_id, ID_SIZE);
	if (command->is_json) {
		json_t *spans = json_array();

		for (size_t i = 0; i < report.n_spans; i++)
			(void)json_array_append_new(spans, span_json(&report.spans[i]));
		return command_json(command,
				    json_pack("{s:s, s:o}", "trace", digits, "spans", spans));
	}
	command_note(command, "trace %s", digits);
	tree_print(command, &report);
	return 0;
}

int cmd_trace(int argc, char **argv)
{
	struct options o = { .limit = 20 };
	struct command command;
	const char *id;

	if (!command_begin(&command, &trace_table, argc, argv, &o))
		return command.exit_code;
	id = command_arg(&command, 0);
	return command_end(&command,
			   id ? show_trace(&command, id) : show_traces(&command, &o));
}
