/*
 * The keys of a seal, and the file they are in.
 */
#pragma once

#include <cell/internal/table/seal.h>

/* In memory that is neither swapped nor dumped: sodium_malloc(). */
struct seal_keys {
	_Atomic size_t n;                   /* see seal_rotate() */
	struct seal_key key[SEAL_KEYS_MAX]; /* newest last */
	struct seal_keys *former;           /* that seal_merge() has replaced before these */
};

/*
 * Read PATH into KEYS. 0, -ENOENT if it is not there, another -errno, CELL_DATA_LOSS or
 * CELL_PERMISSION_DENIED.
 */
int seal_file_read(struct seal_keys *keys, const char *path, struct cell_error *err);
/* The same from the TEXT of such a file. PATH is only for messages. */
int seal_file_parse(struct seal_keys *keys, const char *text, const char *path,
		    struct cell_error *err);
/* Put KEYS in the place of what PATH has, durably: after a crash it is the one or the other.
 */
int seal_file_write(const struct seal_keys *keys, const char *path, struct cell_error *err);
