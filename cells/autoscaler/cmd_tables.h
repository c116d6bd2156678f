/* The tables that a program declares, for cmd_check_*.c and cmd_engines.c. */
#pragma once

#include "cmd_check.h"

#include "macro.cell.h"

#include <cell/internal/table/engine.h>
#include <cell/internal/table/schema.h>

struct table {
	struct macro_declared declared;
	struct schema *schema;
	struct cell_error harm; /* to the stable version, if the table is migrated */
	const struct macro_declared
		*other_mode; /* the stable version's, if its mode differs */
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

/* False only if NODE says that it has no rows of TABLE; with "", each node. Blocks. */
bool holders_may_exist(struct command *command, const struct table *table, const char *node);

/* Where a program keeps its events and buckets. */
struct own_data {
	const struct facts *engine; /* NULL: it has none, or several engines may have them */
	bool is_local;
};

/* Blocks. */
struct own_data own_data_read(struct command *command, const struct program *program);
