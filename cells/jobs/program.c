/*
 * The programs, as their releases or their starts declare them. Each has a file, so its jobs
 * run before it starts again.
 */
#include "jobs.h"
#include "stand_in.h"

#include <cell/internal/encode.h>
#include <cell/internal/manifest.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/state_file.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>
#include <cell/internal/zone.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

/* The file NAME.jobs is this line, and then a message Stored. */
#define HEAD     "cell jobs program 1\n"
#define SUFFIX   ".jobs"
#define FILE_MAX ((size_t)32 << 20)

static const char *path_of(const struct jobs *all, const char *name, const char *suffix,
			   char out[PATH_MAX])
{
	(void)snprintf(out, PATH_MAX, "%s/%s%s", all->state, name, suffix);
	return out;
}

struct program *program_find(const struct jobs *all, const char *name)
{
	struct program *program;

	list_walk(program, &all->programs, struct program, node)
		if (strcmp(program->name, name) == 0)
			return program;
	return NULL;
}

bool program_is_known(const struct jobs *all, const char *name)
{
	const struct program *program = program_find(all, name);

	return program && (program->stored.schema || program->trouble.code);
}

const char *program_database(const struct program *program)
{
	const struct jobs_stored *stored;

	if (!program)
		return ENGINE_DEFAULT;
	stored = &program->stored;
	if (stored->n_databases)
		return stored->databases[stored->n_databases - 1];
	if (stored->last_database && *stored->last_database)
		return stored->last_database;
	return ENGINE_DEFAULT;
}

const char *program_stored_name(const struct program *program, const struct declared_job *job,
				char out[static JOB_NAME_SIZE])
{
	if (job->has_own_tables)
		(void)snprintf(out, JOB_NAME_SIZE, "%s", job->first_name);
	else
		(void)snprintf(out, JOB_NAME_SIZE, "%s/%s", program_first_name(program),
			       job->first_name);
	return out;
}

static struct program *program_get(struct jobs *all, struct cell_call *call, const char *name)
{
	struct program *program = program_find(all, name);

	if (program)
		return program;
	program = calloc(1, sizeof *program);
	if (!program) {
		(void)no_memory(cell_error_slot(call), "a program");
		return NULL;
	}
	(void)snprintf(program->name, sizeof program->name, "%s", name);
	list_append(&all->programs, &program->node);
	return program;
}

/* ---- from a program to its jobs ---- */

/* FROM is NULL if the job is gone. */
static void job_set(struct job *job, const struct declared_job *from)
{
	if (from) {
		const uint64_t hash = cell_method_hash(from->method);

		if (job->method_hash && job->method_hash != hash)
			job->is_renamed = true;
		job->method_hash = hash;
		job->is_partial = from->is_partial;
		job->policy = from->policy;
		(void)snprintf(job->method, sizeof job->method, "%s", from->method);
	} else {
		job->is_partial = false;
		job->policy = policy_gone;
		job->method[0] = '\0';
	}
	job_set_name(job, from ? from->name : NULL);
	job->failure.code = 0;
	job->n_left = job->hold_ms = 0;
	job->needs_count = job->needs_mend = true;
	job->sweep_at = job->hold_until = 0;
	job_wake(job, 0);
}

static void jobs_unset(struct jobs *all, const char *program)
{
	struct queue *queue;
	struct job *job;

	list_walk(queue, &all->queues, struct queue, node)
		list_walk(job, &queue->jobs, struct job, node)
			if (programs_are_same(all, job->program, program))
				job_set(job, NULL);
}

/* OWN is the queue in PROGRAM's tables; NULL if no instance has said where they are. */
static int job_apply(struct jobs *all, struct cell_call *call, const struct program *program,
		     struct queue *own, const struct declared_job *from)
{
	struct queue *queue = own;
	char name[JOB_NAME_SIZE];
	struct job *job;

	if (!from->has_own_tables) {
		queue = queue_open(all, call, "", "");
		if (!queue)
			return cell_error(call)->code;
	}
	if (!queue)
		return 0;
	job = job_get(queue, program_stored_name(program, from, name));
	if (!job)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "no room for %s", name);
	job_set_program(job, program->name);
	job_set(job, from);
	return 0;
}

static int jobs_set(struct jobs *all, struct cell_call *call, const struct program *program)
{
	const struct stand_in *test = stand_in_find(all, program->name);
	const struct declared *declared = test ? &test->declared : &program->declared;
	/* A test may run these schedules under another program's name. */
	const bool skips_schedules = !test && stand_in_has_service(all, program->name);
	struct queue *own = NULL;

	/* Earlier databases stay open: health has to say if runs are left there. */
	for (size_t i = 0; i < program->stored.n_databases; i++) {
		own = queue_open(all, call, program->name, program->stored.databases[i]);
		if (!own)
			return cell_error(call)->code;
	}
	if (test && *test->linked->database) {
		own = queue_open(all, call, program->name, test->linked->database);
		if (!own)
			return cell_error(call)->code;
	}
	for (size_t i = 0; i < declared->n_jobs; i++) {
		const struct declared_job *job = &declared->jobs[i];
		int err;

		if (skips_schedules && policy_is_schedule(&job->policy))
			continue;
		err = job_apply(all, call, program, own, job);
		if (err)
			return err;
	}
	return 0;
}

/* Set the jobs of those names of the cell NAME whose rollout IS_UNDER_WAY. */
static int aliases_set(struct jobs *all, struct cell_call *call, const char *name,
		       bool is_under_way)
{
	const struct program *program;
	int err = 0;

	list_walk(program, &all->programs, struct program, node)
		if (!err && programs_are_same(all, program->name, name) &&
		    (program->stored.stable != NULL) == is_under_way)
			err = jobs_set(all, call, program);
	return err;
}

/*
 * It does not wait, so no dispatch sees half of it. If two names of a cell have a job, the
 * one that has passed its rollout gets the runs.
 */
static int program_apply(struct jobs *all, struct cell_call *call,
			 const struct program *program)
{
	jobs_unset(all, program->name);
	return aliases_set(all, call, program->name, true)
		       ?: aliases_set(all, call, program->name, false) ?: moves_resume(call, all);
}

int program_refresh(struct jobs *all, struct cell_call *call, const char *name)
{
	const struct program *program = program_get(all, call, name);

	if (!program)
		return -ENOMEM;
	return program_apply(all, call, program);
}

/* The jobs of SCHEMA, which is one of the versions in STORED. */
static int version_read(struct declared *ret, const struct jobs_stored *stored,
			const struct ops_schema_report *schema, struct cell_arena *arena,
			struct cell_error *err)
{
	int r = declared_read(ret, schema, arena, err);

	if (r == 0)
		declared_rename(ret, renames_in(stored));
	return r;
}

/* Fill the arena, `stored` and `declared` of a zeroed PROGRAM from the BODY of its file. */
static int program_decode(struct program *program, struct cell_bytes body,
			  struct cell_error *err)
{
	struct cell_arena *arena = &program->arena;
	struct declared stable;
	int r = message_decode(arena, &jobs_stored_type, body, &program->stored, err);

	if (r < 0 || program->stored.is_forgotten)
		return r;
	if (!program->stored.schema)
		return cell_fail(err, CELL_DATA_LOSS, "it has no schema");
	r = version_read(&program->declared, &program->stored, program->stored.schema, arena,
			 err);
	if (r < 0)
		return r;
	for (size_t i = 0; i < program->declared.n_jobs; i++) {
		r = zone_check(program->declared.jobs[i].policy.zone, err);
		if (r < 0)
			return r;
	}
	if (!program->stored.stable)
		return 0;
	r = version_read(&stable, &program->stored, program->stored.stable, arena, err);
	if (r < 0)
		return r;
	return declared_merge(&program->declared, &stable, arena, err);
}

/* ---- the start ---- */

static int file_read(const struct jobs *all, struct program *program, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	char path[PATH_MAX], *bytes;
	struct cell_bytes body;
	size_t len;
	int r = path_read(path_of(all, program->name, SUFFIX, path), FILE_MAX, &arena, &bytes,
			  &len, err);

	if (r < 0)
		return r;
	return state_file_body(HEAD, bytes, len, &body, err)
		       ?: program_decode(program, body, err);
}

static int program_load(struct jobs *all, struct cell_call *call, const char *name)
{
	struct program *program = program_get(all, call, name);
	struct cell_error why;
	int r;

	if (!program)
		return -ENOMEM;
	r = file_read(all, program, &why);
	if (r == 0)
		return 0;
	program->stored = (struct jobs_stored){ 0 };
	program->declared = (struct declared){ 0 };
	(void)cell_fail(
		&program->trouble, r,
		"the jobs of %s do not run; restart it, or run `cell jobs forget %s`: "
		"%s" SUFFIX ": %s",
		name, name, name, why.text);
	return 0;
}

int programs_load(struct jobs *all, struct cell_call *call)
{
	const struct program *program;
	const char **names = NULL;
	size_t n = 0;
	int err = folder_list(all->state, "*" SUFFIX, cell_arena(call), &names, &n,
			      cell_error_slot(call));

	for (size_t i = 0; !err && i < n; i++) {
		char name[CELL_NAME_SIZE];

		(void)snprintf(name, sizeof name, "%.*s", (int)len_before(names[i], SUFFIX),
			       names[i]);
		if (cell_name_is_valid(name))
			err = program_load(all, call, name);
	}
	/* Only now is it known which of them are one cell. */
	list_walk(program, &all->programs, struct program, node)
		if (!err)
			err = program_apply(all, call, program);
	return err;
}

void programs_free(struct jobs *all)
{
	struct program *program;
	struct queue *queue;

	list_walk(queue, &all->queues, struct queue, node)
		queue_free(queue);
	list_walk(program, &all->programs, struct program, node) {
		cell_arena_deinit(&program->arena);
		free(program);
	}
}

/* ---- registering ---- */

static int file_write(const struct jobs *all, struct cell_call *call, const char *name,
		      struct cell_bytes body)
{
	const struct cell_bytes file = state_file_encode(cell_arena(call), HEAD, body);
	char path[PATH_MAX];
	int r;

	if (!file.at)
		return no_memory(cell_error_slot(call), "the jobs of %s", name);
	/* First, so that no crash leaves jobs that nobody starts the cell for. */
	r = path_put(path_of(all, CELL_DEPLOYED_FILE, "", path), "", 0, 0600, PUT_NEW);
	if (r == 0 || r == -EEXIST)
		r = path_put(path_of(all, name, SUFFIX, path), file.at, file.len, 0600,
			     PUT_SYNC | PUT_SYNC_NAME | PUT_ONLY_WRITER);
	if (r < 0)
		return path_fail(cell_error_slot(call), r, "write", path);
	return 0;
}

/* What PROGRAM's file has once it is WANTED, which names no databases. */
static struct cell_bytes body_make(struct cell_call *call, const struct program *program,
				   struct jobs_stored wanted)
{
	const size_t n_earlier_max = *program->placed ? 1 : 2;
	const char *databases[2];

	wanted.last_database = program->stored.last_database;
	wanted.databases = databases;
	wanted.n_databases = 0;
	for (size_t i = 0; i < program->stored.n_databases; i++)
		if (strcmp(program->stored.databases[i], program->placed) != 0 &&
		    wanted.n_databases < n_earlier_max)
			databases[wanted.n_databases++] = program->stored.databases[i];
	wanted.names_steps = program->stored.names_steps;
	if (*program->placed) {
		databases[wanted.n_databases++] = program->placed;
		wanted.names_steps = program->placed_names_steps;
	}
	return message_encode(cell_arena(call), &jobs_stored_type, &wanted);
}

static bool needs_own_tables(const struct declared *declared)
{
	for (size_t i = 0; i < declared->n_jobs; i++)
		if (declared->jobs[i].has_own_tables)
			return true;
	return false;
}

/* Refuse the newest version of NEXT if it does not fit the runs of OLD. */
static int next_check(struct jobs *all, struct cell_call *call, const struct program *old,
		      const struct program *next)
{
	const size_t n_databases = next->stored.n_databases;
	struct declared newest;
	bool keeps_steps;
	int err = version_read(&newest, &next->stored, next->stored.schema, cell_arena(call),
			       cell_error_slot(call));

	if (!err && next->trial)
		err = compat_count_dropped(call, all, old, &newest, next->trial->dropped)
			      ?: moves_check(call, all, old, &next->stored, &newest);
	if (err)
		return err;
	if (!n_databases && !next->stored.is_released && needs_own_tables(&newest))
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "it has not said where its tables are; start it again");
	keeps_steps = old->stored.schema && declared_keeps_steps(&old->declared, &newest);
	if (n_databases && (!keeps_steps || next->trial)) {
		const char *database = next->stored.databases[n_databases - 1];
		struct queue *queue = queue_open(all, call, old->name, database);

		if (!queue)
			return cell_error(call)->code;
		if (!keeps_steps)
			err = compat_check_steps(call, queue, &newest, &next->stored);
		if (!err && next->trial)
			err = compat_check_sleeps(call, queue, next->trial->release,
						  &next->stored);
		if (err)
			return err;
	}
	return compat_check_requests(call, all, old, &newest);
}

/* Fill the zeroed NEXT with what PROGRAM becomes, and write its file. */
static int next_store(struct jobs *all, struct cell_call *call, const struct program *program,
		      const struct jobs_stored *wanted, bool is_checked, struct program *next)
{
	const struct program *before = program_predecessor(all, program, wanted);
	const struct cell_bytes body = body_make(call, program, *wanted);
	const struct cell_bytes old =
		message_encode(cell_arena(call), &jobs_stored_type, &program->stored);
	int err;

	if (!body.at || !old.at)
		return no_memory(cell_error_slot(call), "a schema");
	err = program_decode(next, body, cell_error_slot(call));
	if (err)
		return err;
	if (is_checked || next->trial)
		err = next_check(all, call, before, next);
	else
		err = compat_pause_requests(call, all, before, &next->declared);
	if (err || next->trial)
		return err;
	if (!declared_keeps_steps(&before->declared, &next->declared)) {
		err = cuts_adopt_all(call, all, before->name);
		if (err)
			return err;
	}
	if (body.len == old.len && memcmp(body.at, old.at, old.len) == 0)
		return 0;
	return file_write(all, call, program->name, body);
}

/* PROGRAM takes over the arena of NEXT, and what is in it. */
static void program_replace(struct program *program, const struct program *next)
{
	cell_arena_deinit(&program->arena);
	program->arena = next->arena;
	program->stored = next->stored;
	program->declared = next->declared;
	program->trouble.code = 0;
}

/* Give WANTED what it must remember of the jobs of OLD. */
static int formers_note(struct cell_call *call, const struct program *old,
			struct jobs_stored *wanted)
{
	struct declared now, stable = { 0 };
	int err = version_read(&now, wanted, wanted->schema, cell_arena(call),
			       cell_error_slot(call));

	if (!err && wanted->stable)
		err = version_read(&stable, wanted, wanted->stable, cell_arena(call),
				   cell_error_slot(call));
	if (err)
		return err;
	return renames_note_methods(call, old, &now, wanted)
		       ?: declared_merge(&now, &stable, cell_arena(call), cell_error_slot(call))
		       ?: compat_note_requests(call, old, &now, wanted);
}

/* With the lock `registering`. Unless IS_CHECKED, the runs that do not fit pause. */
static int program_renew(struct jobs *all, struct cell_call *call, struct program *program,
			 struct jobs_stored wanted, bool is_checked)
{
	struct program next = { .trial = program->trial };
	int err = formers_note(call, program_predecessor(all, program, &wanted), &wanted)
			  ?: next_store(all, call, program, &wanted, is_checked, &next);

	if (err || next.trial) {
		cell_arena_deinit(&next.arena);
		return err;
	}
	program_replace(program, &next);
	return program_apply(all, call, program);
}

int program_place(struct jobs *all, struct cell_call *call,
		  const struct jobs_placing *placing)
{
	struct program *program = program_get(all, call, placing->store);

	if (!program)
		return -ENOMEM;
	(void)snprintf(program->placed, sizeof program->placed, "%s", placing->database);
	program->placed_names_steps = placing->names_steps;
	return 0;
}

int program_register(struct jobs *all, struct cell_call *call, const char *name,
		     const struct ops_schema_report *report)
{
	struct program *program = program_get(all, call, name);
	int err;

	if (!program)
		return -ENOMEM;
	err = task_lock_take(&all->registering, call);
	if (err)
		return err;
	if (program->stored.is_released && release_is_in_force(call, name))
		err = program_renew(all, call, program, program->stored, false);
	else
		err = program_renew(all, call, program,
				    (struct jobs_stored){ .schema = report,
							  .n_renamed =
								  program->stored.n_renamed,
							  .renamed = program->stored.renamed,
							  .n_moved = program->stored.n_moved,
							  .moved = program->stored.moved,
							  .n_cells = program->stored.n_cells,
							  .cells = program->stored.cells },
				    true);
	task_lock_release(&all->registering);
	return err;
}

static int file_remove(const struct jobs *all, struct cell_call *call,
		       struct program *program)
{
	char path[PATH_MAX];

	if (unlink(path_of(all, program->name, SUFFIX, path)) < 0 && errno != ENOENT)
		return path_fail(cell_error_slot(call), -errno, "remove", path);
	program_replace(program, &(struct program){ 0 });
	return 0;
}

/* Keep only what is needed to find PROGRAM's runs. */
static int file_reduce(const struct jobs *all, struct cell_call *call,
		       struct program *program)
{
	const struct jobs_stored *old = &program->stored;
	struct jobs_stored kept = { .is_forgotten = true,
				    .last_database = old->last_database ?: "",
				    .n_renamed = old->n_renamed,
				    .renamed = old->renamed,
				    .n_moved = old->n_moved,
				    .moved = old->moved,
				    .n_former_methods = old->n_former_methods,
				    .former_methods = old->former_methods,
				    .n_cells = old->n_cells,
				    .cells = old->cells };
	struct program next = { 0 };
	struct cell_bytes body;
	int err = compat_note_requests(call, program, &(struct declared){ 0 }, &kept);

	if (err)
		return err;
	if (old->n_databases)
		kept.last_database = old->databases[old->n_databases - 1];
	if (!*kept.last_database && !kept.n_renamed && !kept.n_former_requests &&
	    !kept.n_cells && !kept.n_moved)
		return file_remove(all, call, program);
	body = message_encode(cell_arena(call), &jobs_stored_type, &kept);
	if (!body.at)
		return no_memory(cell_error_slot(call), "the names of %s", program->name);
	err = program_decode(&next, body, cell_error_slot(call))
		      ?: file_write(all, call, program->name, body);
	if (err)
		cell_arena_deinit(&next.arena);
	else
		program_replace(program, &next);
	return err;
}

/* The program NAME has ended. HEIR is NAME, or another name of its cell. */
static void queues_leave(struct jobs *all, const char *name, const char *heir)
{
	struct queue *queue;
	struct job *job;

	list_walk(queue, &all->queues, struct queue, node) {
		list_walk(job, &queue->jobs, struct job, node) {
			if (strcmp(job->program, name) != 0)
				continue;
			job_set_program(job, heir);
			job->closed_until = 0;
		}
		if (strcmp(queue->program, name) != 0)
			continue;
		queue_close(queue);
		(void)snprintf(queue->program, sizeof queue->program, "%s", heir);
	}
}

static int forget(struct jobs *all, struct cell_call *call, struct program *program)
{
	const struct program *heir = program_other(all, program->name);
	char path[PATH_MAX];
	bool is_needed = false;
	int err = 0;

	/* Its rollout has failed, and the runs that it has added stay. */
	if (heir && program->stored.stable)
		err = compat_pause_requests(call, all, program, &heir->declared);
	if (!err)
		err = file_reduce(all, call, program);
	if (err)
		return err;
	if (!heir)
		heir = program;
	queues_leave(all, program->name, heir->name);
	err = program_apply(all, call, heir);
	list_walk(program, &all->programs, struct program, node)
		is_needed |= program_is_known(all, program->name);
	if (!is_needed)
		(void)unlink(path_of(all, CELL_DEPLOYED_FILE, "", path));
	return err;
}

int program_forget(struct jobs *all, struct cell_call *call, const char *name)
{
	struct program *program = program_find(all, name);
	int err;

	if (!program)
		return cell_refuse(call, CELL_NOT_FOUND,
				   "no program '%.63s' has jobs here; see `cell jobs list`",
				   name);
	err = task_lock_take(&all->registering, call);
	if (err)
		return err;
	err = forget(all, call, program);
	task_lock_release(&all->registering);
	return err;
}

int program_erase(struct jobs *all, struct cell_call *call, const char *name)
{
	struct program *program = program_find(all, name);
	int err = task_lock_take(&all->registering, call);

	if (err)
		return err;
	if (program && program->stored.is_forgotten)
		err = file_remove(all, call, program);
	task_lock_release(&all->registering);
	return err;
}

/* ---- releases ---- */

static int release_end(struct jobs *all, struct cell_call *call, struct program *program,
		       const struct ops_release *release)
{
	struct jobs_stored wanted = program->stored;

	if (release_withdraws(release, wanted.is_released))
		return forget(all, call, program);
	if (!wanted.is_released)
		return 0;
	wanted.is_released = false;
	wanted.stable = NULL;
	return program_renew(all, call, program, wanted, false);
}

/* PROGRAM is a new name of the cell BEFORE. The engine has moved its tables just now. */
static int runs_take_over(struct jobs *all, struct cell_call *call, struct program *program,
			  const struct program *before)
{
	const char *database = program_database(before);
	struct queue *queue = queue_get(all, call, before->name, database);
	int err = CELL_NOT_FOUND;

	if (!queue)
		return cell_error(call)->code;
	/* Before a trial nothing has moved, and a build may have made tables there. */
	if (!program->trial) {
		struct program *last = program_find(all, before->name);

		/* The last name in the list gets the runs. That must stay the old one. */
		list_unlink(&last->node);
		list_append(&all->programs, &last->node);
		err = queue_look_in(queue, call, program->name);
	}
	if (err == 0 || before->stored.n_databases)
		(void)snprintf(program->placed, sizeof program->placed, "%s", database);
	return err == CELL_NOT_FOUND ? 0 : err;
}

static int release_take(struct jobs *all, struct cell_call *call, struct program *program,
			const struct ops_release *release)
{
	static const struct ops_schema_report none = { 0 };
	const struct ops_schema_report *was = program->stored.schema;
	struct jobs_stored wanted = { .schema = release->versions[0].schema ?: &none,
				      .is_released = true };
	const bool has_changed = !was || was->fingerprint != wanted.schema->fingerprint;
	const struct program *before;
	int err = aliases_take(call, release, &wanted);

	if (err)
		return err;
	before = program_predecessor(all, program, &wanted);
	err = renames_take(call, release, &before->stored, &wanted);
	if (err)
		return err;
	if (before != program)
		err = runs_take_over(all, call, program, before);
	if (err)
		return err;
	if (release->state == OPS_RELEASE_STATE_ROLLING_OUT)
		wanted.stable = &none;
	if (release->n_versions > 1 && release->versions[1].schema)
		wanted.stable = release->versions[1].schema;
	/* Once it runs beside the stable version, that may add runs that do not fit it. */
	return program_renew(all, call, program, wanted, release->is_new && has_changed);
}

int program_match(struct jobs *all, struct cell_call *call, const struct ops_release *release)
{
	struct program *program;
	int err;

	if (!release_is_known(all, release) &&
	    (release->only_updates || !release_needs(release, JOBS_CELL)))
		return 0;
	program = program_get(all, call, release->program);
	if (!program)
		return -ENOMEM;
	err = task_lock_take(&all->registering, call);
	if (err)
		return err;
	if (release->n_versions)
		err = release_take(all, call, program, release);
	else
		err = release_end(all, call, program, release);
	task_lock_release(&all->registering);
	return err;
}

int program_try(struct jobs *all, struct cell_call *call, const struct trial *trial)
{
	const struct ops_release *release = trial->release;
	const struct program *program;
	struct program copy = { 0 };
	int err;

	if (!cell_name_is_valid(release->program) || !release->n_versions)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the release of '%.63s' makes no sense", release->program);
	err = task_lock_take(&all->registering, call);
	if (err)
		return err;
	program = program_find(all, release->program);
	if (program)
		copy = *program;
	(void)snprintf(copy.name, sizeof copy.name, "%s", release->program);
	copy.trial = trial;
	err = release_take(all, call, &copy, release);
	task_lock_release(&all->registering);
	return err;
}
