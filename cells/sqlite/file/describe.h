/* A table as SQLite's catalog has it now. See db.h for the conventions. */
#pragma once

#include "db.h"

#include <cell/internal/driver/external.h>

/* The `own` of a column. Its type may say little, so its values count, too. */
struct column_facts {
	const char *kind; /* typeof() of its first value; "" if none is known */
	bool is_generated;
};

/* Whether INDEX compares a column of TABLE by another collation than the column's own. */
int describe_collation_differs(struct db *db, const char *table, const char *index,
			       bool *ret);

/* Fill in TABLE, which has its name. */
int describe_table(struct db *db, struct external_table *table);

/* For a row of pragma_table_xinfo(?1). A key is the rowid if it has no index. */
#define DESCRIBE_IS_ROWID                                                                    \
	"(pk AND NOT EXISTS (SELECT 1 FROM pragma_index_list(?1) WHERE origin = 'pk'))"
