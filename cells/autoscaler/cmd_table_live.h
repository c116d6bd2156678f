/* Asks a database about one of its tables. */
#pragma once

#include "cmd_tables.h"

#include <cell/internal/table/migrate.h>

/* A table as a database has it now. */
struct live {
	struct command *command;
	const char *database; /* "CELL" or "CELL@NODE" */
	struct schema
		*schema; /* NULL: there is no such table, or the database does not say */
	bool has_had;    /* the new version's declaration */
	struct lineage lineage; /* after a revert, only it knows of a rename */
};

void live_deinit(struct live *live);
/* A call to its database. */
struct cell_call *live_call(const struct live *live);
/* Find the table that NEXT declares. Blocks. */
int live_read(struct live *live, const struct table *next);
/* The rows that the filter WHERE finds. Blocks. */
int live_count(const struct live *live, const char *where, uint64_t *ret_n);
/* "17 rows" */
const char *live_rows_text(struct command *command, uint64_t n);
