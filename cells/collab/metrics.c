/* The cell's health and figures. */
#include "document.h"
#include "older.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/samples.h>
#include <stdio.h>

/* Clients retry within seconds, so a lasting failure is seen again in this time. */
#define TROUBLE_MS 30000

static bool has_trouble(const struct collab *collab)
{
	return collab->trouble.code &&
	       clock_ms(CLOCK_MONOTONIC) < collab->trouble_ms + TROUBLE_MS;
}

int health_complain(struct collab *collab, struct cell_call *call)
{
	char reason[512];

	cell_error_slot(call)->code = CELL_UNAVAILABLE;
	if (!has_trouble(collab))
		cell_log(CELL_LOG_WARN, COLLAB_CELL, "unavailable", "reason=\"%s\"",
			 cell_log_quote(reason, sizeof reason, cell_error(call)->text));
	collab->trouble = *cell_error(call);
	collab->trouble_ms = clock_ms(CLOCK_MONOTONIC);
	return CELL_UNAVAILABLE;
}

void health_update(struct cell_call *call, void *userdata)
{
	struct collab *collab = userdata;
	struct hash_link *link = NULL;
	char text[2 * CELL_ERROR_TEXT_MAX] = "";

	while (!*text && (link = hash_each(&collab->documents, link))) {
		const struct document *document =
			cell_container_of(link, struct document, link);

		if (document->damage.code)
			(void)snprintf(text, sizeof text,
				       "%s; see DIAGNOSTICS in cell-collab(8)",
				       document->damage.text);
	}
	older_nodes_find(collab);
	if (!*text && collab->older.code)
		(void)snprintf(text, sizeof text, "%s", collab->older.text);
	cell_set_health(call, has_trouble(collab) ? collab->trouble.text : text);
}

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	const struct collab *collab = self;
	struct samples samples;
	const int err = samples_begin(&samples, call, out);

	if (err)
		return err;
	SAMPLE(&samples, GAUGE, "collab_documents", "Documents that this node owns.",
	       collab->documents.n);
	SAMPLE(&samples, GAUGE, "collab_loaded", "Documents that are in memory.",
	       collab->n_loaded);
	SAMPLE(&samples, GAUGE, "collab_clients",
	       "Connections that this node serves or forwards.", collab->n_sessions);
	SAMPLE(&samples, COUNTER, "collab_updates_total",
	       "Updates of clients that were applied.", collab->counts.updates);
	SAMPLE(&samples, COUNTER, "collab_refused_total",
	       "Updates that were broken or too large.", collab->counts.broken);
	SAMPLE(&samples, COUNTER, "collab_incomplete_total",
	       "Updates that needed missing ones.", collab->counts.incomplete);
	SAMPLE(&samples, COUNTER, "collab_denied_total",
	       "Updates of clients that may only read.", collab->counts.read_only);
	SAMPLE(&samples, COUNTER, "collab_crashes_total", "Workers that have died.",
	       collab->counts.crashes);
	SAMPLE(&samples, COUNTER, "collab_slow_clients_total",
	       "Clients that were dropped for reading too slowly.", collab->counts.slow);
	SAMPLE(&samples, COUNTER, "collab_commits_total", "Transactions on the tables.",
	       collab->writer.n_commits);
	SAMPLE(&samples, COUNTER, "collab_compactions_total",
	       "Logs that a snapshot has replaced.", collab->counts.compactions);
	SAMPLE(&samples, COUNTER, "collab_takeovers_total",
	       "Documents that were taken from another node.", collab->counts.takeovers);
	return samples.err;
}

const struct ops_metrics_handlers metrics_handlers = { .collect = collect };
