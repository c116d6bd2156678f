/*
 * A build of a deployed program changes no table. So until a link succeeds, nothing knows the
 * numbers that it has given to new members. The next compilation of the source takes them
 * back, and a member that was never linked leaves no trace.
 *
 * .cell/state/unlinked has the locks from before and after such a compilation. Nothing is
 * taken back unless cellc has linked in the project, since it sees no other link succeed.
 * These files only spare a question, so errors are ignored.
 */
#pragma once

#include "../cmdline/command.h"
#include "save.h"

/* Keep the locks of TRACE. SOURCE is relative to the project's root. */
void unlinked_record(const struct project *project, const char *source,
		     const struct save_trace *trace, struct cell_arena *arena);

/* Call it before the sources of LINE are looked at. */
void unlinked_undo(const struct command_line *line, struct cell_arena *arena);

/* Whether the outcome of the link LINE matters. */
bool unlinked_has_records(const struct command_line *line, struct cell_arena *arena);
/* Call it after each link. */
void unlinked_settle(const struct command_line *line, bool is_linked,
		     struct cell_arena *arena);
