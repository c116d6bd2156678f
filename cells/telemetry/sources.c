#include "sources.h"

#include "figures.cell.h"
#include "ops_metrics.cell.h"
#include "telemetry.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/alert.h>
#include <cell/internal/facts.h>
#include <core.cell.h>
#include <string.h>

#define START_MS 10000

/* Add VALUE to the metric cell_NAME. What follows LABELS are the labels' names. */
#define PUT(kind, name, help, value, labels, ...)                                            \
	do {                                                                                 \
		static const struct family it = {                                            \
			"cell_" name, TELEMETRY_KIND_##kind, help, { __VA_ARGS__ }           \
		};                                                                           \
		sheet_add(sheet, &it, labels, (double)(value));                              \
	} while (0)
#define PUT_ONE(kind, name, help, value) PUT(kind, name, help, value, NULL, NULL)

int sources_ask_node(struct cell_call *call, struct sheet *sheet, const char **ret_node)
{
	struct core_node_status status;
	struct core_node_metrics disk;
	int r = core_status(call, &status);

	if (r < 0)
		return r;
	*ret_node = status.node;
	PUT(GAUGE, "node_info", "Always 1; the label is Cell's version.", 1,
	    LABELS(status.version), "version");
	PUT_ONE(GAUGE, "node_uptime_seconds", "Since cellcore started.",
		(double)status.uptime_ms / 1e3);
	PUT_ONE(COUNTER, "node_connections_total", "Connections that cellcore granted.",
		status.connections);
	PUT_ONE(COUNTER, "node_refused_connections_total",
		"Connections that cellcore refused.", status.refused);
	/* An older cellcore does not know the method. */
	if (core_get_metrics(call, &disk) < 0 || !disk.disk_bytes)
		return 0;
	PUT_ONE(GAUGE, "node_disk_bytes", "The file system of the state folder.",
		disk.disk_bytes);
	PUT_ONE(GAUGE, "node_disk_free_bytes", "What is free of that.", disk.disk_free_bytes);
	return 0;
}

static void checks_start_task(struct cell_call *call, void *)
{
	struct ops_sample_list list;

	cell_idle_begin(call);
	(void)ops_metrics_collect(cell_within_ms(cell_to(call, ALERT_KEEPER, 0), START_MS),
				  &list);
	cell_idle_end(call);
}

void sources_start_checks(struct cell_call *call,
			  const struct telemetry_snapshot_report *report)
{
	struct core_servers servers;

	for (size_t i = 0; i < report->n_metrics; i++)
		if (strcmp(report->metrics[i].name, "cell_health_age_seconds") == 0)
			return;
	if (core_get_servers(call, &servers) == 0 && servers.n_nodes)
		(void)cell_spawn_task(call, checks_start_task, NULL);
}

static bool serves_metrics(const struct figures_stats *stats)
{
	for (size_t i = 0; i < stats->n_methods; i++)
		if (strcmp(stats->methods[i].method,
			   ops_metrics_service.methods->full_name) == 0)
			return true;
	return false;
}

void sources_ask(struct cell_call *call, const char *cell, const struct figures_stats *stats,
		 struct families *families, struct sheet *sheet)
{
	struct ops_sample_list list;

	/* These series do not name their source, so a user's cell is not believed. */
	if (!serves_metrics(stats) || !facts_shipped(cell))
		return;
	/* This stub fails if a user's cell has taken the name. */
	if (ops_metrics_collect(call, &list) < 0)
		return;
	for (size_t i = 0; i < list.n_samples; i++) {
		const char *owner = families_take(families, cell, &list.samples[i], sheet);

		if (owner)
			cell_log(CELL_LOG_WARN, "metrics", "metric_name_taken",
				 "metric=%s refused=%s owner=%s", list.samples[i].name, cell,
				 owner);
	}
}
