/* A table as SQLite's catalog has it now. See db.h for the conventions. */
#pragma once

#include "db.h"

#include <cell/internal/driver/external.h>

/* The `own` of a column. Its type may say little, so its values count, too. */
struct column_facts {
	const char *kind; /* typeof() of its first value; "" if none is known */
	bool is_generated;
};

/* Fill in TABLE, which has its name. */
int describe_table(struct db *db, struct external_table *table);
