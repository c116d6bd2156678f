#include "forget.h"

#include "journal.h"
#include "mesh.h"
#include "name.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/trail.h>
#include <cell/time.h>

#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS   30000
#define STEP_MS        30000
/* So many jobs share one walk through the tables. */
#define BATCH_MAX 256

struct batch {
	struct job *jobs[BATCH_MAX];
	size_t n;
	const char *user; /* who has asked; NULL in a later attempt */
};

static int job_log(struct cell_call *call, const struct job *job, const char *user,
		   enum trail_outcome outcome)
{
	const struct trail_entry entry = { .action = "security.forget",
					   .subject = job->subject,
					   .user = user,
					   .outcome = outcome,
					   .run = (uint64_t)job->entry.asked_us };
	int err = trail_log(cell_within_ms(call, STEP_MS), &entry);

	return err ? cell_wrap(cell_error_slot(call), err, "writing the audit entry") : 0;
}

/* This is not repeated, since a new person may have got the id and a key meanwhile. */
static int key_destroy(struct cell_call *call, struct subjects *subjects, struct job *job)
{
	int64_t reused_us = 0;
	int err = 0;

	if (job->entry.forgotten_us)
		return 0;
	/* An attempt may have done it without a note in the journal, or in its backup. */
	if (job->setback.code)
		err = keys_reused_since(cell_within_ms(call, STEP_MS), subjects->keys,
					job->subject, &reused_us);
	if (err)
		return err;
	if (reused_us >= job->entry.asked_us) {
		job->entry.forgotten_us = reused_us;
		return journal_save(call, subjects);
	}
	/* A name can get an unsealed account again, which a restore must know as forgotten.
	 */
	if (subject_is_of(job->subject, account_kind()))
		err = keys_renew(cell_within_ms(call, STEP_MS), subjects->keys, job->subject);
	if (!err)
		err = keys_destroy(cell_within_ms(call, STEP_MS), subjects->keys,
				   job->subject);
	if (err)
		return err;
	job->entry.forgotten_us = cell_time_now();
	return journal_save(call, subjects);
}

static int batch_attempt(struct cell_call *call, struct subjects *subjects,
			 const struct batch *batch, struct security_report *report)
{
	struct security_journal forgotten = { 0 };
	int err = 0;

	for (size_t i = 0; !err && i < batch->n; i++)
		err = key_destroy(call, subjects, batch->jobs[i])
			      ?: cell_append(call, forgotten.n_entries, forgotten.entries,
					     batch->jobs[i]->entry);
	if (err)
		return err;
	err = mesh_clear(call, subjects, &forgotten, report);
	if (!err && report->n_unfinished)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", report->unfinished[0]);
	for (size_t i = 0; !err && i < batch->n; i++)
		err = job_log(call, batch->jobs[i], batch->user, TRAIL_OUTCOME_OK);
	return err;
}

/* End the jobs of BATCH, or give them back with the reason. */
static int batch_run(struct cell_call *call, struct subjects *subjects,
		     const struct batch *batch, struct security_report *report)
{
	const int err = batch_attempt(call, subjects, batch, report);

	for (size_t i = 0; i < batch->n; i++) {
		struct job *job = batch->jobs[i];

		if (!err) {
			job_free(job);
			continue;
		}
		(void)cell_fail(&job->setback, err, "%s", cell_error(call)->text);
		job->is_taken = false;
		/* The other jobs get their turn. */
		list_unlink(&job->node);
		list_append(&subjects->jobs, &job->node);
	}
	/* If this fails, the next start only clears once more. */
	if (!err)
		(void)journal_save(call, subjects);
	return err;
}

/* Make a job for each of the N subjects in NAMES. The journal gets all of them, or none. */
static int batch_begin(struct cell_call *call, struct subjects *subjects,
		       const char *const *names, size_t n, struct batch *batch)
{
	int err = 0;

	for (size_t i = 0; !err && i < n; i++) {
		const struct security_entry entry = { .subject = names[i],
						      .asked_us = cell_time_now() };
		struct job *job = job_new(call, subjects, &entry);

		if (!job) {
			err = cell_error(call)->code;
			break;
		}
		job->is_taken = true;
		batch->jobs[batch->n++] = job;
		err = job_log(call, job, batch->user, TRAIL_OUTCOME_STARTED);
	}
	if (!err)
		err = journal_save(call, subjects);
	if (!err)
		return 0;
	for (size_t i = 0; i < batch->n; i++)
		job_free(batch->jobs[i]);
	/* Another job may have saved them meanwhile. */
	(void)journal_save(call, subjects);
	return err;
}

int forget_run(struct cell_call *call, struct subjects *subjects, const char *const *names,
	       size_t n, const char *user, struct security_report *report)
{
	const struct security_place key = { .place = "key", .outcome = "destroyed" };
	struct batch batch = { .user = user };
	const struct job *last;
	int err = report_add(call, report, key)
			  ?: batch_begin(call, subjects, names, n, &batch);

	if (err)
		return err;
	err = batch_run(call, subjects, &batch, report);
	if (!err)
		return 0;
	cell_event_set(&subjects->has_jobs);
	last = batch.jobs[n - 1];
	if (!last->entry.forgotten_us)
		return cell_wrap(cell_error_slot(call), err,
				 "the key is not destroyed yet, but the node keeps trying");
	if (report->n_unfinished)
		return 0;
	return report_fail(call, report, subjects->node, last->setback.text);
}

static void batch_take(struct subjects *subjects, struct batch *batch)
{
	struct job *job;

	list_walk(job, &subjects->jobs, struct job, node) {
		if (!job->is_taken && batch->n < BATCH_MAX) {
			job->is_taken = true;
			batch->jobs[batch->n++] = job;
		}
	}
}

void forgets_resume(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct subjects *subjects = userdata;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		struct security_report report = { 0 };
		struct batch batch = { .n = 0 };

		batch_take(subjects, &batch);
		if (!batch.n) {
			(void)cell_event_wait(call, &subjects->has_jobs);
		} else if (batch_run(call, subjects, &batch, &report) == 0) {
			pause_ms = 0;
		} else {
			pause_ms = backoff_next(pause_ms, RETRY_FIRST_MS, RETRY_MAX_MS);
			(void)cell_sleep_ms(call, pause_ms);
		}
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}
