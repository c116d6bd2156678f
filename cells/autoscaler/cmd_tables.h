/* The tables that a program declares, for cmd_check_*.c and cmd_engines.c. */
#pragma once

#include "cmd_check.h"

#include "macro.cell.h"
#include "ops_rules.cell.h"

#include <cell/internal/table/engine.h>
#include <cell/internal/table/schema.h>

struct table {
	struct macro_declared declared;
	struct macro_declared checked; /* the same, with the names that a database has now */
	struct schema *schema;
	const struct ops_renamed *renamed; /* see tables_set_names(); or NULL */
	const struct ops_renamed *cell;    /* the same for its cell */
	struct cell_error harm; /* to the stable version, if the table is migrated */
	const char *advice;     /* how to avoid that harm; may be "" */
	const struct macro_declared
		*other_mode;    /* the stable version's, if its mode differs */
	const char *lost_value; /* "GIFT of item.kind": the stable version has it; or NULL */
	unsigned n_searched, n_unsearched; /* the databases, for such values */
	const char *owner; /* a node that lets only its own deploys search; or NULL */
	bool loses_null;   /* it requires a column that is nullable in the stable version */
	bool is_reported;
};

struct tables {
	struct table *at;
	size_t n;
};

/* Call tables_deinit() also after a failure. */
int tables_parse(struct command *command, const struct program *program,
		 struct tables *tables, struct cell_error *err);
void tables_deinit(struct tables *tables);

/* BODY is the encoded table NAME of the namespace NS. */
struct macro_declared table_declare(struct command *command, const char *ns, const char *name,
				    struct cell_bytes body);

/* Whether the old version's table A is the new one's B. */
bool table_is_same(const struct table *a, const struct table *b);

/* Whether one of TABLES is in ENGINE. */
bool tables_use(const struct tables *tables, const struct facts *engine);

/* Whether each node has its own rows of TABLE. */
bool table_is_local(const struct table *table);

bool table_loses_null(const struct schema *old, const struct schema *next);

/* The first enumerator, alternative or wide number of OLD that NEXT lacks, as for
 * `lost_value`; or NULL.
 */
const char *table_lost_value(struct command *command, const struct schema *old,
			     const struct schema *next);

/*
 * Add to HARMS if DATABASE has values that TABLE's older types cannot hold. Returns false if
 * it could not search for them. Blocks.
 */
bool table_check_values(struct command *command, const char *database,
			const struct table *table, struct strbuf *harms);

/* If DATABASE has had TABLE, and has dropped a column of it, add the remedy to HARMS. Blocks.
 */
void table_advise_dropped(struct command *command, const char *database,
			  const struct table *table, struct strbuf *harms);

/* A table that exists, and that a deploy may change. */
struct changed_table {
	const char *database;      /* "CELL" or "CELL@NODE" */
	const struct schema *now;  /* as the database has it */
	const struct schema *next; /* as the new version declares it */
	bool keeps_columns; /* it has had that declaration, so only its name may change */
};

/* Call VISIT for each such table of CELL in the namespace NS. Blocks. */
int table_changes_each(struct command *command, const struct planned *cell, const char *ns,
		       void (*visit)(const struct changed_table *change, void *userdata),
		       void *userdata);

/* False only if NODE says that it has no rows of TABLE; with "", each node. Blocks. */
bool holders_may_exist(struct command *command, const struct table *table, const char *node);

/* The keys of ENGINE on the node NAME; NULL if it has none yet, or does not say. Blocks. */
struct ops_node_keys;
const struct ops_node_keys *holder_keys(struct command *command, const char *name,
					const struct facts *engine);

/* Where a program keeps its events and buckets. */
struct own_data {
	const struct facts *engine; /* NULL: it has none, or several engines may have them */
	bool is_local;
};

/* Blocks. */
struct own_data own_data_read(struct command *command, const struct program *program);

/* ---- cmd_table_names.c ---- */

/* Give TABLES the other names that their VERSION lists. That may be NULL. */
void tables_set_names(struct tables *tables, const struct ops_declarations *version);

/* Whether TABLE has the name of OTHER, or is renamed from it or to it. */
bool table_has_name_of(const struct table *table, const struct table_table *other);

/*
 * Get the state of N TABLES before a rename: an entry for each, in the call DATABASE.
 * *RET is NULL if none has had another name. Blocks.
 */
int tables_preview(struct cell_call *database, const struct table *const *tables, size_t n,
		   const struct ops_previewed **ret);

/* The declarations that TABLE has had in DATABASE, whatever it is called there. Blocks. */
int table_history_read(struct cell_call *database, const struct table *table,
		       struct ops_table_history *ret);
