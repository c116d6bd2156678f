/*
 * A cell declares its facts in NAME.facts, beside its manifest: see cell-facts(5).
 *
 * The build puts the facts of all shipped cells into libcell. So commands and sandboxed cells
 * need no file, and also know the cells that are not installed. A new section or key needs no
 * change here. Only cellcore reads the files, since it may be older than the cells.
 *
 * A user's cell may have the name of a shipped one. It has none of its facts, so ask:
 *   about a cell of the node   facts_shipped(), unless cellcore's CellInfo says `of_user`
 *   about a handler's caller   facts_of_caller()
 *   about an outgoing call     cell_fact() of <cell/facts.h>, also in run-time libraries
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>

/* The words of `[cell] roles`. */
enum facts_role {
	ROLE_FRONT_DOOR = 1 << 0,
	ROLE_TICKET_ISSUER = 1 << 1,
	ROLE_DELIVERER = 1 << 2,
	ROLE_COLLECTOR = 1 << 3,
	ROLE_TABLE_KEEPER = 1 << 4,
	ROLE_NO_TICKET = 1 << 5,
	ROLE_APPLICATION = 1 << 6,
	ROLE_TABLE_USER = 1 << 7,
	ROLE_AUDITOR = 1 << 9
};

/* One "key = value". Lines that continue it are joined by a space. A key may repeat. */
struct fact {
	const char *section, *key, *value;
};

struct facts {
	const char *name;
	unsigned roles;           /* enum facts_role */
	const struct fact *items; /* in the file's order */
	size_t n_items;
};

/* ---- Pure. FACTS may be NULL, which has no facts. ---- */

/* All shipped cells, by name: the first if FACTS is NULL, and NULL after the last. */
const struct facts *facts_next(const struct facts *facts);

/* A cell with `[cell] second-name` also runs with this behind its name. */
#define SECOND_NAME_SUFFIX "-shipped"

/* Return the facts of the shipped cell NAME or NAME@NODE, by either name; or NULL. */
const struct facts *facts_shipped(const char *name);

/* The first value of KEY in SECTION, or NULL. */
const char *facts_get(const struct facts *facts, const char *section, const char *key);

/* Whether WORD is one of the words of that value. */
bool facts_have(const struct facts *facts, const char *section, const char *key,
		const char *word);

bool facts_have_role(const struct facts *facts, enum facts_role role);

/* Whether each node's instance keeps other data. */
static inline bool facts_have_node_data(const struct facts *facts)
{
	return facts_get(facts, "cell", "node-data");
}

/* Whether a user's cell may take the name of this shipped cell. False for NULL. */
bool facts_give_way(const struct facts *facts);

/* Those of the caller of the handler CALL. NULL unless that is a shipped cell. */
struct cell_call;
const struct facts *facts_of_caller(const struct cell_call *call);

/* Whether that caller is the shipped cell NAME. */
bool facts_caller_is(const struct cell_call *call, const char *name);

/* ---- Files. These may block. ---- */

/* An arena of this size holds the facts of one cell. */
#define FACTS_ARENA_BYTES (1 << 20)

/*
 * Read the facts of the cell NAME, from the folder of the file MANIFEST, into ARENA. Unknown
 * roles are skipped. Without a file, `items` is NULL.
 * Returns 0, CELL_INVALID_ARGUMENT or -errno.
 */
int facts_read(struct facts *ret, const char *name, const char *manifest,
	       struct cell_arena *arena, struct cell_error *err);

/* Whether a file beside MANIFEST declares roles. They may not count. */
struct cell_manifest;
bool facts_declare_roles(const struct cell_manifest *manifest);

/*
 * A user's cell always has its state in STATEDIR/NAME. A shipped cell has it in
 * STATEDIR/NAME.shipped, with two exceptions that use STATEDIR/NAME: a cell whose name is
 * reserved, and a cell with `[cell] plain-state` while NAME.shipped does not exist.
 */
#define SHIPPED_STATE_SUFFIX ".shipped"

/* The text after STATEDIR/NAME for the shipped cell with FACTS: that suffix, or "". */
const char *facts_state_suffix(const struct facts *facts, const char *statedir);
