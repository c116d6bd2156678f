/* The cell's own tables in a file; cell-sqlite(8) lists them. See db.h for the conventions.
 */
#pragma once

#include "db.h"

#include <cell/internal/driver/driver.h>

/* The declarations of one store. A zeroed one is empty. */
struct catalog {
	struct cell_arena arena;
	struct driver_record *records;
	size_t n;
};

void catalog_deinit(struct catalog *catalog);
bool catalog_equal(const struct catalog *a, const struct catalog *b);
/* Whether VIEW was made for the present declaration of its table. */
bool catalog_is_current(const struct catalog *catalog, const struct driver_view *view);

/* Whether the file has these tables. Fails if no table can be used in it. */
int catalog_inspect(struct db *db, bool *ret_exists);
/* In a transaction: add them, unless it has them. */
int catalog_create(struct db *db);
/* Make the file ready for use. It needs the write lock only if the file is new, or a copy. */
int catalog_prepare(struct db *db);
/* Replace CATALOG by the records of STORE and of HEIR, which may be "". */
int catalog_read(struct db *db, const char *store, const char *heir, struct catalog *catalog);

/* These need a transaction. The first forgets tables that another tool has dropped. */
int catalog_clean(struct db *db, const char *store, const char *heir);
int catalog_remember(struct db *db, const struct driver_record *record);
int catalog_expiry_start(struct db *db, const struct driver_view *view);
int catalog_rename(struct db *db, const char *from, const char *to);
int catalog_move(struct db *db, const char *name, const char *from, const char *to);
int catalog_forget(struct db *db, const char *name);
