#include "cmd_metrics.h"

#include "exposition.h"

#include <cell/cell.h>
#include <cell/internal/address.h>
#include <cell/internal/memory.h>
#include <cell/internal/program.h>
#include <cell/internal/show.h>
#include <stdlib.h>

struct options {
	const char *node;
};

static const struct opts_option options[] = {
	{ 'n', "node", OPTS_TEXT, offsetof(struct options, node), .value = "NODE",
	  .help = "those of another node, whose `observers` lists this one" },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell telemetry metrics | grep ^cell_calls_total", "who calls whom" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell telemetry metrics",
	.summary = "print the metrics of all cells, as Prometheus reads them",
	.examples = examples,
	.options = options,
	.has_json = true,
};

static json_t *point_json(const struct telemetry_point *point)
{
	json_t *labels = json_object();
	json_t *object = show_value(&telemetry_point_type, point,
				    point->n_buckets ? "value count buckets" : "value");

	for (size_t i = 0; i < point->n_labels; i++)
		(void)json_object_set_new(labels, point->labels[i].name,
					  json_string(point->labels[i].value));
	(void)json_object_set_new(object, "labels", labels);
	return object;
}

static json_t *snapshot_json(const struct telemetry_snapshot_report *report)
{
	json_t *object = show_value(&telemetry_snapshot_report_type, report,
				    "node time_ns start_ns metrics(name help kind bounds)");
	const json_t *families = json_object_get(object, "metrics");

	for (size_t i = 0; i < report->n_metrics; i++) {
		json_t *points = json_array();

		for (size_t k = 0; k < report->metrics[i].n_points; k++)
			(void)json_array_append_new(points,
						    point_json(
							    &report->metrics[i].points[k]));
		(void)json_object_set_new(json_array_get(families, i), "points", points);
	}
	return object;
}

static int print(struct command *command, const char *node)
{
	struct cell_call *call = command_call(command);
	const char *cell = node ? cell_arena_printf(cell_arena(call), "telemetry@%s", node)
				: "telemetry";
	struct telemetry_snapshot_report report;
	const char *text;
	int err = cell ? telemetry_snapshot(cell_to(call, cell, 0), &report)
		       : no_memory(cell_error_slot(call), "a name");

	if (err)
		return err;
	if (command->is_json)
		return command_json(command, snapshot_json(&report));
	text = exposition_text(&report, cell_arena(call));
	if (!text)
		return no_memory(cell_error_slot(call), "the text of all metrics");
	(void)fputs(text, stdout);
	return 0;
}

int cmd_metrics(int argc, char **argv)
{
	struct options o = { 0 };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	return command_end(&command, print(&command, o.node));
}

/* On stderr, as they are no result; without the command's name, to be pasted. */
int cmd_metrics_connect(struct command *command)
{
	struct telemetry_counts_report counts;
	union address at;
	char *folder;
	int err = telemetry_counts(command_call(command), &counts);

	if (err || command->opts.common.quiet)
		return err;
	(void)fflush(stdout);
	fprintf(stderr, "\nThe metrics of every cell: cell telemetry metrics\n"
			"Export to OpenTelemetry: cell telemetry otlp URL\n");
	if (address_parse(&at, counts.http, NULL) < 0) {
		fprintf(stderr, "HTTP: %s; for Prometheus, set `metrics` in node.conf\n",
			counts.http);
		return 0;
	}
	folder = program_beside("../share/cell/telemetry");
	fprintf(stderr,
		"Grafana imports this dashboard: %s/grafana.json\n"
		"Prometheus finds all nodes with these lines in prometheus.yml:\n\n"
		"rule_files: [%s/alerts.yml]\n"
		"scrape_configs:\n"
		"  - job_name: cell\n"
		"    http_sd_configs: [{url: 'http://%s/targets'}]\n",
		folder ?: ".", folder ?: ".", counts.http);
	free(folder);
	return 0;
}
