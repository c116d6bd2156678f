/* The full name of a document is "PROGRAM/KIND/ID". Pure. */
#pragma once

#include <collab.cell.h>

/* Results are in ARENA. Both return 0, CELL_INVALID_ARGUMENT or -ENOMEM. */
int name_join(const struct collab_name *name, struct cell_arena *arena, const char **ret_text,
	      struct cell_error *err);
int name_split(const char *text, struct cell_arena *arena, struct collab_name *ret_name,
	       struct cell_error *err);
