/*
 * A mutex on header files. When several cellc processes (make -j) meet the same header, one
 * asks the cells. The others wait and then find the answer in .cell.
 */
#pragma once

#include <cell/arena.h>

struct header_mutex {
	int *fds;
	size_t n;
};

/*
 * Lock the N files at PATHS, skipping those that cannot be opened. Gives up after 35 s: the
 * holder probably hangs, and asking twice does no harm. header_mutex_unlock() or exiting
 * releases the locks.
 */
void header_mutex_lock(struct header_mutex *ret, const char **paths, size_t n,
		       struct cell_arena *arena);
void header_mutex_unlock(struct header_mutex *mutex);
