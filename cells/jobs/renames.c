/*
 * The jobs and signals that a release has renamed. Their rows keep the first name for ever.
 * So nothing moves, both versions of a rollout share the runs, and an undo costs nothing.
 */
#include "jobs.h"

#include <cell/context.h>
#include <cell/extend.h>
#include <cell/internal/inventory.h>

/* The values of a call have a limit. */
#define FORMER_METHODS_MAX 16

struct jobs_names renames_of(const struct jobs *all, const char *name)
{
	const struct program *program = program_find(all, name);

	return program ? renames_in(&program->stored) : (struct jobs_names){ 0 };
}

/* ---- from a release ---- */

/* "mail" for the ITEM "job shop/mail" and the KIND "job". NULL for another kind. */
static const char *item_own_name(const char *item, const char *kind)
{
	const char *name = item_name(item, kind);
	const char *slash = name ? strchr(name, '/') : NULL;

	return slash ? slash + 1 : NULL;
}

/* Whether the ITEM is in the cell of the item OWN, under any name that WANTED has for it. */
static bool is_own(const char *item, const char *own, const struct jobs_stored *wanted)
{
	const char *cell = item + strcspn(item, " ") + 1;
	const size_t len = strcspn(cell, "/");

	for (size_t i = 0; i < wanted->n_cells; i++)
		if (strlen(wanted->cells[i]) == len &&
		    memcmp(wanted->cells[i], cell, len) == 0)
			return true;
	return strncmp(item, own, (size_t)(cell - item) + len + 1) == 0;
}

static bool has_move(const struct jobs_stored *stored, const char *first_name)
{
	const struct jobs_names moved = { .n_renamed = stored->n_moved,
					  .renamed = stored->moved };

	return renamed_find(moved, NAME_OF_JOB, first_name);
}

/* Add FROM to WANTED, if it is a job that another cell has had too. */
static int moved_add(struct cell_call *call, const struct ops_renamed *from,
		     struct jobs_stored *wanted)
{
	struct jobs_renamed move = { .kind = NAME_OF_JOB,
				     .name = item_own_name(from->item, NAME_OF_JOB) };
	bool has_moved = false;

	for (size_t i = 0; move.name && i < from->n_names; i++) {
		if (!item_own_name(from->names[i], NAME_OF_JOB))
			continue;
		has_moved |= !is_own(from->names[i], from->item, wanted);
		if (cell_append(call, move.n_names, move.names,
				item_name(from->names[i], NAME_OF_JOB)))
			return -ENOMEM;
	}
	if (!has_moved || has_move(wanted, move.names[0]))
		return 0;
	return cell_append(call, wanted->n_moved, wanted->moved, move);
}

/* Add FROM to WANTED, if it is of this KIND and is not there yet. */
static int renamed_add(struct cell_call *call, const struct ops_renamed *from,
		       const char *kind, struct jobs_stored *wanted)
{
	struct jobs_renamed renamed = { .kind = kind,
					.name = item_own_name(from->item, kind) };

	if (!renamed.name || renamed_find(renames_in(wanted), kind, renamed.name))
		return 0;
	for (size_t i = 0; i < from->n_names; i++) {
		const char *name = item_own_name(from->names[i], kind);

		if (!name || !is_own(from->names[i], from->item, wanted) ||
		    strings_have(renamed.names, renamed.n_names, name))
			continue;
		if (cell_append(call, renamed.n_names, renamed.names, name))
			return -ENOMEM;
	}
	/* Only its cell has had another name. */
	if (renamed.n_names < 2)
		return 0;
	return cell_append(call, wanted->n_renamed, wanted->renamed, renamed);
}

/* A version, as far as it has names. */
struct version {
	const struct ops_declarations *all;
	struct declared declared;
};

static int version_read(struct cell_call *call, const struct ops_declarations *all,
			struct version *ret_version)
{
	*ret_version = (struct version){ .all = all };
	if (!all->schema)
		return 0;
	return declared_read(&ret_version->declared, all->schema, cell_arena(call),
			     cell_error_slot(call));
}

/* An item of the cell jobs: "signals" if NAME is NULL, else the signal NAME. */
static bool version_has_item(const struct version *version, const char *name)
{
	for (size_t i = 0; i < version->all->n_items; i++) {
		const struct ops_declaration *item = &version->all->items[i];
		const char *signal = item_name(item->name, NAME_OF_SIGNAL);

		if (strcmp(item->cell, JOBS_CELL) != 0)
			continue;
		if (!name && strcmp(item->name, "signals") == 0)
			return true;
		if (name && signal && strcmp(signal, name) == 0)
			return true;
	}
	return false;
}

/* How many names of RENAMED the VERSION declares. */
static size_t names_count(const struct version *version, const struct jobs_renamed *renamed)
{
	size_t n = 0;

	for (size_t i = 0; i < renamed->n_names; i++) {
		if (strcmp(renamed->kind, NAME_OF_JOB) == 0)
			n += declared_named(&version->declared, renamed->names[i]) != NULL;
		else
			n += version_has_item(version, renamed->names[i]);
	}
	return n;
}

/* Whether the program itself writes rows with the name of RENAMED. */
static bool is_written(const struct version *version, const struct jobs_renamed *renamed)
{
	const struct declared_job *job = declared_named(&version->declared, renamed->name);

	if (strcmp(renamed->kind, NAME_OF_JOB) != 0)
		return true;
	return job && job->has_own_tables;
}

static int renamed_check(struct cell_call *call, const char *program,
			 const struct version *version, const struct jobs_renamed *renamed)
{
	if (names_count(version, renamed) > 1)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s has the %s %s also under a former name; give that one "
				   "a new name",
				   program, renamed->kind, renamed->name);
	if (strcmp(renamed->name, renamed->names[0]) == 0 || !is_written(version, renamed) ||
	    version_has_item(version, NULL))
		return 0;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "an earlier release of Cell has built %s, so its %s %s would not "
			   "find the runs of %s; build it again",
			   program, renamed->kind, renamed->name, renamed->names[0]);
}

static int renamed_read(struct cell_call *call, const struct ops_declarations *version,
			struct jobs_stored *wanted)
{
	for (size_t i = 0; i < version->n_renamed; i++) {
		int err = renamed_add(call, &version->renamed[i], NAME_OF_JOB, wanted)
				  ?: renamed_add(call, &version->renamed[i], NAME_OF_SIGNAL,
						 wanted);

		if (!err)
			err = moved_add(call, &version->renamed[i], wanted);
		if (err)
			return err;
	}
	return 0;
}

/* The release says nothing of an item that it lacks, but the item's rows are still there. */
static int former_keep(struct cell_call *call, const struct version *newest,
		       struct jobs_renamed former, struct jobs_stored *wanted)
{
	if (!former.n_names || names_count(newest, &former))
		return 0;
	for (size_t i = 0; i < former.n_names; i++)
		if (renamed_find(renames_in(wanted), former.kind, former.names[i]))
			return 0;
	/* A program of an earlier release lists no signals, and knows only their first names.
	 */
	if (strcmp(former.kind, NAME_OF_SIGNAL) == 0 && !version_has_item(newest, NULL))
		former.name = former.names[0];
	return cell_append(call, wanted->n_renamed, wanted->renamed, former);
}

/* The same for a move. If NEWEST has the job without one, that is a new job. */
static int move_keep(struct cell_call *call, const struct version *newest,
		     const struct jobs_renamed *move, struct jobs_stored *wanted)
{
	if (!move->n_names || has_move(wanted, move->names[0]) ||
	    declared_named(&newest->declared, move->name))
		return 0;
	return cell_append(call, wanted->n_moved, wanted->moved, *move);
}

static int unused_read(struct cell_call *call, const struct ops_declarations *version,
		       struct jobs_stored *wanted)
{
	for (size_t i = 0; i < version->n_unused; i++) {
		const char *name = item_own_name(version->unused[i], NAME_OF_JOB);

		if (!name)
			continue;
		name = name_first(renames_in(wanted), NAME_OF_JOB, name);
		if (cell_append(call, wanted->n_unused, wanted->unused, name))
			return -ENOMEM;
	}
	return 0;
}

int renames_take(struct cell_call *call, const struct ops_release *release,
		 const struct jobs_stored *old, struct jobs_stored *wanted)
{
	struct version newest;
	int err = version_read(call, release->versions, &newest)
			  ?: renamed_read(call, release->versions, wanted);

	for (size_t i = 0; !err && i < wanted->n_renamed; i++)
		err = renamed_check(call, release->program, &newest, &wanted->renamed[i]);
	if (!err && release->n_versions > 1)
		err = renamed_read(call, &release->versions[1], wanted);
	for (size_t i = 0; !err && i < old->n_renamed; i++)
		err = former_keep(call, &newest, old->renamed[i], wanted);
	for (size_t i = 0; !err && i < old->n_moved; i++)
		err = move_keep(call, &newest, &old->moved[i], wanted);
	if (err)
		return err;
	return unused_read(call, release->versions, wanted);
}

/* ---- methods: a program's inbox knows a run that has committed by the name of its method
 * ---- */

static bool has_method(const struct jobs_stored *stored, const struct declared_job *job)
{
	for (size_t i = 0; i < stored->n_former_methods; i++)
		if (strcmp(stored->former_methods[i].job, job->first_name) == 0 &&
		    strcmp(stored->former_methods[i].method, job->method) == 0)
			return true;
	return false;
}

int renames_note_methods(struct cell_call *call, const struct program *old,
			 const struct declared *now, struct jobs_stored *wanted)
{
	const struct jobs_stored *stored = &old->stored;
	int err = 0;

	wanted->former_methods = NULL;
	wanted->n_former_methods = 0;
	for (size_t i = 0; !err && i < stored->n_former_methods; i++)
		err = cell_append(call, wanted->n_former_methods, wanted->former_methods,
				  stored->former_methods[i]);
	for (size_t i = 0; !err && i < old->declared.n_jobs; i++) {
		const struct declared_job *was = &old->declared.jobs[i];
		const struct declared_job *is = declared_named(now, was->first_name);
		const struct jobs_former_method former = { .job = was->first_name,
							   .method = was->method };

		if (is && strcmp(is->method, was->method) != 0 && !has_method(wanted, was))
			err = cell_append(call, wanted->n_former_methods,
					  wanted->former_methods, former);
	}
	return err;
}

static struct cell_entry method_value(const char *method)
{
	return (struct cell_entry){ .name = "cell-former-method",
				    .value = method,
				    .len = strlen(method) };
}

struct cell_call *renames_with_methods(struct cell_call *call, const struct job *job)
{
	const struct program *program = program_find(job->queue->all, job->program);
	struct cell_entry values[FORMER_METHODS_MAX + 1];
	size_t n = 0;

	if (!program)
		return call;
	for (size_t i = program->stored.n_former_methods;
	     i-- > 0 && n < FORMER_METHODS_MAX;) {
		const struct jobs_former_method *former = &program->stored.former_methods[i];

		if (strcmp(former->job, job_first_name(job)) == 0)
			values[n++] = method_value(former->method);
	}
	if (!n)
		return call;
	/* For an instance of the stable version. */
	values[n++] = method_value(job->method);
	return cell_with_values(call, (struct cell_entries){ .items = values, .n = n });
}

/* ---- signals: a process that started before a rename stores them under any name ---- */

static bool has_renamed_signal(const struct job *job)
{
	const struct jobs_names names = renames_of(job->queue->all, job->program);

	for (size_t i = 0; job->policy.kind == KIND_WORKFLOW && i < names.n_renamed; i++)
		if (strcmp(names.renamed[i].kind, NAME_OF_SIGNAL) == 0)
			return true;
	return false;
}

/* Give STEP its first name, if it is a signal that has another. Then set *IS_MENDED. */
static int step_mend(struct cell_call *call, const struct job *job, const struct step *step,
		     bool *is_mended)
{
	const struct jobs_names names = renames_of(job->queue->all, job->program);
	const char *first = name_first(names, NAME_OF_SIGNAL, step->name);
	const struct cell_table *steps = job->queue->tables.steps;
	struct step wanted = *step;

	if (step->kind != STEP_SIGNAL || strcmp(first, step->name) == 0)
		return 0;
	wanted.name = cell_arena_strdup(cell_arena(call), first);
	if (!wanted.name)
		return no_memory(cell_error_slot(call), "a signal");
	*is_mended = true;
	return cell_table_delete(call, steps, step) ?: cell_table_put(call, steps, &wanted);
}

struct mending {
	const struct job *job;
	const char *id;
};

static int run_mend(struct cell_call *call, void *userdata)
{
	const struct mending *it = userdata;
	const struct tables *tables = &it->job->queue->tables;
	struct step *steps = NULL;
	bool is_mended = false;
	struct run run;
	size_t n = 0;
	int err = cell_jobs_run_get(call, tables, it->job->stored, it->id, &run);

	if (err == CELL_NOT_FOUND)
		return 0;
	if (err || !run.n_signals || run_has_ended(&run))
		return err;
	err = cell_jobs_steps_load(call, tables, run.key, &steps, &n);
	for (size_t i = 0; !err && i < n; i++)
		err = step_mend(call, it->job, &steps[i], &is_mended);
	if (err || !is_mended)
		return err;
	/* As for a new signal. The count tells an attempt that is under way. */
	run.n_signals++;
	if (run.state == JOBS_STATE_WAITING && starts_with(run.waits_for, RUN_AWAITS))
		run.due = cell_time_now();
	return cell_table_put(call, tables->runs, &run);
}

static int run_mend_commit(struct cell_call *call, void *mending)
{
	return cell_atomically(call, run_mend, mending);
}

int renames_mend_run(struct cell_call *call, const struct job *job, const char *id)
{
	if (!has_renamed_signal(job))
		return 0;
	return cell_call_apart(call, run_mend_commit,
			       &(struct mending){ .job = job, .id = id });
}

int renames_mend_waiting(struct cell_call *call, struct job *job)
{
	struct runs waiting = { 0 };
	int err = 0;

	if (job->needs_mend && has_renamed_signal(job))
		err = runs_read(call, job, JOBS_STATE_WAITING, 0, READ_HEADS, &waiting);
	for (size_t i = 0; !err && i < waiting.n; i++)
		if (waiting.items[i].n_signals)
			err = renames_mend_run(call, job, waiting.items[i].id);
	if (!err)
		job->needs_mend = false;
	return err;
}
