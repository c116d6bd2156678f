/*
 * A renamed cell. Each of its names is a program with a release of its own, but they share
 * their queues and jobs. The engine moves their tables from one name to the other.
 */
#include "jobs.h"

#include <cell/extend.h>
#include <cell/internal/inventory.h>
#include <cell/internal/text.h>

/* Whether the release of the program NAME gives it ALIAS. A later cell may have that name. */
static bool has_alias(const struct jobs *all, const char *name, const char *alias)
{
	const struct program *program = program_find(all, name);

	if (!program || !strings_have(program->stored.cells, program->stored.n_cells, alias))
		return false;
	return program_is_known(all, name) || !program_is_known(all, alias);
}

/* The release of the old name may be older than the rename. */
bool programs_are_same(const struct jobs *all, const char *a, const char *b)
{
	return strcmp(a, b) == 0 || has_alias(all, a, b) || has_alias(all, b, a);
}

/* The entry of RELEASE for its cell. It has no names unless that was renamed. */
static struct ops_renamed renamed_cell_find(const struct ops_release *release)
{
	for (size_t i = 0; release->n_versions && i < release->versions->n_renamed; i++)
		if (item_name(release->versions->renamed[i].item, "cell"))
			return release->versions->renamed[i];
	return (struct ops_renamed){ 0 };
}

int aliases_take(struct cell_call *call, const struct ops_release *release,
		 struct jobs_stored *wanted)
{
	const struct ops_renamed cell = renamed_cell_find(release);

	for (size_t i = 0; i < cell.n_names; i++) {
		const char *name = item_name(cell.names[i], "cell");

		if (name && cell_append(call, wanted->n_cells, wanted->cells, name))
			return -ENOMEM;
	}
	return 0;
}

bool release_is_known(const struct jobs *all, const struct ops_release *release)
{
	const struct ops_renamed cell = renamed_cell_find(release);

	for (size_t i = 0; i < cell.n_names; i++) {
		const char *name = item_name(cell.names[i], "cell");

		if (name && program_is_known(all, name))
			return true;
	}
	return program_is_known(all, release->program);
}

const char *program_first_name(const struct program *program)
{
	return program->stored.n_cells ? program->stored.cells[0] : program->name;
}

const struct program *program_other(const struct jobs *all, const char *name)
{
	const struct program *program;

	list_walk(program, &all->programs, struct program, node)
		if (strcmp(program->name, name) != 0 &&
		    programs_are_same(all, program->name, name) &&
		    program_is_known(all, program->name))
			return program;
	return NULL;
}

const char *program_present_name(const struct jobs *all, const char *name)
{
	const struct program *other = program_other(all, name);

	return other && !program_is_known(all, name) ? other->name : name;
}

const struct program *program_predecessor(const struct jobs *all,
					  const struct program *program,
					  const struct jobs_stored *wanted)
{
	const struct program *found = program;

	if (program_is_known(all, program->name))
		return program;
	for (size_t i = 0; i < wanted->n_cells; i++) {
		const struct program *other = program_find(all, wanted->cells[i]);

		if (!other)
			continue;
		if (program_is_known(all, other->name))
			return other;
		if (other->stored.is_forgotten && !found->stored.is_forgotten)
			found = other;
	}
	return found;
}

/* ---- its tables ---- */

struct search {
	struct queue *queue;
	const char *store;
};

/* Use the tables in the store of SEARCH. CELL_NOT_FOUND if they are not there. */
static int store_try(struct cell_call *call, void *userdata)
{
	const struct search *search = userdata;
	struct queue *queue = search->queue;
	struct cell_cursor cursor;
	struct tables tables;
	int err = tables_in(call, queue->database, search->store, &tables);

	if (err)
		return err;
	cursor = cell_table_scan(call, tables.runs, &(struct cell_scan){ .limit = 1 });
	(void)cell_cursor_next(&cursor);
	err = cell_cursor_end(&cursor);
	if (!err)
		queue->tables = tables;
	return err;
}

int queue_look_in(struct queue *queue, struct cell_call *call, const char *store)
{
	return cell_call_apart(call, store_try,
			       &(struct search){ .queue = queue, .store = store });
}

int queue_follow(struct queue *queue, struct cell_call *call)
{
	const struct program *program;
	int err;

	if (!*queue->program)
		return 0;
	err = queue_look_in(queue, call, queue->tables.runs->store);
	/* Programs are freed only at the end. */
	list_walk(program, &queue->all->programs, struct program, node)
		if (err == CELL_NOT_FOUND &&
		    programs_are_same(queue->all, program->name, queue->program))
			err = queue_look_in(queue, call, program->name);
	return err;
}

int job_run_get(struct cell_call *call, const struct job *job, const char *id,
		struct run *ret_run)
{
	const struct tables tables = job_tables(job);
	struct cell_error why;
	int err = cell_jobs_run_get(call, &tables, job->stored, id, ret_run);

	if (err != CELL_NOT_FOUND)
		return err;
	why = *cell_error(call);
	if (queue_follow(job->queue, call) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "the runs of %s",
				 job->name);
	if (job->queue->tables.runs != tables.runs)
		return cell_refuse(call, CELL_UNAVAILABLE, "the runs of %s have just moved",
				   job->name);
	return cell_refuse(call, why.code, "%s", why.text);
}
