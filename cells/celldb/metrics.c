#include "metrics.h"

#include "celldb.cell.h"
#include "celldb.h"

#include <cell/internal/samples.h>

static void stats_add(struct samples *samples, const struct celldb_database_stats *s)
{
	SAMPLE(samples, GAUGE, "db_healthy", "0 if celldb reports trouble.",
	       !s->trouble || !*s->trouble);
	SAMPLE(samples, GAUGE, "db_rows", "Rows of all local tables.", s->rows);
	SAMPLE(samples, GAUGE, "db_used_bytes", "The used part of the file.",
	       s->file_bytes - s->free_bytes);
	SAMPLE(samples, GAUGE, "db_max_bytes", "The file may grow so far.", s->max_bytes);
	SAMPLE(samples, GAUGE, "db_queued_commits", "Commits that wait.", s->queued);
	SAMPLE(samples, COUNTER, "db_commits_total", "Commits to local tables.", s->commits);
	SAMPLE(samples, COUNTER, "db_refused_commits_total",
	       "Commits that were not carried out.", s->refused);
	SAMPLE(samples, COUNTER, "db_reads_total", "Gets and scans.", s->gets + s->scans);
	SAMPLE(samples, COUNTER, "db_sync_seconds_total", "Time spent waiting for the disk.",
	       (double)s->sync_ns / 1e9);
}

static void replicas_add(struct samples *samples, const struct celldb_copy_list *list)
{
	for (size_t i = 0; i < list->n_copies; i++) {
		const struct celldb_copy *copy = &list->copies[i];

		SAMPLE(samples, GAUGE, "db_replica_up", "1 if the peer's copy serves.",
		       copy->state != CELLDB_COPY_STATE_DOWN &&
			       copy->state != CELLDB_COPY_STATE_COPYING &&
			       copy->state != CELLDB_COPY_STATE_DIFFERS,
		       "database", copy->database, "peer", copy->node);
		SAMPLE(samples, GAUGE, "db_replica_lag_entries",
		       "What another copy has, and the peer's lacks.", copy->lag, "database",
		       copy->database, "peer", copy->node);
	}
}

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	struct celldb_database_stats stats = { 0 };
	struct celldb_copy_list copies = { 0 };
	struct samples samples;
	int err = samples_begin(&samples, call, out);

	if (err)
		return err;
	err = celldb_admin_handlers.stats(call, self, &stats);
	if (err)
		return err;
	stats_add(&samples, &stats);
	if (stats.n_copies && celldb_admin_handlers.replicas(call, self, &copies) == 0)
		replicas_add(&samples, &copies);
	return samples.err;
}

int celldb_metrics_serve(struct cell_call *call, struct celldb *db)
{
	static const struct ops_metrics_handlers handlers = { .collect = collect };

	return cell_serve(call, &ops_metrics_service, &handlers, db);
}
