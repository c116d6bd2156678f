/*
 * .cell/generated: the files of all expansions in one text. cell-lock(5) describes it. Pure.
 *
 * Each line of a file starts with a tag of its declaration, and the first and last line about
 * a declaration never change. So a merge cannot mix the text of two declarations. The locks
 * have the hashes: a file that a merge has spoiled is only a missing answer.
 */
#pragma once

#include "lock.h"

#define PACK_NAME "generated"

struct pack {
	struct pack_file {
		const char *path;       /* "exp/db/struct-account-0123456789abcdef.plan" */
		struct lock_line lines; /* with their tags and ends */
	} * files;
	size_t n;
	unsigned conflict; /* the line of the first conflict marker; 0 = none */
};

/* The expansions that are in use. */
struct pack_uses {
	struct pack_use {
		const char *key;        /* only its first 16 digits count */
		struct lock_line owner; /* "FILE DECLARATION", as a lock spells it */
	} * list;
	size_t n;
	bool is_sorted;
};

/* TEXT must live as long as ARENA. Returns 0, or CELL_INVALID_ARGUMENT ("PATH:LINE: …"). */
int pack_parse(struct pack *ret, const char *text, size_t len, struct cell_arena *arena,
	       struct cell_error *err);

/* The text of the file PATH, in ARENA; NULL if PACK has none. */
const char *pack_get(const struct pack *pack, const char *path, struct cell_arena *arena);

/* Add or replace the file PATH. It belongs to one of USES, or else is left out. */
void pack_put(struct pack *pack, const char *path, const char *text, struct pack_uses *uses,
	      struct cell_arena *arena);

/* The sorted text of PACK, without the files that belong to none of USES. */
const char *pack_text(const struct pack *pack, struct pack_uses *uses,
		      struct cell_arena *arena);

/* Add the `use` lines of a lock's TEXT, which must live as long as USES. */
void pack_uses_add(struct pack_uses *uses, const char *text, struct cell_arena *arena);

/* Whether each file of PACK belongs to one of USES. */
bool pack_uses_cover(struct pack_uses *uses, const struct pack *pack);

/* The use whose key is in PATH, or NULL. */
const struct pack_use *pack_uses_find(struct pack_uses *uses, const char *path);
