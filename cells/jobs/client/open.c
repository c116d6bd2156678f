/*
 * A program's tables, and the names that its jobs and signals have in them. The first name of
 * each never changes, so a process asks only once.
 */
#include "attempt.h"

#include <cell/cell.h>
#include <cell/extend.h>

/* The program learns of renames, and lists its signals even if it waits for none. */
CELL_JOBS_NOTE("signals", "");

struct known {
	struct cell_arena arena;
	struct jobs_names names;
	bool has_names;
	const char *store;
};

static void known_end(void *state)
{
	cell_arena_deinit(&((struct known *)state)->arena);
}

static const struct cell_slot slot = { .size = sizeof(struct known),
				       .is_shared = true,
				       .on_end = known_end };

static int names_fetch(struct cell_call *call, void *userdata)
{
	struct known *known = userdata;
	struct jobs_names names = { 0 };
	struct cell_bytes bytes = { 0 };
	int err =
		jobs_list_renamed(call, &(struct jobs_query){ .job = known->store }, &names);

	/* A deploy renames nothing while a node has such a cell. */
	if (err == CELL_UNIMPLEMENTED)
		err = 0;
	if (err)
		return cell_wrap(cell_error_slot(call), err,
				 "asking for the names of its jobs");
	/* Another call may have been faster. */
	if (known->has_names)
		return 0;
	err = cell_jobs_encode(call, cell_arena(call), &jobs_names_type, &names, &bytes);
	if (err)
		return err;
	err = jobs_names_type.decode(&known->names, bytes.at, bytes.len, 0, &known->arena,
				     cell_error_slot(call));
	known->has_names = !err;
	return err;
}

int cell_jobs_open(struct cell_call *call, const char *job, struct tables *ret_tables,
		   struct jobs_names *ret_names)
{
	struct known *known = cell_slot_get(call, &slot);
	int err;

	if (!known)
		return -ENOMEM;
	err = cell_jobs_tables(call, ret_tables);
	if (err)
		return err;
	if (!known->has_names) {
		known->store = ret_tables->runs->store;
		/* That is no part of the caller's transaction. */
		err = cell_call_apart(call, names_fetch, known);
		if (err)
			return err;
	}
	ret_tables->job_name = job;
	*ret_names = known->names;
	return 0;
}
