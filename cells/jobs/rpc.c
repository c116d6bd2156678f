/* The methods of proto/jobs.proto, proto/deliver.proto and proto/ops_release.proto. */
#include "jobs.h"

#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/guess.h>
#include <cell/internal/text.h>

#define LIMIT_DEFAULT 100
#define LIMIT_MAX     10000
#define CHANGE_BATCH  256

/* ---- who asks, and about what ---- */

static bool is_local_cell(struct cell_call *call, const struct jobs *all)
{
	const struct cell_peer *peer = cell_call_peer(call);

	/* An outside program chooses its own name. */
	return !peer->is_outside && strcmp(peer->node, all->node) == 0;
}

static bool is_cell(struct cell_call *call, const struct jobs *all, const char *name)
{
	return is_local_cell(call, all) && strcmp(cell_call_peer(call)->cell, name) == 0;
}

static bool may_use(struct cell_call *call, const struct jobs *all, const struct job *job)
{
	return job->book->is_open &&
	       (cell_call_peer(call)->is_owner || is_cell(call, all, job->program));
}

/* A job that has changed its kind has left runs in another book. WANTS_LEFT prefers those. */
static int job_find(struct cell_call *call, struct jobs *all, const char *name,
		    bool wants_left, struct job **ret_job)
{
	struct guess guess = { .word = name };
	struct job *job, *found = NULL;
	const char *whole = NULL; /* NAME lacks its program */
	struct book *book;

	list_walk(book, &all->books, struct book, node)
		list_walk(job, &book->jobs, struct job, node) {
			if (!may_use(call, all, job))
				continue;
			guess_try(&guess, job->name);
			if (*job->method && strcmp(strchr(job->name, '/') + 1, name) == 0)
				whole = job->name;
			if (strcmp(job->name, name) == 0 &&
			    (!found || (job->policy.kind == KIND_GONE
						? wants_left && job->n_stuck
						: !(wants_left && found->n_stuck))))
				found = job;
		}
	if (!found && (whole || guess.best))
		return cell_refuse(call, CELL_NOT_FOUND,
				   "there is no job '%.100s'; did you mean '%s'?", name,
				   whole ?: guess.best);
	if (!found)
		return cell_refuse(
			call, CELL_NOT_FOUND,
			"there is no job '%.100s'; `cell jobs list` shows those of the "
			"programs that have started",
			name);
	*ret_job = found;
	return book_tables(found->book, call);
}

static int job_find_live(struct cell_call *call, struct jobs *all, const char *name,
			 struct job **ret_job)
{
	int err = job_find(call, all, name, false, ret_job);

	if (!err && (*ret_job)->policy.kind == KIND_GONE)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s is no job any more",
				   name);
	return err;
}

/* ---- reading ---- */

static int info_fill(struct cell_call *call, struct job *job, struct jobs_job_info *info)
{
	static const char *const kinds[] = { "gone", "task", "workflow", "every", "cron" };
	uint64_t *const counts[] = {
		NULL,        &info->waiting, &info->running,  &info->paused,
		&info->done, &info->failed,  &info->cancelled
	};
	struct run *first = NULL, *alarm = NULL;
	struct cell_error trouble;
	size_t n = 0;
	int err = book_tables(job->book, call);

	*info = (struct jobs_job_info){
		.job = job->name,
		.kind = kinds[job->policy.kind],
		.schedule = cell_arena_strdup(cell_arena(call), job->policy.schedule),
		.attempts = job->n_attempts,
		.failures = job->n_failures,
	};
	for (uint32_t state = JOBS_STATE_WAITING; !err && state <= JOBS_STATE_CANCELLED;
	     state++)
		err = runs_count(call, job, state, counts[state]);
	if (!err && info->waiting)
		err = runs_read(call, job, JOBS_STATE_WAITING, 1, READ_HEADS, &first, &n);
	if (!err && policy_is_schedule(&job->policy))
		err = runs_read(call, job, RUN_ALARM, 1, READ_HEADS, &alarm, &n);
	if (first && first->due < cell_time_now())
		info->late_us = (uint64_t)(cell_time_now() - first->due);
	info->next_us = alarm ? alarm->due : 0;
	info->trouble = cell_arena_strdup(cell_arena(call),
					  err ? cell_error(call)->text
					      : job_trouble(job, &trouble) ?: "");
	return err;
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct jobs_job_info *)a)->job,
		      ((const struct jobs_job_info *)b)->job);
}

/* A database that is away spoils only the rows of its own jobs. */
static int list(struct cell_call *call, void *self, const struct jobs_query *in,
		struct jobs_job_list *out)
{
	struct jobs_job_info info;
	struct jobs *all = self;
	struct book *book;
	struct job *job;
	int err = 0;

	list_walk(book, &all->books, struct book, node)
		list_walk(job, &book->jobs, struct job, node) {
			if (err ||
			    !(may_use(call, all, job) ||
			      (book->is_open && is_cell(call, all, "telemetry"))) ||
			    (*in->job && strcmp(in->job, job->program) != 0 &&
			     strcmp(in->job, job->name) != 0))
				continue;
			if (info_fill(call, job, &info) < 0 ||
			    job->policy.kind != KIND_GONE || info.waiting || info.running ||
			    info.paused || info.done || info.failed || info.cancelled)
				err = cell_append(call, out->n_jobs, out->jobs, info);
		}
	if (!err && out->n_jobs)
		qsort((void *)(uintptr_t)out->jobs, out->n_jobs, sizeof *out->jobs, by_name);
	return err;
}

static const char *status_name(uint32_t status)
{
	return status ? cell_status_name(cell_status_from_wire(status)) : "";
}

static struct jobs_run run_describe(const struct run *run)
{
	const bool waits = run->state == JOBS_STATE_WAITING;

	return (struct jobs_run){
		.id = run->id,
		.state = run->state,
		.created_us = run->created,
		.due_us = waits && run->due != RUN_NEVER ? run->due : 0,
		.ended_us = run_has_ended(run) ? run->due : 0,
		.attempts = run->attempts,
		.waits_for = waits ? run->waits_for : "",
		.status = status_name(run->status),
		.error = run->error,
		.node = run->node,
	};
}

static int list_runs(struct cell_call *call, void *self, const struct jobs_query *in,
		     struct jobs_run_list *out)
{
	/* What needs a person comes first, and the long list of sleepers after what runs. */
	static const enum jobs_state order[] = { JOBS_STATE_PAUSED,  JOBS_STATE_FAILED,
						 JOBS_STATE_RUNNING, JOBS_STATE_WAITING,
						 JOBS_STATE_DONE,    JOBS_STATE_CANCELLED };
	const size_t limit = in->limit > LIMIT_MAX ? LIMIT_MAX : in->limit ?: LIMIT_DEFAULT;
	struct job *job = NULL;
	int err = job_find(call, self, in->job, false, &job);

	for (size_t i = 0; !err && !out->more && i < sizeof order / sizeof *order; i++) {
		struct run *runs = NULL;
		size_t n = 0;

		if (!in->state || in->state == order[i])
			err = runs_read(call, job, order[i], limit - out->n_runs + 1,
					order[i] >= JOBS_STATE_PAUSED ? READ_BACKWARDS
								      : READ_HEADS,
					&runs, &n);
		out->more = out->n_runs + n > limit;
		for (size_t k = 0; !err && k < n - out->more; k++)
			err = cell_append(call, out->n_runs, out->runs,
					  run_describe(&runs[k]));
	}
	return err;
}

static int details_fill(struct cell_call *call, const struct run *run,
			struct jobs_details *out)
{
	const struct jobs_run described = run_describe(run);

	*out = (struct jobs_details){
		.run = arena_copy(cell_arena(call), &described, sizeof described),
		.n_input = run->n_input,
		.input = run->input,
		.n_output = run->n_output,
		.output = run->output,
		.status = run->status,
	};
	return out->run ? 0 : no_memory(cell_error_slot(call), "a run");
}

/* The reply is encoded before the program can register again. */
static void types_fill(const struct jobs *all, const struct job *job,
		       struct jobs_details *out)
{
	const struct program *program = store_find(all, job->program);
	const struct declared_job *it =
		program ? declared_find(&program->declared, job->method) : NULL;

	if (!it)
		return;
	out->input_type = it->input_type;
	out->output_type = it->output_type;
	out->schema = program->stored.schema->file_descriptor_set;
	out->n_schema = program->stored.schema->n_file_descriptor_set;
}

static int by_time(const void *a, const void *b)
{
	const struct step *x = a, *y = b;

	return (x->at > y->at) - (x->at < y->at);
}

static int steps_fill(struct cell_call *call, const struct job *job, const char *key,
		      struct jobs_details *out)
{
	static const char *const kinds[] = { "?",      "step",    "sleep", "await",
					     "signal", "failure", "undo" };
	struct step *steps = NULL;
	size_t n = 0;
	int err = cell_jobs_steps_load(call, &job->book->tables, key, &steps, &n);

	if (n)
		qsort(steps, n, sizeof *steps, by_time);
	for (const struct step *it = steps; !err && n--; it++)
		err = cell_append(call, out->n_steps, out->steps,
				  (struct jobs_step){
					  kinds[it->kind <= STEP_UNDO ? it->kind : 0],
					  it->name, it->count, it->at,
					  status_name(it->status), it->text });
	return err;
}

static int show(struct cell_call *call, void *self, const struct jobs_query *in,
		struct jobs_details *out)
{
	struct job *job = NULL;
	struct run run;
	int err = job_find(call, self, in->job, false, &job);

	if (!err && *in->id)
		err = cell_jobs_run_get(call, &job->book->tables, job->stored, in->id, &run)
			      ?: details_fill(call, &run, out) ?: steps_fill(call, job, run.key, out);
	if (!err)
		types_fill(self, job, out);
	return err;
}

static int wait_ended(struct cell_call *call, void *self, const struct jobs_query *in,
		      struct jobs_details *out)
{
	struct waiter waiter = { .id = in->id };
	struct job *job = NULL;
	struct run run;
	int err = job_find(call, self, in->job, false, &job);

	if (err)
		return err;
	list_append(&job->waiters, &waiter.node);
	while (!(err = cell_jobs_run_get(call, &job->book->tables, job->stored, in->id,
					 &run)) &&
	       !run_has_ended(&run) && run.state != in->state) {
		cell_idle_begin(call);
		err = cell_event_wait(call, &waiter.event);
		cell_idle_end(call);
		if (err)
			break;
	}
	list_unlink(&waiter.node);
	if (err == CELL_CANCELLED)
		return cell_refuse(call, CELL_UNAVAILABLE, "the cell jobs stops");
	return err ?: details_fill(call, &run, out);
}

/* ---- changing ---- */

/* Only the program can make the id from a request. A random one would pass `unique` by. */
static int id_may_lack(struct cell_call *call, const struct jobs *all, const struct job *job)
{
	const struct program *program = store_find(all, job->program);
	const struct declared_job *it =
		program ? declared_find(&program->declared, job->method) : NULL;

	if (it && *it->unique)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"%s has unique = \"%s\"; give the run such an id with --id",
			job->name, it->unique);
	return 0;
}

static int start(struct cell_call *call, void *self, const struct jobs_order *in,
		 struct jobs_run *out)
{
	struct run run = { .id = *in->id ? in->id : NULL,
			   .n_input = in->n_input,
			   .input = in->input };
	struct job *job = NULL;
	int err = in->delay_us > RUN_DELAY_MAX_US ? cell_refuse(call, CELL_INVALID_ARGUMENT,
								"a delay has up to 100 years")
						  : job_find_live(call, self, in->job, &job);

	if (!err && !run.id)
		err = id_may_lack(call, self, job);
	if (err)
		return err;
	run.job = job->stored;
	run.due = cell_time_now() + (int64_t)in->delay_us;
	err = cell_jobs_run_add(call, &job->book->tables, &run,
				job->policy.kind == KIND_TASK);
	if (!err)
		*out = run_describe(&run);
	return err;
}

struct changing {
	struct job *job;
	const struct jobs_query *query;
	int (*change)(struct cell_call *, const struct changing *, const char *id);
	uint64_t n;
};

/* Change each run in STATE once. The ids come first, as a change may keep the state. */
static int change_all(struct cell_call *call, struct changing *changing, uint32_t state)
{
	struct run *runs = NULL;
	size_t n = 0;
	int err = runs_read(call, changing->job, state, 0, READ_HEADS, &runs, &n);
	const struct cell_arena_mark mark = cell_mark(call);

	for (size_t i = 0; !err && i < n; i += CHANGE_BATCH) {
		struct cell_atomic atomic = cell_atomic_begin(call);
		uint64_t n_changed;

		do {
			n_changed = 0;
			err = 0;
			for (size_t k = i; !err && k < n && k < i + CHANGE_BATCH; k++) {
				err = changing->change(call, changing, runs[k].id);
				n_changed += !err;
				/* It has gone on meanwhile. */
				if (err == CELL_FAILED_PRECONDITION || err == CELL_NOT_FOUND)
					err = 0;
			}
		} while (cell_atomic_again(&atomic, &err));
		changing->n += n_changed;
		cell_rewind(call, mark);
	}
	return err;
}

/* Without an id or a state, it changes the runs in the states from FIRST to LAST. */
static int change(struct cell_call *call, struct changing *changing, uint32_t first,
		  uint32_t last, struct jobs_changed *out)
{
	const struct jobs_query *in = changing->query;
	int err = *in->id ? changing->change(call, changing, in->id) : 0;

	if (in->state)
		first = last = in->state;
	for (uint32_t state = first; !err && !*in->id && state <= last; state++)
		err = change_all(call, changing, state);
	out->runs = *in->id ? 1 : changing->n;
	return err;
}

static int retry_one(struct cell_call *call, const struct changing *changing, const char *id)
{
	return runs_retry(call, changing->job, id);
}

static int retry(struct cell_call *call, void *self, const struct jobs_query *in,
		 struct jobs_changed *out)
{
	struct changing changing = { .query = in, .change = retry_one };
	int err = job_find_live(call, self, in->job, &changing.job);
	const uint32_t state = !err && changing.job->policy.kind == KIND_WORKFLOW
				       ? JOBS_STATE_PAUSED
				       : JOBS_STATE_FAILED;

	return err ?: change(call, &changing, state, state, out);
}

static int cancel_one(struct cell_call *call, const struct changing *changing, const char *id)
{
	const struct job *job = changing->job;

	return cell_jobs_run_cancel(call, &job->book->tables, job->stored, id,
				    job->policy.kind == KIND_WORKFLOW &&
					    !changing->query->force);
}

static int cancel(struct cell_call *call, void *self, const struct jobs_query *in,
		  struct jobs_changed *out)
{
	struct changing changing = { .query = in, .change = cancel_one };

	return job_find(call, self, in->job, !*in->id, &changing.job)
		       ?: change(call, &changing, JOBS_STATE_WAITING, JOBS_STATE_PAUSED, out);
}

static int signal_send(struct cell_call *call, void *self, const struct jobs_sending *in)
{
	struct job *job = NULL;
	int err = job_find_live(call, self, in->job, &job);

	if (!err && job->policy.kind != KIND_WORKFLOW)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s is no workflow, so it takes no signal", job->name);
	return err
		       ?: cell_jobs_run_signal(call, &job->book->tables, job->stored, in->id,
					       in->name, in->text);
}

/* ---- programs ---- */

static int place(struct cell_call *call, void *self, const struct jobs_placing *in)
{
	/* A program that only links the service, such as a test, is never called. */
	if (!is_local_cell(call, self))
		return 0;
	if (!is_cell(call, self, in->store))
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"the cell %s has its tables in the store '%.63s'; jobs need a "
			"store with the cell's own name",
			cell_call_peer(call)->cell, in->store);
	if (strcmp(in->database, "celldb") != 0 && strcmp(in->database, "postgres") != 0)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "'%.63s' is no database",
				   in->database);
	return store_place(self, call, in->store, in->database);
}

static int forget(struct cell_call *call, void *self, const struct jobs_query *in)
{
	return cell_call_peer(call)->is_owner
		       ? store_forget(self, call, in->job)
		       : cell_refuse(call, CELL_PERMISSION_DENIED,
				     "only the node's owner may do that");
}

static int program_register(struct cell_call *call, void *self,
			    const struct ops_schema_report *in)
{
	return is_local_cell(call, self)
		       ? store_register(self, call, cell_call_peer(call)->cell, in)
		       : cell_refuse(
				 call, CELL_PERMISSION_DENIED,
				 "only a cell of this node registers jobs, and only its own");
}

static int program_match(struct cell_call *call, void *self, const struct ops_release *in)
{
	struct jobs *all = self;

	return release_check(call, all->node, in) ?: store_match(all, call, in);
}

const struct jobs_handlers jobs_rpc = {
	.list = list,
	.list_runs = list_runs,
	.show = show,
	.wait = wait_ended,
	.start = start,
	.retry = retry,
	.cancel = cancel,
	.signal = signal_send,
	.place = place,
	.forget = forget,
};

const struct deliver_deliverer_handlers jobs_deliverer = { .register_ = program_register };
const struct ops_releases_handlers jobs_releases = { .match = program_match };
