/*
 * A task that has moved to another cell. Each cell adds runs to its own tables, in its own
 * transactions. Once only one of them has the task, the other's unfinished runs go to that
 * one. So an undo is the same move, the other way.
 */
#include "jobs.h"
#include "request.h"

#include <cell/extend.h>
#include <cell/internal/personal_message.h>
#include <cell/internal/text.h>
#include <stdio.h>

/* In one commit. */
#define MOVE_RUNS      128
#define MOVE_BYTES_MAX (4 << 20)

/* A job, as one of its cells declares it. */
struct holder {
	const struct program *program;  /* NULL: this node does not know that cell */
	const struct declared_job *job; /* NULL: it lacks the job */
};

/* NAME is such as "blog/mail". The result lasts until the next wait. */
static struct holder holder_find(const struct jobs *all, const char *name)
{
	const size_t len = strcspn(name, "/");
	char cell[CELL_NAME_SIZE];
	struct holder holder = { 0 };

	(void)snprintf(cell, sizeof cell, "%.*s", (int)len, name);
	holder.program = program_find(all, program_present_name(all, cell));
	if (!holder.program || !name[len])
		return holder;
	name = name_first(renames_in(&holder.program->stored), NAME_OF_JOB, name + len + 1);
	holder.job = declared_named(&holder.program->declared, name);
	return holder;
}

static bool move_has_job(const struct jobs_renamed *move, const struct job *job)
{
	for (size_t i = 0; i < move->n_names; i++)
		if (job_has_name(job, move->names[i]))
			return true;
	return false;
}

static struct holder heir_in(const struct jobs_renamed *move, const struct job *job)
{
	const struct jobs *all = job->queue->all;

	for (size_t i = 0; i < move->n_names; i++) {
		const struct holder it = holder_find(all, move->names[i]);

		if (it.job && it.job->policy.kind == KIND_TASK &&
		    it.job->has_own_tables == (*job->queue->program != '\0') &&
		    !programs_are_same(all, it.program->name, job->program))
			return it;
	}
	return (struct holder){ 0 };
}

/* After a failed rollout, only the release of one of the cells may tell of the move. */
static struct holder heir_find(const struct job *job)
{
	const struct program *program;

	if (job->policy.kind != KIND_GONE)
		return (struct holder){ 0 };
	list_walk(program, &job->queue->all->programs, struct program, node)
		for (size_t i = 0; i < program->stored.n_moved; i++)
			if (move_has_job(&program->stored.moved[i], job))
				return heir_in(&program->stored.moved[i], job);
	return (struct holder){ 0 };
}

const struct declared_job *job_heir(const struct job *job)
{
	return heir_find(job).job;
}

/* ---- before a deploy ---- */

static int waiting_check(struct cell_call *call, struct job *job)
{
	uint64_t n_retries = 0, n_sealed = 0;
	struct cell_cursor cursor;
	int err = queue_tables(job->queue, call);

	if (err)
		return err;
	cursor = runs_scan(call, job, JOBS_STATE_WAITING, 0, READ_BODIES);
	for (const struct run *run; (run = cell_cursor_next(&cursor));) {
		n_retries += run->attempts > 0;
		n_sealed += cell_personal_message_is_sealed(run_input(run));
	}
	err = cell_cursor_end(&cursor);
	if (err || (!n_retries && !n_sealed))
		return err;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "%s cannot move yet, as %" PRIu64 " of its runs %s; let them end "
			   "or cancel them, see `cell jobs list %s`",
			   job->name, n_retries ?: n_sealed,
			   n_retries ? "wait for a retry" : "have sealed members", job->name);
}

static int source_check(struct cell_call *call, struct jobs *all, struct holder from,
			const struct declared_job *to)
{
	const struct jobs_request was = request_of(from.job), is = request_of(to);
	const char *cell = from.program->name;
	char stored[JOB_NAME_SIZE];
	struct queue *queue;
	struct job *job;
	int err;

	if (from.job->policy.kind != KIND_TASK || to->policy.kind != KIND_TASK ||
	    from.job->has_own_tables != to->has_own_tables)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s/%s can move only as a task, and not between C and "
				   "another language; give the new job another name",
				   cell, from.job->name);
	if (!request_has_same_fields(&was, &is))
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s/%s takes a request with other fields in its new cell; "
				   "keep their names, types and numbers, in C with "
				   "[[cell::field(N)]]",
				   cell, from.job->name);
	if (to->has_own_tables)
		queue = queue_get(all, call, cell, program_database(from.program));
	else
		queue = queue_get(all, call, "", "");
	if (!queue)
		return cell_error(call)->code;
	job = job_get(queue, program_stored_name(from.program, from.job, stored));
	if (!job)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "no room for %s", stored);
	err = waiting_check(call, job);
	/* This node has no such table. */
	return err == CELL_NOT_FOUND ? 0 : err;
}

static int move_check(struct cell_call *call, struct jobs *all, const char *cell,
		      const struct jobs_renamed *move, const struct declared_job *to)
{
	int err = 0;

	for (size_t i = 0; !err && i < move->n_names; i++) {
		const struct holder from = holder_find(all, move->names[i]);

		if (from.job && !programs_are_same(all, from.program->name, cell))
			err = source_check(call, all, from, to);
	}
	return err;
}

int moves_check(struct cell_call *call, struct jobs *all, const struct program *old,
		const struct jobs_stored *next, const struct declared *now)
{
	int err = 0;

	for (size_t i = 0; !err && i < next->n_moved; i++) {
		const struct jobs_renamed *move = &next->moved[i];
		const struct declared_job *to =
			declared_named(now,
				       name_first(renames_in(next), NAME_OF_JOB, move->name));

		if (to)
			err = move_check(call, all, old->name, move, to);
	}
	return err;
}

/* ---- moving ---- */

struct moving {
	const struct job *job;
	struct tables to;
	char stored[JOB_NAME_SIZE]; /* the name in the rows there */
	bool fits;                  /* both cells have the same request */
	uint32_t state;
	size_t n; /* in the last commit */
};

static int run_transfer(struct cell_call *call, const struct moving *it,
			const struct run *run)
{
	struct run moved = *run, twin;
	int err = cell_jobs_run_get(call, &it->to, it->stored, run->id, &twin);

	if (err && err != CELL_NOT_FOUND)
		return err;
	/* As for any start, an id that waits or runs there is not added again. */
	if (!err && !run_has_ended(&twin))
		return 0;
	moved.job = it->stored;
	/* Only the old cell's inbox knows whether such an attempt has committed. */
	if (run->token && !run_has_ended(run)) {
		run_move(&moved, JOBS_STATE_FAILED, cell_time_now());
		run_set_error(&moved, CELL_ABORTED,
			      "its former cell has begun an attempt, so a retry may repeat "
			      "what that has done");
	}
	return cell_table_put(call, it->to.runs, &moved);
}

static int transfer_some(struct cell_call *call, void *userdata)
{
	struct moving *it = userdata;
	struct cell_cursor cursor =
		runs_scan(call, it->job, it->state, MOVE_RUNS, READ_BODIES);
	const struct run *run;
	size_t n_bytes = 0;
	int err = 0, end;

	it->n = 0;
	while (!err && n_bytes < MOVE_BYTES_MAX && (run = cell_cursor_next(&cursor))) {
		it->n++;
		n_bytes += run->n_input;
		if (it->fits)
			err = run_transfer(call, it, run)
				      ?: cell_table_delete(call, it->job->queue->tables.runs,
							   run);
		else
			err = cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"it takes another request there; deploy one that fits, "
				"or cancel them");
	}
	end = cell_cursor_end(&cursor);
	return err ?: end;
}

static int transfer_commit(struct cell_call *call, void *moving)
{
	return cell_atomically(call, transfer_some, moving);
}

/* Never waits. */
static int moving_init(struct cell_call *call, const struct job *job, struct holder heir,
		       struct moving *it)
{
	const struct jobs_request is = request_of(heir.job);
	struct jobs_request was;
	int err = compat_find_request(call, job, &was);

	if (err)
		return err;
	*it = (struct moving){ .job = job,
			       .to = job->queue->tables,
			       .fits = request_has_same_fields(&was, &is) };
	(void)program_stored_name(heir.program, heir.job, it->stored);
	if (!heir.job->has_own_tables)
		return 0;
	return tables_in(call, job->queue->database, heir.program->name, &it->to);
}

int moves_dispatch(struct cell_call *call, struct job *job)
{
	static const uint32_t states[] = { JOBS_STATE_WAITING, JOBS_STATE_FAILED };
	const struct holder heir = heir_find(job);
	struct moving it;
	int err;

	/* A version gets the runs once it has passed its rollout. */
	if (!heir.job || heir.program->stored.stable)
		return 0;
	err = moving_init(call, job, heir, &it);
	for (size_t i = 0; !err && i < sizeof states / sizeof *states; i++) {
		it.state = states[i];
		err = cell_call_apart(call, transfer_commit, &it);
		if (!err && it.n)
			job_wake(job, 0);
	}
	if (err)
		return cell_wrap(cell_error_slot(call), err, "its runs cannot move to %s",
				 heir.program->name);
	return 0;
}

/* ---- after a release ---- */

/* Whether a cell that runs has the task of MOVE, and the cell ENDED has had it. */
static bool has_left(const struct jobs *all, const struct jobs_renamed *move,
		     const struct program *ended)
{
	bool has_had = false, is_held = false;

	for (size_t i = 0; i < move->n_names; i++) {
		const struct holder it = holder_find(all, move->names[i]);

		has_had |= it.program == ended;
		is_held |= it.job != NULL;
	}
	return has_had && is_held;
}

static bool has_left_any(const struct jobs *all, const struct program *ended)
{
	const struct program *program;

	list_walk(program, &all->programs, struct program, node)
		for (size_t i = 0; i < program->stored.n_moved; i++)
			if (has_left(all, &program->stored.moved[i], ended))
				return true;
	return false;
}

int moves_resume(struct cell_call *call, struct jobs *all)
{
	const struct program *program;
	struct queue *queue;
	struct job *job;

	/* The last instances of a cell that has ended may still add runs. */
	list_walk(program, &all->programs, struct program, node) {
		const struct jobs_stored *stored = &program->stored;

		if (!stored->is_forgotten || !*stored->last_database ||
		    !has_left_any(all, program))
			continue;
		if (!queue_open(all, call, program->name, stored->last_database))
			return cell_error(call)->code;
	}
	list_walk(queue, &all->queues, struct queue, node)
		list_walk(job, &queue->jobs, struct job, node)
			if (job_heir(job))
				job_wake(job, 0);
	return 0;
}
