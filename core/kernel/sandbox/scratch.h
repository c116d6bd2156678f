/*
 * A cell's temporary folder in the mode landlock, which has no private /tmp. It is
 * RUNDIR/tmp/CELL. The cell's instances share it, and each holds a lock on it.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>

struct scratch {
	const char *path; /* NULL: there is none */
	int fd;
};

/* Open the folder of CELL, and make it if it is missing. Returns 0 or -errno. */
int scratch_open(struct scratch *ret, const char *rundir, const char *cell,
		 struct cell_arena *arena, struct cell_error *err);

/*
 * Lock the folder, and first empty it if no other instance runs. It holds what a cell has
 * left, so call this only with that cell's rights. Returns 0 or -errno.
 */
int scratch_take(const struct scratch *scratch, struct cell_arena *arena,
		 struct cell_error *err);
