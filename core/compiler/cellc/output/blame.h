/*
 * Explains compiler errors with notes: which attribute generated the faulty code, or which
 * one should have declared a missing function.
 */
#pragma once

#include "../expand/expand.h"

/*
 * Say notes to DIAG for MESSAGES (LEN bytes), which a compiler has said in English about UNIT:
 *
 * - one for each piece of EXPANSION in whose file a place is, at the attribute or the argument
 *   of it that the line is made for;
 * - for a function that is not declared and whose name begins with that of a struct, which
 *   functions the attributes of the struct declare; or that PROJECT has switched them off, or
 *   that there are none.
 */
void blame_say(const char *messages, size_t len, const struct unit *unit,
	       const struct expansion *expansion, const struct project *project,
	       struct cell_arena *arena, struct diag *diag);

/* Say those errors of MESSAGES that are in providers' code, and whose it is. Returns how
 * many. */
size_t blame_hidden(const char *messages, size_t len, const struct expansion *expansion,
		    struct cell_arena *arena, struct diag *diag);
