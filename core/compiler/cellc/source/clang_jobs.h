/*
 * Finds the guards that clang has dropped in C++. No script can stand before a clang that is
 * called by its path. So clang records each compilation in a folder, and the check follows.
 *
 * The checks do nothing unless CLANG_JOBS_VARIABLE has a value of clang_jobs_options().
 */
#pragma once

#include "../util/diag.h"

#include <cell/arena.h>

#define CLANG_JOBS_VARIABLE "CCC_OVERRIDE_OPTIONS"

/* The variable's value for a build in the current folder. Warns if nothing can be recorded.
 */
const char *clang_jobs_options(struct cell_arena *arena);

/* Check the records. One stays until it passes, as make does not compile its file again. */
void clang_jobs_check(struct cell_arena *arena, struct diag *diag);

/* This process checks its sources itself, so its compiler need not record them. */
void clang_jobs_stop(struct cell_arena *arena);
