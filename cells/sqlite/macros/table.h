/* Creates, adopts and changes a table, in an open transaction. See db.h for the conventions.
 */
#pragma once

#include "../file/db.h"

#include <cell/internal/table/migrate.h>

struct table_work {
	struct store *store;
	struct driver_view *from, *to; /* TO is not bound; FROM is NULL for a new table */
	const struct migration *migration;
	const char *member; /* that an error is about; or NULL */
};

/* Each is a db_fn for a struct table_work. The first sets `to->is_adopted` if it exists. */
int table_create(struct db *db, void *work);
int table_migrate(struct db *db, void *work);
int table_rename(struct db *db, void *work);

struct table_dropping {
	const char *name; /* in SQLite */
	bool only_empty;
};

/* A db_fn for a struct table_dropping. */
int table_drop(struct db *db, void *dropping);
