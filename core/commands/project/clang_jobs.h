/*
 * Finds the guards that clang has dropped in C++. No script can stand before a clang that is
 * called by its path. So clang records each compilation, and the check follows make. The
 * current folder is the project.
 */
#pragma once

#include <cell/arena.h>

/* NAME=VALUE for make's environment, in ARENA. NULL if the project is read-only. */
const char *clang_jobs_variable(struct cell_arena *arena);

/*
 * Check the records, and print the errors. Each command follows the N words of PREFIX. A
 * record stays until it passes, as make does not compile its file again. Returns an exit
 * status.
 */
int clang_jobs_check(const char *const *prefix, size_t n, struct cell_arena *arena);
