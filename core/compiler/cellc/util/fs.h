/*
 * Reads, replaces, lists and locks files. A file whose contents would not change is not
 * written, so that make does not rebuild.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>

/* Of a user's C file that cellc searches. */
#define FS_SOURCE_MAX (16 * 1024 * 1024)

/*
 * The content of PATH, NUL-terminated, in ARENA. Returns 0, -ENOENT without a text in ERR,
 * -EFBIG if it has more than MAX bytes, or -errno.
 */
int fs_read(const char *path, size_t max, struct cell_arena *arena, char **ret_text,
	    size_t *ret_len, struct cell_error *err);

/* The same for files that people edit. Normalizes the encoding; see decoder.h. */
int fs_read_text(const char *path, size_t max, struct cell_arena *arena, char **ret_text,
		 size_t *ret_len, struct cell_error *err);

/*
 * Replace PATH atomically with TEXT, and create missing parent folders. Does nothing if the
 * contents are equal. Returns 0 or -errno.
 */
int fs_write(const char *path, const char *text, size_t len, struct cell_error *err);

/* The same, but keeps the old file's mtime, so that make sees no change. */
int fs_write_same_mtime(const char *path, const char *text, size_t len,
			struct cell_error *err);

/* Names in PATH that end in SUFFIX, sorted; an absent folder has none. */
int fs_list(const char *path, const char *suffix, struct cell_arena *arena,
	    const char ***ret_names, size_t *ret_n, struct cell_error *err);

/*
 * Create the folder PATH if needed, and wait for its lock. Returns a descriptor that holds
 * the lock until it is closed, or -errno.
 */
int fs_lock(const char *path, struct cell_error *err);
