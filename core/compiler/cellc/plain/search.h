/*
 * Where the compiler looks for headers. The command line names some folders. The compiler
 * is asked for its own, and the answer is cached below $XDG_CACHE_HOME/cell/cellc/compilers.
 */
#pragma once

#include "../cache/entry.h"

/* The lists end with NULL, and have no order. */
struct search {
	const char *const *folders; /* also those that do not exist yet */
	const char *const *forced;  /* headers that are read before the source */
};

/* Add the compiler and the variables that change its search to KEY. */
void search_key_add(struct entry_key *key, const struct compiler *compiler);

/*
 * Fill *RET for LINE. May run the compiler. HOME comes from cache_home(). Results live in
 * ARENA. Returns false if an option or the compiler may read headers from elsewhere.
 */
bool search_find(struct search *ret, const struct command_line *line,
		 const struct compiler *compiler, const char *home, struct cell_arena *arena);
