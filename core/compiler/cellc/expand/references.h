/*
 * References between tables that different source files declare. The database only knows
 * which tables it has; whether the program still declares them is for cellc to say.
 */
#pragma once

#include <cell/arena.h>
#include "macro.cell.h"
#include "table.cell.h"

/* A reference to a table that its translation unit does not declare. */
struct reference {
	const char *ns;
	const struct table_table *table;
	const char *member, *target;
	const char *state;   /* the id of the target's state */
	const char *renamed; /* the table of this unit that is renamed from TARGET; or NULL */
	size_t declared;     /* the index of TABLE */
};

/* The table that DECLARED is, in ARENA; NULL if it is something else. */
const struct table_table *references_table(const struct macro_declared *declared,
					   struct cell_arena *arena);

/* Whether celldb keeps TABLE on several nodes, in any mode. */
bool references_is_replicated(const struct table_table *table);

/* The id of the state of the table NAME of STORE, as locks and catalogues have it. */
const char *references_state(const char *store, const char *name, struct cell_arena *arena);

/* Whether the provider of NS has the table with the state ID. CATALOGS may be NULL. */
bool references_exists(const struct macro_macros *catalogs, const char *ns, const char *id);

/* The digest of the state ID in CATALOGS, in hexadecimal; "" if none has it. */
const char *references_digest(const struct macro_macros *catalogs, const char *id,
			      struct cell_arena *arena);

/* The references among the N of DECLARED that lead elsewhere, in ARENA. Returns how many. */
size_t references_open(const struct macro_declared *declared, size_t n,
		       struct cell_arena *arena, const struct reference **ret);

/*
 * A C source or header below ROOT that declares the table NAME of NS, relative to ROOT; NULL
 * if there is none. It reads the files as they are written, but not the N in EXCEPT.
 */
const char *references_source(const char *root, const char *ns, const char *name,
			      const char *const *except, size_t n, struct cell_arena *arena);
