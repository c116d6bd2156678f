/*
 * In a transaction, the entry of a success goes into the outbox, and so commits with the
 * rows. A failure takes that back, so its entry goes to the cell once the transaction has
 * ended. Outside a transaction, one entry goes to the cell before the function, and one after
 * it.
 */
#include "run.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/outbox.h>
#include <cell/trail.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/random.h>

#define REPORT_MS 10000

/* Its place in the service Trail. */
enum { METHOD_APPEND = 0 };

/* Of a call: the runs that wait for the end of its transaction, the oldest first. */
struct runs {
	struct cell_audit_run *first, *last;
};

static struct cell_ref auditor = CELL_REF("audit");

static void run_free(struct cell_audit_run *run)
{
	free(run->arguments);
	free(run);
}

/* ---- writing ---- */

/* With a new stamp, in the memory of its call. */
static int run_encode(const struct cell_audit_run *run, struct cell_bytes *ret_entry)
{
	struct cell_bytes stamp;
	uint8_t *bytes, *end;
	const int err = cell_trail_stamp(run->call, &stamp);

	if (err)
		return err;
	bytes = cell_arena_alloc(cell_arena(run->call),
				 stamp.len + run->len + trail_entry_type.bound(&run->entry));
	if (!bytes)
		return cell_fail(cell_error_slot(run->call), -ENOMEM, "no memory");
	end = mempcpy(bytes, stamp.at, stamp.len);
	if (run->len)
		end = mempcpy(end, run->arguments, run->len);
	end = trail_entry_type.encode(&run->entry, end);
	*ret_entry = (struct cell_bytes){ .at = bytes, .len = (size_t)(end - bytes) };
	return 0;
}

static int run_record(const struct cell_audit_run *run, struct cell_call *call)
{
	struct cell_bytes entry;
	const struct trail_batch batch = { .n_entries = 1, .entries = &entry };

	return run_encode(run, &entry)
		       ?: trail_record(cell_to(call, auditor.cell, 0), &batch);
}

static int run_defer(const struct cell_audit_run *run)
{
	struct cell_bytes entry;
	const struct trail_batch batch = { .n_entries = 1, .entries = &entry };

	return run_encode(run, &entry)
		       ?: cell_after_commit_joined(run->call, &auditor,
						   &trail_methods[METHOD_APPEND], &batch);
}

static int unwritten(const struct cell_audit_run *run, int err)
{
	return cell_wrap(cell_error_slot(run->call), err, "cannot write the audit entry");
}

/* It returns 0, so that the audited call keeps its own error. */
static int report_apart(struct cell_call *call, void *userdata)
{
	const struct cell_audit_run *run = userdata;
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	if (run_record(run, cell_within_ms(call, REPORT_MS)) < 0)
		cell_log(CELL_LOG_ERR, "trail", "entry_not_written",
			 "action=%s status=%s reason=\"%s\"", run->entry.action,
			 run->entry.status ?: "OK",
			 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	return 0;
}

void cell_audit_report(struct cell_audit_run *run)
{
	(void)cell_call_apart(run->call, report_apart, run);
}

static void outcome_set(struct cell_audit_run *run, int result)
{
	run->result = result;
	run->entry.outcome = result < 0 ? TRAIL_OUTCOME_FAILED : TRAIL_OUTCOME_OK;
	run->entry.status = result < 0 ? cell_status_name(result) : NULL;
}

/* ---- transactions ---- */

static void runs_clear(void *state)
{
	struct runs *runs = state;

	for (struct cell_audit_run *run; (run = runs->first); run_free(run))
		runs->first = run->next;
	runs->last = NULL;
}

/* Any result but 0 takes a transaction back, also a positive one. */
static void run_take_back(struct cell_audit_run *run, int err)
{
	if (err && run->result >= 0)
		outcome_set(run, err < 0 ? err : CELL_ABORTED);
}

static void on_level_end(void *state, unsigned depth, int err)
{
	const struct runs *runs = state;

	for (struct cell_audit_run *run = runs->first; run; run = run->next) {
		if (run->depth < depth)
			continue;
		run_take_back(run, err);
		if (depth > 1)
			run->depth = depth - 1;
		else
			run->is_repeated = true;
	}
}

static bool may_have_committed(int err)
{
	return err == CELL_UNAVAILABLE || err == CELL_DEADLINE_EXCEEDED ||
	       err == CELL_CANCELLED;
}

static int on_txn_end(struct cell_call *call, void *state, int err)
{
	struct runs *runs = state;

	for (struct cell_audit_run *run = runs->first; run; run = run->next) {
		const bool was_in_commit = run->result >= 0;

		if (!err && (was_in_commit || run->is_repeated))
			continue;
		run_take_back(run, err);
		if (was_in_commit && may_have_committed(err))
			run->entry.outcome = TRAIL_OUTCOME_UNKNOWN;
		run->call = call;
		cell_audit_report(run);
	}
	runs_clear(runs);
	return err;
}

static const struct cell_slot runs_slot = { .size = sizeof(struct runs),
					    .on_end = runs_clear,
					    .on_level_end = on_level_end,
					    .on_txn_end = on_txn_end };

static void runs_add(struct runs *runs, struct cell_audit_run *run)
{
	/* Only the last attempt of a transaction counts. */
	if (runs->first && runs->first->is_repeated)
		runs_clear(runs);
	if (runs->last)
		runs->last->next = run;
	else
		runs->first = run;
	runs->last = run;
}

bool cell_audit_has_run(const struct cell_call *call)
{
	return cell_slot_find(call, &runs_slot) != NULL;
}

/* ---- the wrapper ---- */

static const struct cell_slot last_id_slot = { .size = sizeof(uint64_t), .is_shared = true };

struct cell_audit_run *cell_audit_new(struct cell_call *call, const char *action,
				      uint32_t retention_s)
{
	uint64_t *last_id = cell_slot_get(call, &last_id_slot);
	struct cell_audit_run *run;

	if (!last_id || !cell_slot_get(call, &runs_slot))
		return NULL;
	run = calloc(1, sizeof *run);
	if (!run)
		return NULL;
	if (!*last_id && getrandom(last_id, sizeof *last_id, 0) < 0)
		run->err = -errno;
	run->call = cell_to_default(call);
	run->depth = cell_txn_depth(call);
	run->entry = (struct trail_entry){ .action = action,
					   .subject = run->subject,
					   .outcome = TRAIL_OUTCOME_STARTED,
					   .run = ++*last_id,
					   .retention_s = retention_s };
	return run;
}

int cell_audit_begin(struct cell_audit_run *run)
{
	int err = run->err;

	if (!err && !run->depth)
		err = run_record(run, run->call);
	if (!err)
		return 0;
	(void)unwritten(run, err);
	run_free(run);
	return err;
}

int cell_audit_end(struct cell_audit_run *run, int result)
{
	outcome_set(run, result);
	run->depth = cell_txn_depth(run->call);
	if (!run->depth) {
		cell_audit_report(run);
		run_free(run);
		return result;
	}
	if (result >= 0) {
		const int err = run_defer(run);

		if (err)
			outcome_set(run, unwritten(run, err));
	}
	runs_add(cell_slot_find(run->call, &runs_slot), run);
	return run->result;
}
