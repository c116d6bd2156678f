/*
 * A cache of commands whose sources have no cell attributes, below
 * $XDG_CACHE_HOME/cell/cellc/seen. An entry has the stamps of all paths that the survey
 * looked up. On a hit, cellc stats the files instead of reading them.
 */
#pragma once

#include "../plain/survey.h"
#include "cache_file.h"

/* Entries in each of 256 folders: about 200 MB in all, at 100 files an entry. */
#define PLAIN_CACHE_ENTRIES_MAX 64
/* A file newer than this could change again without getting a new timestamp. */
#define PLAIN_CACHE_SETTLED_NS 50000000

struct plain_cache {
	struct cell_arena *arena;
	struct cache_file file;
	uint64_t started_ns; /* wall time */
};

/*
 * Locate the entry for LINE. Call it before the survey. HOME comes from cache_home(). Results
 * live in ARENA. Never fails: any error turns the cache off.
 */
void plain_cache_init(struct plain_cache *cache, const char *home,
		      const struct command_line *line, const struct compiler *compiler,
		      struct cell_arena *arena);

/* Whether a valid entry says that the sources have no attributes. */
bool plain_cache_lookup(const struct plain_cache *cache);

/* Store the PATHS of a survey that found no attributes, unless a file has just changed. */
void plain_cache_store(const struct plain_cache *cache, const struct survey_path *paths);
