/*
 * A cache of the objects of generated translation units, below
 * $XDG_CACHE_HOME/cell/cellc/objects. Without it each link would compile them again. An entry
 * has the object, and the stamps of the headers that it was made from.
 */
#pragma once

#include "../cmdline/compiler.h"
#include "cache_file.h"

struct object_cache {
	struct cell_arena *arena;
	struct cache_file file;
	uint64_t started_ns; /* wall time */
};

/* Locate the entry for TEXT, compiled with WORDS. Never fails: an error turns the cache off.
 */
void object_cache_init(struct object_cache *cache, const char *text, const char *const *words,
		       const struct compiler *compiler, struct cell_arena *arena);

/* Write the entry's object to the path OBJECT. False if there is no valid entry. */
bool object_cache_restore(const struct object_cache *cache, const char *object);

/*
 * Store the file OBJECT. DEPFILE is what -MD has written: the object, the source, and then
 * the headers. Failures are ignored.
 */
void object_cache_store(const struct object_cache *cache, const char *object,
			const char *depfile);
