/* A copy of the collection cell-tables: each table's collection and declarations. Pure. */
#pragma once

#include "document/path.h"

#include <cell/internal/driver/driver.h>

/* An index gets 30 s, and a transaction 60 s. */
#define MIGRATION_MS 120000

struct catalog_table {
	int64_t id; /* random; a rename keeps it */
	const char *store, *name, *collection;
	uint64_t version; /* the current one */
	struct cell_bytes body;
	uint64_t migrating_ms; /* when an unfinished migration began, since 1970; or 0 */
	struct driver_record *records;
	size_t n_records;
};

/* A zeroed one is empty. */
struct catalog {
	struct cell_arena arena;
	int64_t generation; /* that the head had before this was read */
	struct catalog_table *tables;
	size_t n_tables;
};

/* Add the table that DOC describes. 0 or -ENOMEM. */
int catalog_add(struct catalog *catalog, const bson_t *doc);
void catalog_deinit(struct catalog *catalog);

/* These two give NULL if there is no such table. */
const struct catalog_table *catalog_find(const struct catalog *catalog, const char *store,
					 const char *name);
const struct catalog_table *catalog_owner(const struct catalog *catalog,
					  const char *collection);

/* Whether the fields of some table may move at any moment. */
bool catalog_is_migrating(const struct catalog *catalog);
/* Whether a migration of TABLE began so long ago that nobody will finish it. */
bool catalog_is_overdue(const struct catalog_table *table, uint64_t now_ms);

/* The collection that a table has, or would get, in ARENA. NULL without memory. */
const char *catalog_collection(const struct catalog *catalog, const char *store,
			       const char *name, struct cell_arena *arena);

/* Copy the records that may match FILTER into ARENA. 0 or -ENOMEM. */
int catalog_list(const struct catalog *catalog, const struct driver_filter *filter,
		 struct cell_arena *arena, struct driver_record **ret, size_t *ret_n);
