/* What a bundle needs of a machine: architecture, libraries, an interpreter. Blocks. */
#pragma once

#include "inventory.h"

/*
 * Add the needs to CONTENT, whose files are in FOLDER. PROGRAM is the path of an entry, a
 * path in /usr, or a command's name. Returns 0 or CELL_FAILED_PRECONDITION.
 */
int needs_record(struct registry_inventory *content, const char *folder, const char *program,
		 bool is_python, struct cell_error *err);

/* The real path of the interpreter NAME, as a sandbox finds it; or NULL. */
const char *needs_command_find(const char *name);

/* Whether this machine meets them: 0, or CELL_FAILED_PRECONDITION with what to install. */
int needs_check(const struct registry_inventory *content, struct cell_error *err);
