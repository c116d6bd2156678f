/* cell telemetry: metrics. cell trace: where calls went. One program under two names. */
#include "cmd_metrics.h"
#include "cmd_otlp.h"
#include "cmd_trace.h"
#include "telemetry.cell.h"

#include <cell/cell.h>
#include <cell/internal/show.h>
#include <cell/internal/text.h>
#include <string.h>

struct options {
	bool counts;
};

static const struct opts_option metrics_options[] = {
	{ 0, "counts", OPTS_FLAG, offsetof(struct options, counts),
	  .help = "show counts of received, dropped and kept data, and the HTTP address" },
	{ 0 },
};

static const struct opts_argument metrics_arguments[] = {
	{ "PREFIX", .help = "only metrics with this name prefix", .is_optional = true },
	{ 0 },
};

static const struct opts_example metrics_examples[] = {
	{ "cell telemetry", "the metrics of attributes, and how to connect Prometheus" },
	{ "cell telemetry metrics", "all metrics of all cells, as Prometheus reads them" },
	{ "cell telemetry deposits", "metrics with that prefix" },
	{ "cell telemetry --counts", "is something lost?" },
	{ "cell telemetry otlp URL", "export to an OpenTelemetry receiver" },
	{ 0 },
};

static const struct opts_command metrics_table = {
	.name = "cell telemetry",
	.summary = "show the metrics that programs report",
	.text = "Functions with telemetry::counter or ::histogram; see cell-telemetry(8).",
	.examples = metrics_examples,
	.options = metrics_options,
	.arguments = metrics_arguments,
	.has_json = true,
};

/*
 * The upper bound of the bucket in which the fraction Q of all observations is reached; the
 * largest bound if it is beyond.
 */
static double quantile(const struct telemetry_series *series, double q)
{
	uint64_t below = 0;

	for (size_t i = 0; i < series->n_bounds && i < series->n_buckets; i++) {
		below += series->buckets[i];
		if ((double)below >= q * (double)series->count)
			return series->bounds[i];
	}
	return series->n_bounds ? series->bounds[series->n_bounds - 1] : 0;
}

static const char *seconds(char out[OUT_NUMBER_SIZE], double s)
{
	return out_duration(out, s < 0 || s > 1e9 ? 0 : (uint64_t)(s * 1e9));
}

static json_t *labels_json(const char *labels)
{
	json_t *object = json_object();

	for (size_t len; *labels; labels += len) {
		const size_t name_len = strcspn(++labels, ":\n");

		len = strcspn(labels, "\n");
		if (name_len < len)
			(void)json_object_setn_new(object, labels, name_len,
						   json_stringn(labels + name_len + 1,
								len - name_len - 1));
	}
	return object;
}

/* "checkouts_total tier:premium" */
static const char *series_title(struct command *command, const struct telemetry_series *s)
{
	char *title = cell_arena_printf(cell_arena(command_call(command)), "%s%s", s->name,
					s->labels);

	for (char *at = title; at && (at = strchr(at, '\n'));)
		*at = ' ';
	return title ?: s->name;
}

static json_t *series_json(const struct telemetry_series *s)
{
	json_t *object = json_pack("{s:s, s:s, s:s, s:s, s:b, s:f}", "name", s->name, "kind",
				   s->kind == TELEMETRY_KIND_HISTOGRAM ? "histogram" : "counter",
				   "help", s->help, "cell", s->cell, "failed", (int)s->failed, "sum",
				   s->sum);
	json_t *buckets;

	if (*s->labels)
		(void)json_object_set_new(object, "labels", labels_json(s->labels));
	if (s->kind != TELEMETRY_KIND_HISTOGRAM)
		return object;
	buckets = json_array();
	for (size_t i = 0; i < s->n_buckets; i++)
		(void)json_array_append_new(
			buckets, json_pack("{s:o, s:I}", "le",
					   i < s->n_bounds ? json_real(s->bounds[i]) : json_null(),
					   "count", (json_int_t)s->buckets[i]));
	(void)json_object_set_new(object, "count", json_integer((json_int_t)s->count));
	(void)json_object_set_new(object, "buckets", buckets);
	return object;
}

/* What was declared shows that its programs are there, before they do anything. */
static json_t *waiting_json(const struct telemetry_metric *m)
{
	return json_pack("{s:s, s:s, s:s, s:n, s:i}", "name", m->name, "kind",
			 m->kind == TELEMETRY_KIND_HISTOGRAM ? "histogram" : "counter", "help",
			 m->help, "cell", "sum", 0);
}

static int show_metrics(struct command *command, const char *prefix)
{
	static const struct out_column columns[] = {
		{ "METRIC", .may_shrink = true }, { "CELL", .may_shrink = true },
		{ .title = "OUTCOME" },			  { "COUNT", .is_right = true },
		{ "MEAN", .is_right = true },	  { "P50", .is_right = true },
		{ "P99", .is_right = true },	  { 0 },
	};
	const struct telemetry_metrics_query in = { .prefix = prefix ? prefix : "" };
	struct telemetry_metrics_report report;
	struct out_table *table;
	char number[OUT_NUMBER_SIZE];
	int err = telemetry_metrics(command_call(command), &in, &report);

	if (err)
		return err;
	if (command->is_json) {
		json_t *all = json_array();

		for (size_t i = 0; i < report.n_series; i++)
			(void)json_array_append_new(all, series_json(&report.series[i]));
		for (size_t i = 0; i < report.n_waiting; i++)
			(void)json_array_append_new(all, waiting_json(&report.waiting[i]));
		return command_json(command, all);
	}
	if (!report.n_series && !report.n_waiting) {
		command_note(command, prefix ? "no metric begins with '%s'" : "no metric yet%s",
			     prefix ? prefix : "");
		return 0;
	}
	table = out_table_new(columns);
	for (size_t i = 0; i < report.n_series; i++) {
		const struct telemetry_series *s = &report.series[i];

		out_cell(table, OUT_PLAIN, "%s", series_title(command, s));
		out_cell(table, OUT_PLAIN, "%s", *s->cell ? s->cell : "-");
		out_cell(table, s->failed ? OUT_BAD : OUT_PLAIN, "%s", s->failed ? "error" : "ok");
		if (s->kind != TELEMETRY_KIND_HISTOGRAM) {
			out_cell(table, OUT_PLAIN, "%s", out_count(number, s->sum));
			for (int blank = 0; blank < 3; blank++)
				out_cell(table, OUT_PLAIN, "%s", "");
			continue;
		}
		out_cell(table, OUT_PLAIN, "%s", out_count(number, (double)s->count));
		out_cell(table, OUT_PLAIN, "%s",
			 seconds(number, s->count ? s->sum / (double)s->count : 0));
		out_cell(table, OUT_PLAIN, "<%s", seconds(number, quantile(s, .5)));
		out_cell(table, OUT_PLAIN, "<%s", seconds(number, quantile(s, .99)));
	}
	for (size_t i = 0; i < report.n_waiting; i++) {
		out_cell(table, OUT_PLAIN, "%s", report.waiting[i].name);
		out_cell(table, OUT_PLAIN, "-");
		out_cell(table, OUT_PLAIN, "-");
		out_cell(table, OUT_PLAIN, "0");
		for (int blank = 0; blank < 3; blank++)
			out_cell(table, OUT_PLAIN, "%s", "");
	}
	out_table_print(table, &command->out);
	out_table_free(table);
	return 0;
}

static int show_counts(struct command *command)
{
	struct telemetry_counts_report c;
	int err = telemetry_counts(command_call(command), &c);

	if (err)
		return err;
	if (command->is_json)
		return command_json(
			command,
			show_value(&telemetry_counts_report_type, &c,
				   "spans samples dropped_by_programs refused no_room series "
				   "series_max kept_spans kept_spans_max http"));
	printf("%" PRIu64 " spans and %" PRIu64 " samples taken\n"
	       "%" PRIu64 " dropped by programs, %" PRIu64 " refused, %" PRIu64 " without room\n"
	       "%u of %u series, %u of %u spans kept\n"
	       "HTTP: %s\n",
	       c.spans, c.samples, c.dropped_by_programs, c.refused, c.no_room, c.series,
	       c.series_max, c.kept_spans, c.kept_spans_max, c.http);
	return 0;
}

/* If the first word after the flags is VERB, remove it from ARGV and return true. */
static bool verb_take(char **argv, const char *verb)
{
	while (*++argv && **argv == '-')
		;
	if (!*argv || strcmp(*argv, verb) != 0)
		return false;
	while ((argv[0] = argv[1]))
		argv++;
	return true;
}

int main(int argc, char **argv)
{
	struct options o = { .counts = false };
	struct command command;
	const char *prefix;
	int err;

	if (strcmp(base_name(argv[0]), "cell-trace") == 0)
		return cmd_trace(argc, argv);
	if (verb_take(argv, "metrics"))
		return cmd_metrics(argc - 1, argv);
	if (verb_take(argv, "otlp"))
		return cmd_otlp(argc - 1, argv);
	if (!command_begin(&command, &metrics_table, argc, argv, &o))
		return command.exit_code;
	prefix = command_arg(&command, 0);
	err = o.counts ? show_counts(&command) : show_metrics(&command, prefix);
	if (!err && !o.counts && !prefix && !command.is_json)
		err = cmd_metrics_connect(&command);
	return command_end(&command, err);
}
