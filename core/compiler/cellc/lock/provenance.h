/*
 * Records which build of a provider gave the answers in .cell. A new build is asked again,
 * because it may generate other code with the same signatures. The file,
 * .cell/state/programs/NS, is local and not for version control.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>

struct provenance {
	const char *id;    /* the build id in hexadecimal; "" = none */
	const char **keys; /* of the uses that it answered */
	size_t n_keys;
};

/* Read PATH into ARENA. The result is empty if the file is missing or invalid. */
struct provenance provenance_read(const char *path, struct cell_arena *arena);

/* Whether the build ID gave the answer with KEY. */
bool provenance_has(const struct provenance *provenance, const char *id, const char *key);

/* With more keys than this, the file starts empty again. */
#define PROVENANCE_KEYS_MAX 100000

/*
 * Record in PATH that the build ID answered KEYS. Drops the keys in OLD, and all keys of
 * another build. The caller holds the lock of .cell. Returns 0 or -errno.
 */
int provenance_write(const char *path, const char *id, const char *const *keys, size_t n_keys,
		     const char *const *old, size_t n_old, struct cell_error *err);
