/*
 * Files of the per-user caches, below $XDG_CACHE_HOME/cell/cellc and named by a hash of
 * their key. A file is written under a temporary name and then renamed, so readers never
 * see half of it. When a folder is full, its oldest files are removed.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CACHE_HASH_SIZE 32

struct cache_limits {
	size_t entries; /* in one of 256 folders */
	size_t bytes;   /* in one of 256 folders */
	size_t entry;   /* bytes of one */
};

struct cache_file {
	const char *folder; /* NULL: the cache is off */
	const char *path;
	struct cache_limits limits;
};

/* $XDG_CACHE_HOME, else $HOME/.cache; NULL if neither is absolute. */
const char *cache_home(struct cell_arena *arena);

/*
 * Set the path to HOME/cell/cellc/KIND/HH/HASH. If HOME is NULL, the cache is off. Strings
 * live in ARENA.
 */
void cache_file_locate(struct cache_file *ret, const char *home, const char *kind,
		       const uint8_t hash[CACHE_HASH_SIZE], const struct cache_limits *limits,
		       struct cell_arena *arena);

/* Read the file into ARENA. Returns false if it is missing or empty. */
bool cache_file_read(const struct cache_file *file, struct cell_arena *arena,
		     const uint8_t **ret_bytes, size_t *ret_len);

/* Mark the file as recently used. */
void cache_file_touch(const struct cache_file *file);

/* Write the file. Failures are ignored. */
void cache_file_write(const struct cache_file *file, const void *bytes, size_t len);
