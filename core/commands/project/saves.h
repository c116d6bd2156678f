/*
 * Finds the sources that are saved while make runs. Such a file may be older than an object
 * that lacks its change, so neither make nor a deploy would notice it. The current folder is
 * the project.
 */
#pragma once

#include <cell/arena.h>
#include <stdint.h>

struct saves {
	struct cell_arena *arena;
	int64_t began_ns;
	struct source_state *before; /* sorted by name */
	size_t n_before;
	const char *changed;
};

/* Note the sources before make runs. */
void saves_begin(struct saves *saves, struct cell_arena *arena);

/* Make each changed source newer than all that is written so far. Returns one, or NULL. */
const char *saves_touch(struct saves *saves);
