/*
 * cellc --with-cell, for CMake and Meson: adds to a command what cell.mk adds to its own.
 */
#pragma once

#include "../cmdline/compiler.h"

/*
 * Add Cell's headers to LINE if it compiles, and Cell's libraries if it links a program.
 * The new line lives in ARENA. Returns 0 or -errno.
 */
int with_cell_extend(struct command_line *line, const struct compiler *compiler,
		     struct cell_arena *arena, struct cell_error *err);

/*
 * Refuse SOURCE, which has attributes, if it is in no project. Its locks would go into the
 * build folder, and be deleted with that. Returns 0, CELL_NOT_FOUND, or as project_find().
 */
int with_cell_check_source(const char *source, struct cell_arena *arena,
			   struct cell_error *err);
