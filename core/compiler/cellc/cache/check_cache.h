/*
 * Remembers generated code in which the compiler has found no hidden error, below
 * $XDG_CACHE_HOME/cell/cellc/checked. That code sees only the declarations of its source. So
 * after an edit of a comment or of a function's body, the compiler runs once, not twice.
 */
#pragma once

#include "../cmdline/compiler.h"
#include "../output/splice.h"
#include "cache_file.h"

/*
 * Locate the entry for SPLICE in UNIT, which is parsed. The cache is off if the tree cache
 * was. Strings live in ARENA.
 */
void check_cache_locate(struct cache_file *ret, const struct unit *unit,
			const struct splice *splice, const struct command_line *line,
			const struct compiler *compiler, struct cell_arena *arena);

bool check_cache_has(const struct cache_file *file, struct cell_arena *arena);
void check_cache_add(const struct cache_file *file);
