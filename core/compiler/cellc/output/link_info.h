/*
 * Turns an expansion into the ELF notes that the link step needs.
 */
#pragma once

#include "../cmdline/command.h"
#include "../expand/expand.h"

/*
 * C source to append to the expanded text of UNIT. It has a note for each type that got
 * fields, each generated unit (with the options of LINE), and each library. Each note names
 * SOURCE. Lives in ARENA; NULL if out of memory.
 */
const char *link_info_source(const struct unit *unit, const struct expansion *expansion,
			     const struct command_line *line, const char *source,
			     struct cell_arena *arena);
