/*
 * Deletes the runs of removed programs from this cell's own table: proto/ops_erase.proto.
 * Those are of schedules, and of programs without tables. Such runs have no steps.
 */
#include "jobs.h"

#include <cell/extend.h>
#include <cell/internal/deliver.h>
#include <cell/internal/erase.h>

/* In one commit. */
#define RUNS_MAX 256

struct erasing {
	const struct cell_table *runs;
	const char *prefix; /* "PROGRAM/" */
	bool only_lists;
	size_t n; /* found in the last step */
};

static int erase_some(struct cell_call *call, void *userdata)
{
	struct erasing *it = userdata;
	struct cell_cursor cursor =
		cell_table_scan(call, it->runs,
				&(struct cell_scan){
					.from = &(struct run){ .job = it->prefix },
					.n_from = 1,
					.limit = it->only_lists ? 1 : RUNS_MAX });
	const struct run *run;
	int err = 0, ended;

	it->n = 0;
	while (!err && (run = cell_cursor_next(&cursor)) &&
	       starts_with(run->job, it->prefix)) {
		it->n++;
		if (!it->only_lists)
			err = cell_table_delete(call, it->runs, run);
	}
	ended = cell_cursor_end(&cursor);
	return err ?: ended;
}

static int erase_commit(struct cell_call *call, void *erasing)
{
	return cell_atomically(call, erase_some, erasing);
}

static int runs_erase(struct cell_call *call, struct erasing *it, const char *program,
		      struct ops_erased *out)
{
	const char *item = cell_arena_printf(cell_arena(call), "runs of %s", program);
	int err;

	it->prefix = cell_arena_printf(cell_arena(call), "%s/", program);
	if (!it->prefix)
		return no_memory(cell_error_slot(call), "a name");
	err = cell_call_apart(call, erase_commit, it);
	/* No job has ever run here. */
	if (err == CELL_NOT_FOUND)
		return 0;
	if (!err && it->n)
		err = erased_add(call, out, item, NULL);
	while (!err && it->n == RUNS_MAX)
		err = cell_call_apart(call, erase_commit, it);
	return err;
}

static int erase(struct cell_call *call, void *all, const struct ops_erasure *in,
		 struct ops_erased *out)
{
	struct erasing it = { .only_lists = in->only_lists };
	int err = erasure_check(call);

	if (!err)
		err = cell_own_table_of(call, &cell_jobs_runs, "celldb", JOBS_CELL, &it.runs);
	for (size_t i = 0; !err && i < in->n_programs; i++) {
		const struct program *program = program_find(all, in->programs[i]);

		err = runs_erase(call, &it,
				 program ? program_first_name(program) : in->programs[i],
				 out);
		if (!err && !in->only_lists)
			err = mesh_erase(call, all, it.prefix)
				      ?: program_erase(all, call, in->programs[i]);
	}
	return err;
}

int jobs_erase_serve(struct cell_call *call, struct jobs *all)
{
	static const struct ops_eraser_handlers handlers = { .erase = erase };

	return cell_serve(call, &ops_eraser_service, &handlers, all);
}
