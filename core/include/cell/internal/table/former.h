/*
 * The former name of a renamed table. It is the last entry of `dropped`, as "table NAME". A
 * field of its own would change the size of struct table_table, which released programs know.
 * A table from another store has "table STORE/NAME", which an older database refuses.
 */
#pragma once

#include "table.cell.h"

#include <cell/arena.h>
#include <cell/internal/text.h>
#include <stdlib.h>
#include <string.h>

#define FORMER_PREFIX "table "

/*
 * A replicated table has this entry behind all others. A database that knows no modes takes it
 * for a former name, which is not valid. So it refuses the table, and does not keep it locally.
 */
#define FORMER_GUARD FORMER_PREFIX "(replicated tables need a newer celldb)"

/* The guard of an external table: see external.h. An older cell would migrate it. */
#define FORMER_EXTERNAL FORMER_PREFIX "(external tables need a newer release)"

/* The guard of a partitioned table, with the number of the column. */
#define FORMER_MONTH        FORMER_PREFIX "(by_month "
#define FORMER_MONTH_FORMAT FORMER_MONTH "%u needs a newer postgres)"
/* With shard_by: that column or 0, then the hashed column and the number of its partitions.
 */
#define FORMER_HASH        FORMER_PREFIX "(shard_by "
#define FORMER_HASH_FORMAT FORMER_HASH "%u %u %u needs a newer postgres)"
#define TABLE_SHARDS_MAX   256

/* The entry "to CELL" lets that program take the table. */
#define FORMER_HEIR "to "

/* The entry "replica NAME" names the standby for stale reads. */
#define FORMER_REPLICA "replica "

/* The rest of the entry that has PREFIX, or "". */
static inline const char *former_entry(const struct table_table *table, const char *prefix)
{
	for (size_t i = 0; i < table->n_dropped; i++)
		if (starts_with(table->dropped[i], prefix))
			return table->dropped[i] + strlen(prefix);
	return "";
}

static inline const char *former_heir(const struct table_table *table)
{
	return former_entry(table, FORMER_HEIR);
}

static inline const char *table_replica(const struct table_table *table)
{
	return former_entry(table, FORMER_REPLICA);
}

/* The entry of postgres::outside_writes. */
#define FORMER_OUTSIDE "outside writes"

static inline bool table_has_outside_writes(const struct table_table *table)
{
	return strings_have(table->dropped, table->n_dropped, FORMER_OUTSIDE);
}

/* The numbers of the columns whose month and hash pick a row's partition; 0 = none does. */
struct table_partitions {
	uint32_t month, hash, n_shards;
};

struct table_partitions table_partitions_of(const struct table_table *table);

static inline uint32_t table_month_column(const struct table_table *table)
{
	return table_partitions_of(table).month;
}

/* The entries of `dropped` before the guard. */
size_t former_n_unguarded(const struct table_table *table);

/* NAME or STORE/NAME; "" if TABLE was not renamed. */
const char *former_text(const struct table_table *table);

/* "" unless TABLE was renamed within its store. */
static inline const char *former_name(const struct table_table *table)
{
	return strchr(former_text(table), '/') ? "" : former_text(table);
}

/* STORE/NAME; "" unless TABLE comes from another store. */
static inline const char *former_path(const struct table_table *table)
{
	return strchr(former_text(table), '/') ? former_text(table) : "";
}

/* TABLE gets a new list, in ARENA. False: no memory. */
static inline bool former_name_set(struct table_table *table, const char *name,
				   struct cell_arena *arena)
{
	size_t n = former_n_unguarded(table) - (*former_text(table) != '\0');
	bool is_guarded = former_n_unguarded(table) < table->n_dropped;
	const char **list = cell_arena_calloc(arena, n + 2, sizeof *list);

	if (!list || !(list[n] = cell_arena_printf(arena, FORMER_PREFIX "%s", name)))
		return false;
	for (size_t i = 0; i < n; i++)
		list[i] = table->dropped[i];
	list[n + 1] = is_guarded ? table->dropped[table->n_dropped - 1] : NULL;
	table->dropped = list;
	table->n_dropped = n + 1 + is_guarded;
	return true;
}
