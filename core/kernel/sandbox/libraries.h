/*
 * Cell's shared libraries. A cell's runpath leads nowhere inside the sandbox, or from a copy
 * of its program, so every cell is told where they are.
 */
#pragma once

#include <stddef.h>

#include <cell/arena.h>
#include <cell/error.h>

#include "argv.h"

#define LIBRARIES_MAX 2

struct libraries {
	const char *folder; /* it holds only links to them; NULL: there are none */
	struct sandbox_library at[LIBRARIES_MAX + 1]; /* the last may be the launcher */
	size_t n;
};

/*
 * Find those of this installation. There are none if they are in a folder of the system,
 * where the loader finds them itself. The texts are in ARENA. Returns 0 or -ENOMEM.
 */
int libraries_find(struct libraries *ret, struct cell_arena *arena, struct cell_error *err);

/* Show the launcher beside them, and return its path in ARENA. NULL: no memory. */
const char *libraries_add_launcher(struct libraries *libraries, struct cell_arena *arena);
