/*
 * Finds values that stand in place of a condition of db::find, such as `.age = 18`.
 *
 * <cell/find.h> leads each into an empty array. clang refuses that. gcc only warns, and no
 * option makes just that warning an error. But its note names the array.
 */
#pragma once

#include "../util/diag.h"

#include <cell/arena.h>

/* Whether the expanded TEXT of LEN bytes has the conditions. */
bool bare_values_are_possible(const char *text, size_t len);

/* Say an error for each such note in gcc's MESSAGES. Returns how many. */
size_t bare_values_say(const char *messages, size_t len, struct cell_arena *arena,
		       struct diag *diag);
