/*
 * A debt has "cut JOB" as its `run`, which no program loads. Its `name` is the run's key, and
 * its `text` the run's id. It stays until it is paid or dismissed. The time of a run that has
 * ended with one only follows from it: that keeps the run from expiring, and tells the nodes.
 *
 * The cancel of a failed run moves its debts among the run's own steps. There they only stop
 * a retry, and they expire with the run.
 */
#include "cut.h"

#include "debt.h"
#include "jobs.h"
#include "stand_in.h"

#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <stdio.h>
#include <sys/param.h>

struct debts {
	const char *owner; /* their `run` */
	struct step *items;
	size_t n;
};

/* The argument of a transaction. */
struct target {
	const struct job *job;
	const char *id, *key;
	struct run run; /* as the transaction has left it */
	bool is_over;   /* the run is gone or has ended */
	const char *text;
};

/* Read the debts of the run with KEY. If KEY is NULL, read all debts, sorted by key. */
static int debts_read(struct cell_call *call, const struct job *job, const char *key,
		      struct debts *ret_debts)
{
	const struct tables *tables = &job->queue->tables;
	const struct step bound = {
		.run = cell_arena_printf(cell_arena(call), "cut %s", job->stored),
		.kind = STEP_CUT,
		.name = key,
	};

	*ret_debts = (struct debts){ .owner = bound.run };
	if (!bound.run)
		return no_memory(cell_error_slot(call), "a step");
	/* The cell's own queue has no workflows. */
	if (!*job->queue->program)
		return 0;
	return cell_jobs_steps_find(call, tables, &bound, key ? 3 : 2, &ret_debts->items,
				    &ret_debts->n);
}

/* The present `version` of debt.h. */
static uint64_t cut_version(const struct job *job)
{
	const struct program *program = program_find(job->queue->all, job->program);
	const uint64_t digest = program ? declared_steps_digest(&program->declared) : 0;

	return digest ? digest % ((1U << DEBT_VERSION_BITS) - 1) + 1 : 0;
}

/* This is only a guess. An instance that names no steps refuses a token that relies on it. */
static bool names_steps(const struct job *job)
{
	const struct program *program = program_find(job->queue->all, job->program);

	return program && program->stored.names_steps && !job->has_older_instance &&
	       !stand_in_find(job->queue->all, job->program);
}

uint64_t cut_token(const struct job *job, uint64_t random)
{
	if (job->policy.kind != KIND_WORKFLOW)
		return random;
	if (names_steps(job))
		return debt_token_tagged(random, DEBT_TAG_NAMED);
	return debt_token(random, cut_version(job));
}

static int ledger_read(struct cell_call *call, const struct job *job, const struct run *run,
		       struct ledger *ret_ledger)
{
	struct step *steps = NULL;
	size_t n = 0;
	const int err = cell_jobs_steps_load(call, &job->queue->tables, run->key, &steps, &n);

	*ret_ledger = (struct ledger){ .history = { .steps = steps, .n_steps = n },
				       .version = cut_version(job),
				       .now = cell_time_now() };
	return err;
}

/* Store that the attempt TOKEN of RUN was cut, or that it is abandoned and MAY_ANSWER. */
static int debt_add(struct cell_call *call, const struct job *job, const struct run *run,
		    const struct ledger *ledger, uint64_t token, bool may_answer)
{
	struct debts debts;
	struct step debt;
	int err;

	if (!debt_make(ledger, token, &debt))
		return 0;
	err = debts_read(call, job, run->key, &debts);
	if (err)
		return err;
	debt.run = debts.owner;
	debt.kind = STEP_CUT;
	debt.name = run->key;
	debt.count = 1;
	debt.text = run->id;
	debt.at = ledger->now;
	debt.has_undo = may_answer && debt_has_name(&debt);
	for (size_t i = 0; i < debts.n; i++) {
		if (debt_equals(&debts.items[i], &debt))
			return 0;
		debt.count = MAX(debt.count, debts.items[i].count + 1);
	}
	return cell_table_put(call, job->queue->tables.steps, &debt);
}

/* Delete the DEBTS that RUN has paid. If it has ended with others, mark it. */
static int debts_resolve(struct cell_call *call, const struct job *job, struct run *run,
			 struct debts debts)
{
	const struct tables *tables = &job->queue->tables;
	struct ledger ledger = { 0 };
	bool owes = false;
	int err = debts.n ? ledger_read(call, job, run, &ledger) : 0;

	for (size_t i = 0; !err && i < debts.n; i++) {
		struct step *debt = &debts.items[i];
		const enum debt_state state = debt_state_of(&ledger, debt);

		if (!debt_is_finding(debt, state, run->state == JOBS_STATE_DONE)) {
			err = cell_table_delete(call, tables->steps, debt);
			continue;
		}
		owes = true;
		if (state == DEBT_UNSURE && !debt->status) {
			debt->status = cell_status_to_wire(CELL_UNKNOWN);
			err = cell_table_put(call, tables->steps, debt);
		}
	}
	if (err || !debts.n || !run_has_ended(run) || run_is_cancel_late(run))
		return err;
	if (owes == run_has_dropped_step(run))
		return 0;
	run->due = owes ? run->due + RUN_LATE_CANCEL_US : run_ended_at(run);
	return cell_table_put(call, tables->runs, run);
}

/* Whether DEBTS show that the last attempt of RUN was checked for a cut. */
static bool has_last_cut(const struct run *run, const struct ledger *ledger,
			 struct debts debts)
{
	struct step debt;

	if (debts.n &&
	    (run_has_note(run, RUN_NOTE_SUSPECT) || run_has_note(run, RUN_NOTE_IN_STEP)))
		return true;
	if (!debt_make(ledger, run->token, &debt) || debt_has_name(&debt))
		return false;
	/* An earlier adoption has stored the place, perhaps under another version. */
	for (size_t i = 0; i < debts.n; i++)
		if (!debt_has_name(&debts.items[i]) && debts.items[i].until == debt.until)
			return true;
	return false;
}

/* An attempt that an older cell has ended counts as cut, unless its run shows otherwise. */
static int adopt(struct cell_call *call, void *userdata)
{
	const struct target *target = userdata;
	const struct job *job = target->job;
	const struct step *begun;
	struct ledger ledger;
	struct debts debts;
	struct run run;
	int err = job_run_get(call, job, target->id, &run);

	if (err == CELL_NOT_FOUND)
		return 0;
	if (err || !debt_is_unchecked(&run) || debt_is_ruled_out(&run, cut_version(job)))
		return err;
	err = debts_read(call, job, run.key, &debts) ?: ledger_read(call, job, &run, &ledger);
	if (err || has_last_cut(&run, &ledger, debts))
		return err;
	/* A claim that has reached no program may have replaced the cut attempt's token. */
	begun = cell_jobs_history_unfinished(&ledger.history);
	if (begun && begun->input_hash != run.token)
		err = debt_add(call, job, &run, &ledger, begun->input_hash, false);
	if (err)
		return err;
	/*
	 * A restore or a rollback pauses runs in their waits, and those were not cut.
	 * Their error is a lasting one, unlike that of a crash.
	 */
	if (!begun && ledger_has_open_wait(&ledger) &&
	    !cell_jobs_is_transient(cell_status_from_wire(run.status)))
		return 0;
	return debt_add(call, job, &run, &ledger, run.token, false);
}

/* Nobody knows whether a running step will finish, so the run owes it for now. */
static int abandon(struct cell_call *call, void *userdata)
{
	const struct target *target = userdata;
	struct ledger ledger;
	struct run run;
	int err = job_run_get(call, target->job, target->id, &run);

	if (err)
		return err;
	if (run.state != JOBS_STATE_RUNNING)
		return adopt(call, userdata);
	err = ledger_read(call, target->job, &run, &ledger);
	if (err)
		return err;
	return debt_add(call, target->job, &run, &ledger, run.token, true);
}

int cut_abandon(struct cell_call *call, const struct job *job, const char *id)
{
	return cell_atomically(call, abandon, &(struct target){ .job = job, .id = id });
}

static int adopt_commit(struct cell_call *call, void *target)
{
	return cell_atomically(call, adopt, target);
}

int cuts_adopt(struct cell_call *call, struct job *job, const struct run *runs, size_t n)
{
	int err = 0;

	if (job->policy.kind != KIND_WORKFLOW)
		return 0;
	for (size_t i = 0; !err && i < n; i++) {
		struct target target = { .job = job, .id = runs[i].id };

		if (!debt_is_unchecked(&runs[i]))
			continue;
		err = cell_call_apart(call, adopt_commit, &target);
		job->has_debts = job->needs_count = true;
	}
	return err;
}

static int job_adopt(struct cell_call *call, struct job *job)
{
	struct cell_cursor cursor =
		runs_scan_states(call, job, JOBS_STATE_WAITING, JOBS_STATE_PAUSED);
	struct runs runs = { 0 };
	const struct run *run;
	int err = 0;

	while (!err && (run = cell_cursor_next(&cursor))) {
		struct run head = { .state = run->state,
				    .token = run->token,
				    .waits_for = "" };

		if (!debt_is_unchecked(run))
			continue;
		head.id = cell_arena_strdup(cell_arena(call), run->id);
		if (head.id)
			err = cell_append(call, runs.n, runs.items, head);
		else
			err = no_memory(cell_error_slot(call), "%zu runs", runs.n);
	}
	return cell_cursor_end(&cursor) ?: err ?: cuts_adopt(call, job, runs.items, runs.n);
}

int cuts_adopt_all(struct cell_call *call, struct jobs *all, const char *program)
{
	struct queue *queue;
	struct job *job;

	list_walk(queue, &all->queues, struct queue, node)
		list_walk(job, &queue->jobs, struct job, node) {
			int err;

			if (!queue->is_open || job->policy.kind != KIND_WORKFLOW ||
			    strcmp(job->program, program) != 0)
				continue;
			err = queue_tables(queue, call) ?: job_adopt(call, job);
			if (err && err != CELL_NOT_FOUND)
				return err;
		}
	return 0;
}

/* The attempt of RUN has answered after a forced cancel, so its step was not cut. */
static int abandoned_settle(struct cell_call *call, const struct job *job, struct run *run)
{
	const struct tables *tables = &job->queue->tables;
	struct debts debts;
	int err = debts_read(call, job, run->key, &debts);

	for (size_t i = 0; !err && i < debts.n; i++)
		if (debts.items[i].has_undo)
			err = cell_table_delete(call, tables->steps, &debts.items[i]);
	if (err || debts.n != 1 || !debts.items->has_undo || !run_has_dropped_step(run))
		return err;
	run->due = run_ended_at(run);
	return cell_table_put(call, tables->runs, run);
}

int cut_settle(struct cell_call *call, const struct job *job, struct run *run,
	       const struct outcome *outcome)
{
	const bool lacks_answer =
		outcome->has_crashed || outcome->is_lost || outcome->was_interrupted;
	const bool was_cut =
		run->state == JOBS_STATE_RUNNING && outcome->was_sent && lacks_answer;
	struct ledger ledger;
	struct debts debts;
	int err = 0;

	if (run->state == JOBS_STATE_CANCELLED && !lacks_answer)
		err = abandoned_settle(call, job, run);
	if (err || (outcome->is_first && !was_cut))
		return err;
	err = debts_read(call, job, run->key, &debts) ?: debts_resolve(call, job, run, debts);
	if (err || !was_cut)
		return err;
	err = ledger_read(call, job, run, &ledger);
	if (err)
		return err;
	ledger.version = debt_token_version(run->token);
	return debt_add(call, job, run, &ledger, run->token, false);
}

bool cut_mark_settled(const struct job *job, struct run *run)
{
	if (job->policy.kind != KIND_WORKFLOW || !debt_is_unchecked(run))
		return false;
	run->token = debt_token_tagged(run->token, DEBT_TAG_SETTLED);
	return true;
}

static const char *debt_describe(struct cell_arena *arena, const struct step *debt)
{
	if (debt_has_name(debt) && debt->until > 1)
		return cell_arena_printf(arena, "call %" PRId64 " of step '%s'", debt->until,
					 debt->shape);
	if (debt_has_name(debt))
		return cell_arena_printf(arena, "step '%s'", debt->shape);
	if (!debt->n_output)
		return "its first step";
	return cell_arena_printf(arena, "the step after '%.*s'", (int)debt->n_output,
				 (const char *)debt->output);
}

/* The end of the sentence about the DEBTS of RUN. */
static const char *fate_of(const struct run *run, const struct ledger *ledger,
			   struct debts debts)
{
	for (size_t i = 0; i < debts.n; i++) {
		const enum debt_state state = debt_state_of(ledger, &debts.items[i]);

		if (state == DEBT_UNSURE || state == DEBT_PASSED)
			return "it is not known whether it ran again";
	}
	return run_has_ended(run) ? "got no undo" : "did not finish";
}

static int debts_describe(struct cell_call *call, const struct job *job,
			  const struct run *run, struct debts debts, const char **ret_text)
{
	struct cell_arena *arena = cell_arena(call);
	const char *steps = "";
	struct ledger ledger;
	int err;

	*ret_text = "";
	if (!debts.n)
		return 0;
	err = ledger_read(call, job, run, &ledger);
	if (err)
		return err;
	for (size_t i = 0; steps && i < debts.n; i++) {
		const char *step = debt_describe(arena, &debts.items[i]);

		steps = step ? cell_arena_printf(arena, "%s%s%s", steps, i ? " and " : "",
						 step)
			     : NULL;
	}
	if (steps)
		steps = cell_arena_printf(arena, "%s %s cut, and %s", steps,
					  debts.n > 1 ? "were" : "was",
					  fate_of(run, &ledger, debts));
	if (!steps)
		return no_memory(cell_error_slot(call), "a text");
	*ret_text = steps;
	return 0;
}

/* Read the debts of RUN that have left health. */
static int kept_debts_read(struct cell_call *call, const struct job *job,
			   const struct run *run, struct debts *ret_debts)
{
	const struct step bound = { .run = run->key, .kind = STEP_CUT };

	*ret_debts = (struct debts){ .owner = run->key };
	if (!*job->queue->program)
		return 0;
	return cell_jobs_steps_find(call, &job->queue->tables, &bound, 2, &ret_debts->items,
				    &ret_debts->n);
}

int cut_describe(struct cell_call *call, const struct job *job, const struct run *run,
		 const char **ret_text)
{
	struct debts debts;
	int err = debts_read(call, job, run->key, &debts);

	if (!err && !debts.n && run_has_ended(run))
		err = kept_debts_read(call, job, run, &debts);
	return err ?: debts_describe(call, job, run, debts, ret_text);
}

static int debts_delete(struct cell_call *call, const struct job *job, const char *key)
{
	struct debts debts;
	int err = debts_read(call, job, key, &debts);

	for (size_t i = 0; !err && i < debts.n; i++)
		err = cell_table_delete(call, job->queue->tables.steps, &debts.items[i]);
	return err;
}

static int review(struct cell_call *call, void *userdata)
{
	struct target *target = userdata;
	const struct job *job = target->job;
	struct run *run = &target->run;
	struct debts debts;
	int err = job_run_get(call, job, target->id, run);

	target->text = "";
	target->is_over = true;
	if (err == CELL_NOT_FOUND || (!err && strcmp(run->key, target->key) != 0))
		return debts_delete(call, job, target->key);
	if (err)
		return err;
	target->is_over = run_has_ended(run) && !delivery_exists(job, run->token);
	if (!target->is_over)
		return 0;
	err = debts_read(call, job, run->key, &debts) ?: debts_resolve(call, job, run, debts);
	if (err)
		return err;
	return debts_read(call, job, run->key, &debts)
		       ?: debts_describe(call, job, run, debts, &target->text);
}

int cuts_review(struct cell_call *call, struct job *job)
{
	struct dropped_steps dropped = { 0 };
	bool has_debts = false;
	struct debts all;
	int err = debts_read(call, job, NULL, &all);

	if (err)
		return err;
	/* A run that ends during the review must cause another. */
	job->has_debts = all.n;
	for (size_t i = 0; i < all.n; i++) {
		struct target it = { .job = job,
				     .id = all.items[i].text,
				     .key = all.items[i].name };

		if (i && strcmp(all.items[i - 1].name, it.key) == 0)
			continue;
		err = cell_atomically(call, review, &it);
		if (err)
			return err;
		has_debts |= !it.is_over;
		if (!*it.text)
			continue;
		dropped.n++;
		if (run_ended_at(&it.run) < dropped.ended_at)
			continue;
		dropped.ended_at = run_ended_at(&it.run);
		(void)snprintf(dropped.id, sizeof dropped.id, "%s", it.id);
		(void)snprintf(dropped.text, sizeof dropped.text, "%s", it.text);
	}
	if (all.n)
		job->has_debts = has_debts;
	job->dropped = dropped;
	return 0;
}

int cut_forgive(struct cell_call *call, const struct job *job, struct run *run)
{
	run->due = run_ended_at(run);
	return debts_delete(call, job, run->key);
}

static int debts_keep(struct cell_call *call, const struct job *job, const struct run *run)
{
	struct debts debts;
	int err = debts_read(call, job, run->key, &debts);

	for (size_t i = 0; !err && i < debts.n; i++) {
		debts.items[i].run = run->key;
		err = cell_table_put(call, job->queue->tables.steps, &debts.items[i]);
	}
	return err;
}

static int kept_debts_delete(struct cell_call *call, const struct job *job,
			     const struct run *run)
{
	struct debts debts;
	int err = kept_debts_read(call, job, run, &debts);

	for (size_t i = 0; !err && i < debts.n; i++)
		err = cell_table_delete(call, job->queue->tables.steps, &debts.items[i]);
	return err;
}

static int dismiss(struct cell_call *call, void *userdata)
{
	struct target *target = userdata;
	const struct job *job = target->job;
	const struct tables tables = job_tables(job);
	struct run *run = &target->run;
	int err = cell_jobs_run_get(call, &tables, job->stored, target->id, run);

	target->is_over = false;
	if (!err && run->state == JOBS_STATE_CANCELLED)
		err = kept_debts_delete(call, job, run);
	if (err || !run_has_ended(run) || run->due < RUN_LATE_CANCEL_US)
		return err;
	/* The person may only want to cancel, and know nothing of the debts. */
	if (run->state == JOBS_STATE_FAILED)
		err = debts_keep(call, job, run);
	if (err)
		return err;
	/* The caller goes on to cancel a failed run, and to dismiss a late cancel. */
	target->is_over = run->state != JOBS_STATE_FAILED && !run_is_cancel_late(run);
	/* Until then its time stays, or it might expire in between. */
	if (!target->is_over)
		return debts_delete(call, job, run->key);
	return cut_forgive(call, job, run) ?: cell_table_put(call, tables.runs, run);
}

int cut_dismiss(struct cell_call *call, const struct job *job, const char *id)
{
	struct target target = { .job = job, .id = id };
	const int err = cell_atomically(call, dismiss, &target);

	if (err)
		return err;
	return target.is_over ? CUT_DISMISSED : 0;
}
