/*
 * The user's trust list: the keys whose packages and macro providers may run.
 * cell-trust(5) has the format. A key is spelled "ed25519:" and 64 lower-case hex digits.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>

#define TRUST_KEY_PREFIX "ed25519:"
#define TRUST_FORMAT     "cell-trust"
#define TRUST_VERSION    "1"
#define TRUST_HEADER     TRUST_FORMAT " " TRUST_VERSION
#define TRUST_NAME_MAX   128
#define TRUST_LIST_MAX   (1024 * 1024)
/* Stands for the key of a cell that came in no package. */
#define TRUST_LOCAL "local"
/* Beside an installed manifest, a file with this suffix holds the key of its release. */
#define TRUST_SIGNER_SUFFIX ".signer"

struct trust_entry {
	const char *key;
	const char *name; /* the user's own for the key's holder; may be "" */
	unsigned line;    /* from 1 */
};

struct trust_list {
	const char *path;
	const char *text; /* UTF-8 with '\n' line ends; "" if there is no file */
	struct trust_entry *entries;
	size_t n_entries;
};

bool trust_key_is_valid(const char *key);
/* One line of UTF-8, of at most TRUST_NAME_MAX bytes, with no space at either end. */
bool trust_name_is_valid(const char *name);

/*
 * Parse TEXT, which stays. Pure; the result lives in ARENA.
 * Returns 0, -ENOMEM, or CELL_INVALID_ARGUMENT naming PATH and the line.
 */
int trust_parse(struct trust_list *ret, const char *path, const char *text,
		struct cell_arena *arena, struct cell_error *err);

/* Read the user's list. A missing file is an empty list. Returns as above, or -errno. */
int trust_read(struct trust_list *ret, struct cell_arena *arena, struct cell_error *err);

/* NULL: KEY is not trusted. */
const struct trust_entry *trust_find(const struct trust_list *list, const char *key);

/*
 * Returns 0 if KEY is TRUST_LOCAL or on the user's list, CELL_PERMISSION_DENIED if it is not,
 * or an error of trust_read(). It reads no file for TRUST_LOCAL.
 */
int trust_check(const char *key, struct cell_error *err);

/*
 * The key that signed the package of the manifest at PATH, as the installer has recorded it,
 * or TRUST_LOCAL. It lives in ARENA. Returns 0, CELL_DATA_LOSS or -errno.
 */
int trust_signer_of(const char *path, struct cell_arena *arena, const char **ret_key,
		    struct cell_error *err);
