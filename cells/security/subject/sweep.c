#include "sweep.h"

#include "catalog.h"
#include "core.cell.h"
#include "journal.h"
#include "mesh.h"
#include "node.h"
#include "sealing.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/encode.h>
#include <cell/internal/node.h>

/* Cells start in bursts. And the forget of another node should come first. */
#define SETTLE_MS    3000
#define RETRY_MAX_MS 60000
#define POLL_MS      500
#define BATCH_MAX    16384

enum { SWEEP_DONE = 1 };

static bool is_in_first_attempt(const struct subjects *subjects, const char *subject)
{
	const struct job *job;

	list_walk(job, &subjects->jobs, struct job, node)
		if (!job->setback.code && strcmp(job->subject, subject) == 0)
			return true;
	return false;
}

/* The forget of another server would not count what we clear before it. */
static int forgets_await(struct cell_call *call, const struct subjects *subjects,
			 const struct security_journal *forgotten)
{
	const struct cell_arena_mark mark = cell_mark(call);
	int err = 0;

	for (unsigned ms = 0; !err && ms < CLEAR_MS; ms += POLL_MS) {
		if (!mesh_is_forgetting(call, subjects, forgotten))
			break;
		if (!ms)
			cell_log(CELL_LOG_INFO, "sweep", "sweep_waits",
				 "reason=\"another server runs a forget\"");
		cell_rewind(call, mark);
		err = cell_sleep_ms(call, POLL_MS);
	}
	return err;
}

static int batch_sweep(struct cell_call *call, struct subjects *subjects, uint32_t *position,
		       struct clear_scope scope, struct security_report *report)
{
	struct security_journal forgotten = { 0 };

	while (forgotten.n_entries < BATCH_MAX) {
		struct security_entry entry = { 0 };
		struct forgotten next;
		int err = keys_next_forgotten(call, subjects->keys, position, &next);

		if (err)
			return err;
		if (!next.subject)
			break;
		/* That forget reports what it clears. */
		if (is_in_first_attempt(subjects, next.subject))
			continue;
		entry.subject = next.subject;
		entry.forgotten_us = (int64_t)next.time_ms * 1000;
		err = cell_append(call, forgotten.n_entries, forgotten.entries, entry);
		if (err)
			return err;
	}
	if (!forgotten.n_entries)
		return SWEEP_DONE;
	if (!scope.starts_cells && forgets_await(call, subjects, &forgotten) < 0)
		return CELL_CANCELLED;
	return node_clear(call, subjects->keys, &forgotten, scope, report);
}

/* Sweep the subjects behind *POSITION of the key file, and note the result for the health. */
static int sweep(struct cell_call *call, struct subjects *subjects, uint32_t *position,
		 struct clear_scope scope, struct security_report *report)
{
	const struct cell_arena_mark mark = cell_mark(call);
	int r;

	while ((r = batch_sweep(call, subjects, position, scope, report)) == 0) {
		/* Only the report outlasts a batch. */
		cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
		const struct cell_bytes kept =
			message_encode(&arena, &security_report_type, report);

		cell_rewind(call, mark);
		if (kept.at)
			r = message_decode(cell_arena(call), &security_report_type, kept,
					   report, cell_error_slot(call));
		else
			r = no_memory(cell_error_slot(call), "a report");
		if (r < 0)
			break;
	}
	subjects->sweep_trouble.code = 0;
	if (r < 0 || report->n_unfinished) {
		(void)cell_fail(&subjects->sweep_trouble, CELL_UNAVAILABLE,
				"cannot clear forgotten subjects: %s",
				r < 0 ? cell_error(call)->text : report->unfinished[0]);
		cell_event_set(&subjects->must_sweep);
	}
	return r < 0 ? r : 0;
}

/* It has the same causes as a sweep, and is repeated until all is well. */
static void sealing_watch(struct cell_call *call, struct subjects *subjects)
{
	const struct cell_error before = *cell_error(call);

	if (sealing_check(call, subjects) < 0)
		cell_event_set(&subjects->must_sweep);
	*cell_error_slot(call) = before;
}

int sweep_now(struct cell_call *call, struct subjects *subjects,
	      struct security_report *report)
{
	const int err = sweep(call, subjects, &(uint32_t){ 0 }, CLEAR_ALL, report);

	if (subjects->sweep_trouble.code)
		subjects->started = UINT32_MAX;
	sealing_watch(call, subjects);
	return err;
}

/* New tombstones concern all cells. The older ones concern only the cells that have started.
 */
static void due_sweep(struct cell_call *call, struct subjects *subjects, uint32_t *swept)
{
	const struct clear_scope started = { .only = subjects->started };
	const bool has_new = subjects->has_new_tombstones;
	struct security_report report = { 0 };
	uint32_t position = *swept;
	int err = 0;

	subjects->started = 0;
	subjects->has_new_tombstones = false;
	if (has_new)
		err = sweep(call, subjects, &position, (struct clear_scope){ 0 }, &report);
	if (err || report.n_unfinished)
		subjects->has_new_tombstones = true;
	else
		*swept = position;
	if (!err && started.only)
		err = sweep(call, subjects, &(uint32_t){ 0 }, started, &report);
	if (err || report.n_unfinished)
		subjects->started |= started.only;
}

static void sweeps_run(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct subjects *subjects = userdata;
	uint64_t pause_ms = SETTLE_MS;
	uint32_t swept = 0;

	cell_idle_begin(call);
	while (cell_event_wait(call, &subjects->must_sweep) == 0 &&
	       cell_sleep_ms(call, pause_ms) == 0) {
		subjects->must_sweep.has_happened = false;
		due_sweep(call, subjects, &swept);
		sealing_watch(call, subjects);
		cell_rewind(call, mark);
		if (subjects->sweep_trouble.code)
			pause_ms = backoff_next(pause_ms, SETTLE_MS, RETRY_MAX_MS);
		else
			pause_ms = SETTLE_MS;
	}
	cell_idle_end(call);
}

static void on_news(void *userdata, enum keys_news news)
{
	struct subjects *subjects = userdata;

	if (news == KEYS_TOMBSTONE)
		subjects->has_new_tombstones = true;
	else
		subjects->has_new_peer = true;
	cell_event_set(&subjects->must_sweep);
}

static void on_instance(void *userdata, const struct core_instance_info *info,
			const char *cell)
{
	struct subjects *subjects = userdata;
	const struct facts *facts;
	uint32_t cells;

	keys_note_instance(subjects->keys, info, cell);
	if (!info || info->state != CORE_INSTANCE_STATE_READY)
		return;
	facts = facts_shipped(info->cell);
	cells = source_bit(facts);
	/* An engine has the names of the files, and the accounts. */
	if (cells)
		cells |=
			source_bit(facts_shipped("blob")) | source_bit(facts_shipped("auth"));
	subjects->await_program |= cells;
	/* The restore of a mesh starts the engines, fills them, and starts the programs. */
	if (!facts) {
		cells = subjects->await_program;
		subjects->await_program = 0;
	}
	subjects->started |= cells;
	if (cells)
		cell_event_set(&subjects->must_sweep);
}

int sweeps_start(struct cell_call *root, struct subjects *subjects)
{
	keys_on_news(subjects->keys, on_news, subjects);
	cell_on_instance(root, on_instance, subjects);
	/* The watch begins with the instances that run already. */
	return core_watch(root, &(struct core_watch_request){ .cell = "" })
		       ?: cell_spawn_task(root, sweeps_run, subjects);
}
