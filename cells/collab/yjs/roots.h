/* yrs finds a root by a C string. So a root with a NUL in its name needs another one. Pure.
 */
#pragma once

#include "update.h"

/*
 * Replace each NUL in the names of UPDATE's roots by U+FFFD and "0000", as in keys. The new
 * bytes are in ARENA. Returns 0 or -ENOMEM.
 */
int roots_rename(struct update *update, struct cell_arena *arena, struct cell_error *err);
