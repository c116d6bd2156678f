/*
 * Counts and deletes the runs of jobs and signals: proto/ops_inventory.proto. It reads the
 * tables themselves, because a program that has ended has no queue. An item may have any of
 * its names.
 */
#include "jobs.h"

#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/inventory.h>
#include <cell/internal/table/engine.h>
#include <celldb.cell.h>

/* In one commit. */
#define DELETE_RUNS     64
#define DELETE_ROWS_MAX 10000
/* In one count. A program may compute a name for each run, and a deploy needs only one. */
#define SLEEPS_MAX 256
/* From the count of a renamed cell to its end. */
#define CLOSED_US (10 * CELL_TIME_SECOND)

#define NAME_OF_SLEEP "sleep"

/* One item of a request. It has copies, since its program may change during a wait. */
struct item {
	const char *text, *kind, *program;
	const char *name, *first_program; /* as its rows have them */
	struct jobs_names names;
	const char *database; /* of the program's tables */
	struct tables own;    /* those tables */
	bool is_declared, is_schedule;
	struct job_policy policy;
};

static const char *kind_of(const char *text)
{
	if (item_name(text, NAME_OF_JOB))
		return NAME_OF_JOB;
	if (item_name(text, NAME_OF_SLEEP))
		return NAME_OF_SLEEP;
	return NAME_OF_SIGNAL;
}

/* RET_ITEM gets no `kind` if TEXT is no job, signal or sleep. */
static int item_read(struct cell_call *call, const struct jobs *all, const char *text,
		     struct item *ret_item)
{
	const char *kind = kind_of(text);
	const char *path = item_name(text, kind), *slash = path ? strchr(path, '/') : NULL;
	struct cell_arena *arena = cell_arena(call);
	struct item item = { .text = text, .kind = kind };
	const struct declared_job *job = NULL;
	const struct program *program;
	struct jobs_names names;
	int err;

	*ret_item = (struct item){ 0 };
	if (!slash)
		return 0;
	item.program = cell_arena_strndup(arena, path, (size_t)(slash - path));
	if (!item.program)
		return no_memory(cell_error_slot(call), "a name");
	program = program_find(all, item.program);
	names = renames_of(all, item.program);
	item.first_program = item.program;
	if (program)
		item.first_program = cell_arena_strdup(arena, program_first_name(program));
	item.database = cell_arena_strdup(arena, program_database(program));
	if (!item.database || !item.first_program)
		return no_memory(cell_error_slot(call), "a name");
	err = message_copy(arena, &jobs_names_type, &names, &item.names,
			   cell_error_slot(call));
	if (err)
		return err;
	item.name = name_first(item.names, kind, slash + 1);
	if (program)
		job = declared_named(&program->declared, item.name);
	item.is_declared = job;
	item.policy = job ? job->policy : policy_gone;
	item.is_schedule = job && policy_is_schedule(&job->policy);
	*ret_item = item;
	return tables_in(call, item.database, item.program, &ret_item->own);
}

int tables_are_shared(struct cell_call *call, const char *database, const char *store,
		      bool *ret_is_shared)
{
	const struct celldb_table_name name = { .store = store, .name = cell_jobs_runs.name };
	struct celldb_table_description table;
	int err;

	if (strcmp(database, ENGINE_DEFAULT) != 0) {
		*ret_is_shared =
			table_engine_has(table_engine_of_cell(database), ENGINE_SAME_ROWS);
		return 0;
	}
	err = celldb_admin_describe_table(call, &name, &table);
	if (!err)
		*ret_is_shared = table.info && strcmp(table.info->mode, "local") != 0;
	return err;
}

/* ---- jobs ---- */

/* The rows of one job in one table of runs. */
struct rows {
	struct tables tables; /* without `steps` in this cell's own store */
	const char *job;
	size_t n_deleted; /* in the last commit */
};

/* Those in the program's tables, and those in this cell's own. */
static int rows_find(struct cell_call *call, const struct item *item, struct rows *ret_own,
		     struct rows *ret_ours)
{
	*ret_own = (struct rows){ .tables = item->own, .job = item->name };
	*ret_ours =
		(struct rows){ .job = cell_arena_printf(cell_arena(call), "%s/%s",
							item->first_program, item->name) };
	if (!ret_ours->job)
		return no_memory(cell_error_slot(call), "a name");
	return cell_own_table_of(call, &cell_jobs_runs, ENGINE_DEFAULT, JOBS_CELL,
				 &ret_ours->tables.runs);
}

/* Count those in the states from FIRST to LAST. A table that is missing has none. */
static int rows_count(struct cell_call *call, const struct rows *rows, uint32_t first,
		      uint32_t last, uint64_t *ret_n)
{
	const struct run from = { .job = rows->job, .state = first };
	const struct run to = { .job = rows->job, .state = last };
	const struct cell_scan scan = { .key = RUN_BY_DUE,
					.from = &from,
					.n_from = 2,
					.to = &to,
					.n_to = 2,
					.limit = 1 };
	struct cell_cursor cursor = cell_table_scan(call, rows->tables.runs, &scan);
	int err = cell_cursor_count(&cursor, ret_n);

	if (err != CELL_NOT_FOUND)
		return err;
	*ret_n = 0;
	return 0;
}

static int amount_add(struct cell_call *call, const struct item *item,
		      const struct rows *rows, struct ops_amount *amount)
{
	uint64_t n_stored = 0, n_waiting = 0, n_alarms = 0;
	struct given_up given_up = { 0 };
	int err = rows_count(call, rows, JOBS_STATE_WAITING, JOBS_STATE_CANCELLED, &n_stored);

	if (err || !n_stored)
		return err;
	err = rows_count(call, rows, JOBS_STATE_WAITING, JOBS_STATE_PAUSED, &n_waiting)
		      ?: rows_count(call, rows, RUN_ALARM, RUN_ALARM, &n_alarms);
	amount->stored += n_stored;
	if (err || n_alarms || item->is_schedule)
		return err;
	amount->waiting += n_waiting;
	err = runs_count_given_up(call, rows->tables.runs, rows->job, &item->policy,
				  &given_up);
	amount->failed += given_up.n;
	amount->may_be_more |= given_up.may_be_more;
	return err;
}

static int job_count(struct cell_call *call, const struct item *item, struct ops_amounts *out)
{
	struct ops_amount amount = { .item = item->text };
	struct rows own, ours;
	int err = rows_find(call, item, &own, &ours) ?: amount_add(call, item, &own, &amount);

	if (!err && amount.stored)
		err = tables_are_shared(call, item->database, item->program,
					&amount.is_shared);
	if (!err)
		err = amount_add(call, item, &ours, &amount);
	if (err || !amount.stored)
		return err;
	return cell_append(call, out->n_amounts, out->amounts, amount);
}

/* List the jobs whose stored names begin with that of ROWS. That takes one seek for each. */
static int names_list(struct cell_call *call, const struct jobs *all, const struct item *item,
		      const struct rows *rows, struct ops_amounts *out)
{
	struct cell_arena *arena = cell_arena(call);
	struct run from = { .job = rows->job };
	const struct cell_scan scan = { .from = &from, .n_from = 1, .limit = 1 };

	for (;;) {
		struct cell_cursor cursor = cell_table_scan(call, rows->tables.runs, &scan);
		const struct run *run = cell_cursor_next(&cursor);
		const char *name = run ? text_after(run->job, rows->job) : NULL;
		const struct program *program = program_find(all, item->program);
		struct ops_amount amount = { 0 };
		int err;

		if (name) {
			amount.is_in_use =
				program && declared_named(&program->declared, name);
			amount.item = cell_arena_printf(arena, "job %s/%s", item->program,
							name_present(item->names, NAME_OF_JOB,
								     name));
			from.job = cell_arena_printf(arena, "%s\1", run->job);
		}
		err = cell_cursor_end(&cursor);
		if (err || !name)
			return err == CELL_NOT_FOUND ? 0 : err;
		if (!amount.item || !from.job ||
		    cell_append(call, out->n_amounts, out->amounts, amount))
			return no_memory(cell_error_slot(call), "a name");
	}
}

static int job_names_list(struct cell_call *call, const struct jobs *all, struct item item,
			  struct ops_amounts *out)
{
	struct rows own, ours;

	item.name = "";
	return rows_find(call, &item, &own, &ours) ?: names_list(call, all, &item, &own, out)
		       ?: names_list(call, all, &item, &ours, out);
}

static int delete_some(struct cell_call *call, void *userdata)
{
	struct rows *rows = userdata;
	const struct run bound = { .job = rows->job };
	const struct cell_scan scan = {
		.from = &bound, .n_from = 1, .to = &bound, .n_to = 1, .limit = DELETE_RUNS
	};
	struct cell_cursor cursor = cell_table_scan(call, rows->tables.runs, &scan);
	const struct run *run;
	int err = 0, end;

	rows->n_deleted = 0;
	while (!err && rows->n_deleted < DELETE_ROWS_MAX &&
	       (run = cell_cursor_next(&cursor))) {
		rows->n_deleted++;
		err = steps_delete(call, &rows->tables, run->key, &rows->n_deleted)
			      ?: cell_table_delete(call, rows->tables.runs, run);
	}
	end = cell_cursor_end(&cursor);
	return err ?: end;
}

static int delete_commit(struct cell_call *call, void *rows)
{
	return cell_atomically(call, delete_some, rows);
}

static int rows_delete(struct cell_call *call, struct rows *rows)
{
	int err;

	do
		err = cell_call_apart(call, delete_commit, rows);
	while (!err && rows->n_deleted);
	/* The table is missing. */
	return err == CELL_NOT_FOUND && !rows->n_deleted ? 0 : err;
}

static int job_delete(struct cell_call *call, const struct item *item)
{
	struct rows own, ours;

	if (item->is_declared)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s still has the %s",
				   item->program, item->text);
	return rows_find(call, item, &own, &ours) ?: rows_delete(call, &own)
		       ?: rows_delete(call, &ours);
}

/* ---- signals, and sleeps, which are counted in the same way ---- */

/* The unfinished runs of one program, and the signals that they have. */
struct tally {
	const char **keys; /* of the runs, sorted */
	size_t n_keys;
	struct signal {
		const char *name;            /* the first one */
		const char *const *last_key; /* of the run that was counted last */
		uint64_t n_runs;
		bool is_awaited; /* and not only sent */
	} *signals;
	size_t n_signals;
};

static int keys_read(struct cell_call *call, const struct item *item, struct tally *tally)
{
	struct cell_cursor cursor =
		cell_table_scan(call, item->own.runs, &(struct cell_scan){ 0 });
	int err = 0, end;

	for (const struct run *run; !err && (run = cell_cursor_next(&cursor));) {
		const char *key;

		if (run_has_ended(run))
			continue;
		key = cell_arena_strdup(cell_arena(call), run->key);
		if (key)
			err = cell_append(call, tally->n_keys, tally->keys, key);
		else
			err = no_memory(cell_error_slot(call), "%zu runs", tally->n_keys);
	}
	end = cell_cursor_end(&cursor);
	if (tally->n_keys)
		strings_sort(tally->keys, tally->n_keys);
	if (err || end == CELL_NOT_FOUND)
		return err;
	return end;
}

/* NULL without memory. */
static struct signal *signal_get(struct cell_arena *arena, struct tally *tally,
				 const char *name)
{
	struct signal *signal;

	for (size_t i = 0; i < tally->n_signals; i++)
		if (strcmp(tally->signals[i].name, name) == 0)
			return &tally->signals[i];
	name = cell_arena_strdup(arena, name);
	signal = name ? array_push(arena, tally->signals, tally->n_signals) : NULL;
	if (signal)
		*signal = (struct signal){ .name = name };
	return signal;
}

static bool is_any(const struct item *item)
{
	return strcmp(item->name, "*") == 0;
}

static bool is_counted(const struct item *item, const struct step *step,
		       const struct tally *tally)
{
	if (strcmp(item->kind, NAME_OF_SLEEP) == 0)
		return step->kind == STEP_SLEEP && tally->n_signals < SLEEPS_MAX;
	return step->kind == STEP_AWAIT || step->kind == STEP_SIGNAL;
}

/* The steps of one run come together. */
static int step_count(struct cell_call *call, const struct item *item,
		      const struct step *step, struct tally *tally)
{
	const char *name = name_first(item->names, item->kind, step->name);
	const char *const *key;
	struct signal *signal;

	if (!is_counted(item, step, tally))
		return 0;
	if (!is_any(item) && strcmp(name, item->name) != 0)
		return 0;
	key = bsearch(&step->run, tally->keys, tally->n_keys, sizeof *key, strings_compare);
	if (!key)
		return 0;
	signal = signal_get(cell_arena(call), tally, name);
	if (!signal)
		return no_memory(cell_error_slot(call), "%zu signals", tally->n_signals);
	if (signal->last_key != key)
		signal->n_runs++;
	signal->last_key = key;
	signal->is_awaited |= step->kind != STEP_SIGNAL;
	return 0;
}

static int tally_make(struct cell_call *call, const struct item *item, struct tally *tally)
{
	struct cell_cursor cursor;
	int err = keys_read(call, item, tally), end;

	if (err || !tally->n_keys)
		return err;
	cursor = cell_table_scan(call, item->own.steps, &(struct cell_scan){ 0 });
	for (const struct step *step; !err && (step = cell_cursor_next(&cursor));)
		err = step_count(call, item, step, tally);
	end = cell_cursor_end(&cursor);
	return err ?: end;
}

static int signal_count(struct cell_call *call, const struct item *item,
			struct ops_amounts *out)
{
	struct ops_amount amount = { .item = item->text };
	struct tally tally = { 0 };
	int err = tally_make(call, item, &tally);

	if (!err && tally.n_signals)
		err = tables_are_shared(call, item->database, item->program,
					&amount.is_shared);
	for (size_t i = 0; !err && i < tally.n_signals; i++) {
		const struct signal *signal = &tally.signals[i];

		if (is_any(item) && !signal->is_awaited)
			continue;
		if (is_any(item))
			amount.item = cell_arena_printf(cell_arena(call), "%s %s/%s",
							item->kind, item->program,
							name_present(item->names, item->kind,
								     signal->name));
		if (!amount.item)
			return no_memory(cell_error_slot(call), "a name");
		amount.stored = amount.waiting = signal->n_runs;
		err = cell_append(call, out->n_amounts, out->amounts, amount);
	}
	return err;
}

/* A signal's rows belong to their runs, and go with them. */
static int signal_delete(struct cell_call *call, const struct item *item)
{
	struct tally tally = { 0 };
	int err = tally_make(call, item, &tally);

	if (err || !tally.n_signals)
		return err;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "unfinished runs have the %s; let them end, or cancel them; see "
			   "`cell jobs list %s`",
			   item->text, item->program);
}

/* ---- cells ---- */

/* Add the runs of JOB that need another attempt, or much time. */
static int repeats_add(struct cell_call *call, struct job *job, struct ops_amount *amount)
{
	uint64_t n = 0;
	/* A retry may end during the count. */
	const uint64_t n_before = deliveries_count_unsure(job);
	int err = queue_tables(job->queue, call) ?: runs_count_retries(call, job, &n);

	amount->waiting += n_before + n + job->n_paused;
	/* A failed workflow starts anew, so it needs nothing of this cell. */
	if (job->policy.kind != KIND_WORKFLOW)
		amount->waiting += job->given_up.n;
	return err == CELL_NOT_FOUND ? 0 : err;
}

/* Let no attempt of PROGRAM begin before UNTIL. Returns the number that have begun. */
static uint64_t attempts_stop(const struct jobs *all, const char *program, int64_t until)
{
	struct queue *queue;
	struct job *job;
	uint64_t n = 0;

	list_walk(queue, &all->queues, struct queue, node)
		list_walk(job, &queue->jobs, struct job, node) {
			if (strcmp(job->program, program) != 0)
				continue;
			job->closed_until = until;
			job_wake(job, until);
			n += job->n_deliveries + job->is_claiming;
		}
	return n;
}

/* The cell is about to end. An attempt that began after this count could still fail. */
static int cell_count(struct cell_call *call, const struct jobs *all, const char *text,
		      struct ops_amounts *out)
{
	const char *program = item_name(text, "cell");
	const uint64_t n_begun = attempts_stop(all, program, cell_time_now() + CLOSED_US);
	struct ops_amount amount = { .item = text };
	struct queue *queue;
	struct job *job;
	int err = 0;

	list_walk(queue, &all->queues, struct queue, node)
		list_walk(job, &queue->jobs, struct job, node)
			if (!err && job->policy.kind != KIND_GONE &&
			    strcmp(job->program, program) == 0)
				err = repeats_add(call, job, &amount);
	/* It cannot end soon, and its retries must run. */
	if (err || amount.waiting)
		(void)attempts_stop(all, program, 0);
	amount.waiting += n_begun;
	if (err || !amount.waiting)
		return err;
	return cell_append(call, out->n_amounts, out->amounts, amount);
}

/* ---- the service ---- */

static int item_count(struct cell_call *call, const struct jobs *all, const char *text,
		      struct ops_amounts *out)
{
	struct item item;
	int err = item_read(call, all, text, &item);

	if (!err && strcmp(text, "members") == 0)
		return cell_append(call, out->n_amounts, out->amounts,
				   (struct ops_amount){ .item = text });
	if (!err && item_name(text, "cell"))
		return cell_count(call, all, text, out);
	if (err || !item.kind)
		return err;
	if (strcmp(item.kind, NAME_OF_JOB) == 0 && is_any(&item))
		return job_names_list(call, all, item, out);
	if (strcmp(item.kind, NAME_OF_JOB) == 0)
		return job_count(call, &item, out);
	return signal_count(call, &item, out);
}

static int release_try(struct cell_call *call, struct jobs *all,
		       const struct ops_release *release, struct ops_amounts *out)
{
	int err =
		program_try(all, call, &(struct trial){ .release = release, .dropped = out });

	if (err != CELL_FAILED_PRECONDITION && err != CELL_INVALID_ARGUMENT)
		return err;
	out->refusal = cell_arena_strdup(cell_arena(call), cell_error(call)->text);
	return out->refusal ? 0 : -ENOMEM;
}

static int count(struct cell_call *call, void *all, const struct ops_items *in,
		 struct ops_amounts *out)
{
	int err = inventory_check(call);

	out->can_move = true;
	for (size_t i = 0; !err && i < in->n_items; i++)
		err = item_count(call, all, in->items[i], out);
	if (!err && in->release)
		err = release_try(call, all, in->release, out);
	return err;
}

/* Delete the items of IN that are of this KIND. */
static int kind_delete(struct cell_call *call, const struct jobs *all,
		       const struct ops_items *in, const char *kind,
		       int (*fn)(struct cell_call *, const struct item *))
{
	for (size_t i = 0; i < in->n_items; i++) {
		struct item item;
		int err = item_read(call, all, in->items[i], &item);

		if (!err && item.kind && strcmp(item.kind, kind) == 0)
			err = fn(call, &item);
		if (err)
			return err;
	}
	return 0;
}

/* Jobs come first, since their runs have the signals. */
static int items_delete(struct cell_call *call, void *all, const struct ops_items *in)
{
	return inventory_check(call) ?: kind_delete(call, all, in, NAME_OF_JOB, job_delete)
		       ?: kind_delete(call, all, in, NAME_OF_SIGNAL, signal_delete);
}

int jobs_inventory_serve(struct cell_call *call, struct jobs *all)
{
	static const struct ops_inventory_handlers handlers = { .count = count,
								.delete_ = items_delete };

	return cell_serve(call, &ops_inventory_service, &handlers, all);
}
