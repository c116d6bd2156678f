/* Finds the run-time libraries that macros name as -lcell-NAME. See cell-providers(7). */
#pragma once

#include "../cmdline/command.h"

/* The linker searches these without being told. */
#define LINK_SYSTEM_FOLDERS "/usr/local/lib:/usr/lib"

#define LINK_RUNTIME_PREFIX "-lcell-"

/* Whether INPUT is libcell itself, in any of its forms. */
bool link_is_libcell(const struct command_input *input);

/* The file that -lNAME means in the folders of LINE's -L, or NULL. It lives in ARENA. */
const char *link_search(const struct command_line *line, const char *name,
			struct cell_arena *arena);

/*
 * The word that makes the linker find the library of FLAG: a path, or FLAG itself. NULL if it
 * is in no folder that we know. The linker may know more.
 */
const char *link_runtime_find(const struct command_line *line, const char *flag,
			      struct cell_arena *arena);
