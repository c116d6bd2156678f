/* Each commit deletes a few old changes from the log. This deletes those of a quiet database.
 */
#include "../engine/engine.h"
#include "../storage/horizon.h"
#include "serve.h"

#include <cell/cell.h>

/* A change stays a tenth longer, so that one round deletes many, and a busy database has
 * none. */
#define OVERDUE_US (ENGINE_LOG_AGE_US + ENGINE_LOG_AGE_US / 10)
/* Changes in one transaction. Other commits wait so long. */
#define BATCH_MAX 1024

static int run_trim(struct engine *engine, struct job *job)
{
	const int r = engine_trim_log(engine, BATCH_MAX, &job->err);

	*(bool *)job->out = engine->has_old && engine->is_dirty;
	return r;
}

/* After a failure, the next sweep tries again. */
static void trim_task(struct cell_call *call, void *userdata)
{
	struct database *db = userdata;
	bool has_more = true;

	while (has_more && !db->is_retired && !cell_call_is_cancelled(call))
		if (job_run_solo(db->group, call, run_trim, &has_more, sizeof has_more) < 0)
			break;
	db->is_trimming = false;
	database_unref(db);
}

bool trim_comes_by(struct database *db, int64_t at_us)
{
	struct record_change first;
	struct group_stats stats;
	const struct view *view;
	struct cell_error err;

	group_stats(db->group, &stats);
	if (!stats.log_entries || reader_view(db->reader, &view, &err) < 0)
		return false;
	return horizon_first_change(view->txn, stats.log_from, &first, &err) == 0 &&
	       first.at_us + OVERDUE_US <= (uint64_t)at_us;
}

void trim_sweep(struct database *db)
{
	if (db->is_trimming || !trim_comes_by(db, mesh_clock_earliest(db->reader->clock)))
		return;
	if (cell_spawn_task(db->context->call, trim_task, db) == 0)
		database_ref(db)->is_trimming = true;
}
