/*
 * ELF notes for what has one name in a whole program, though each source file may declare
 * it: tables, handlers, their messages, and the attributes of a service. The link compares
 * them.
 */
#pragma once

#include "../expand/expand.h"
#include "elf_note.h"

/*
 * The notes of UNIT, in ARENA and without their `source`. Returns how many. IS_BRIEF leaves
 * out those that only explain an error of the linker or of the program's start.
 */
size_t link_names_notes(const struct unit *unit, const struct expansion *expansion,
			bool is_brief, struct cell_arena *arena, const struct elf_note **ret);

/* As cell_macro_service() decides it for providers; "" is the program's only service. */
const char *link_names_service(const struct macro_plan_request *request);
