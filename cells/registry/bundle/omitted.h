/*
 * Handlers, hooks and tables that a link has left in an archive of the project. Nobody knows
 * which archives a link without cellc has read, so all in the project's folder count.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct omission {
	const char *kind, *name; /* as in <cell/internal/registration.h> */
	const char *archive;     /* below the folder */
	/* It is a handler of a service that the program has, and no other program has it. */
	bool is_certain;
};

/*
 * What PROGRAM lacks of the archives in FOLDER, in the memory of memory.h. It leaves out what
 * belongs to another program there. Returns how many. Blocks.
 */
size_t omitted_find(const char *folder, const char *program, struct omission **ret_all);
