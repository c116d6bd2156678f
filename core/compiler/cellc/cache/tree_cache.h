/*
 * A cache of libclang's results, below $XDG_CACHE_HOME/cell/cellc/trees. Its key is the
 * outline of the text. So after an edit of a comment or of a function's body, cellc neither
 * loads libclang nor parses.
 */
#pragma once

#include "../source/outline.h"
#include "cache_file.h"

struct tree_cache {
	struct cell_arena *arena;
	struct outline outline;
	struct cache_file file;
	bool is_found;
};

/*
 * Look for the result of clang_parse() with the same arguments. HOME comes from cache_home().
 * *CACHE and *RET live in ARENA.
 */
bool tree_cache_lookup(struct tree_cache *cache, struct clang_tree *ret, const char *text,
		       size_t len, const struct clang_options *options, const char *home,
		       struct cell_arena *arena);

/* Store TREE if the lookup missed. Failures are ignored. */
void tree_cache_store(const struct tree_cache *cache, const struct clang_tree *tree);
