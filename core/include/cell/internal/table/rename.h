/*
 * Tables and columns that change their names, forwards and back. Pure.
 *
 * A database keeps every declaration that a table has had. They tell which names belong to
 * one column, so an older source finds its values, though it says nothing of the later
 * rename.
 */
#pragma once

#include <cell/internal/table/schema.h>

struct macro_declared;

/* The declarations that one table has had; the current one is the first. */
struct lineage {
	const struct table_table *versions;
	size_t n;
};

/* Whether renames gave column NUMBER both names, A and B. LINEAGE may be NULL. */
bool lineage_joins(const struct lineage *lineage, uint32_t number, const char *a,
		   const char *b);

/*
 * A renamed enumerator gives up its name. So a table lists it among its dropped names, as
 * "OLD=NEW", which no column can be called.
 */
#define RENAME_VALUE_FORMAT "%s=%s"

/* Whether TABLE or its LINEAGE (may be NULL) renames the enumerator A to B, or B to A. */
bool rename_joins_values(const struct table_table *table, const struct lineage *lineage,
			 const char *a, const char *b);

/* A declaration that the database has derived from others. */
struct derived {
	struct schema *schema; /* for schema_free(); NULL = there is none */
	const uint8_t *body;   /* in the arena */
	size_t len;
};

/*
 * TABLE after the table FROM got the name and store of TO: TABLE is that table, or refers to
 * it. Returns as schema_new().
 */
int rename_derive(struct derived *ret, const struct table_table *table, const char *from,
		  const struct table_table *to, struct cell_arena *arena,
		  struct cell_error *err);

/* "renamed table post to article", in ARENA; NULL without memory. */
const char *rename_print(const struct table_table *from, const struct table_table *to,
			 struct cell_arena *arena);

/* Whether DECLARED is the table NAME of STORE. Leaves ARENA as it was. */
bool rename_is_declared(const struct macro_declared *declared, const char *store,
			const char *name, struct cell_arena *arena);

/* The refusal of a program that declares a table under its new name and its former one. */
#define RENAME_STILL_TEXT "'%s' is still a table of the program"
#define RENAME_STILL_NOTE                                                                    \
	"rename it first; remove this attribute before a new table takes the old name"

/* ---- to another store ---- */

/* The store of PATH, "STORE/NAME", in ARENA; NULL without memory. */
const char *rename_split(const char *path, struct cell_arena *arena, const char **ret_name);
/* 0 if the program CELL may take TABLE, else CELL_PERMISSION_DENIED. NS is for the advice. */
int rename_check_taker(const struct table_table *table, const char *cell, const char *ns,
		       struct cell_error *err);
/* Whether a reference joins two tables. They can only move together. */
bool rename_is_joined(const struct table_table *a, const struct table_table *b);
/* Whether DECLARED takes TABLE into the store of TO. Leaves ARENA as it was. */
bool rename_is_taken(const struct macro_declared *declared, const struct table_table *table,
		     const struct table_table *to, struct cell_arena *arena);
/* Whether the table has ever been at PATH. */
bool lineage_was_at(const struct lineage *lineage, const char *path);

#define RENAME_GONE_TEXT "table %s/%s has moved to %s/%s; remove it from this program"
#define RENAME_JOINED_TEXT                                                                   \
	"a reference joins '%s' and '%s': move both in one source file, or remove it first"
