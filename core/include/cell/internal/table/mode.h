/*
 * How a table is replicated. Pure.
 *
 * The messages of table.proto cannot grow, so two texts that celldb had no use for say it:
 *
 *	Table.schema    "replicate=raft", "replicate=gossip",
 *	                "replicate=sharded key=1", "replicate=sharded key=1 regions=eu,us",
 *	                "replicate=sharded key=1 home=2"
 *	Column.native   "merge=sum", "merge=max"; "merge=versions" for the column of
 *versions.h
 *
 * schema_new() refuses a text that is misspelled, and all that a mode cannot do.
 */
#pragma once

#include "table.cell.h"

#include <cell/arena.h>

enum table_mode { TABLE_LOCAL, TABLE_RAFT, TABLE_GOSSIP, TABLE_SHARDED };
enum table_merge { MERGE_NEWEST, MERGE_SUM, MERGE_MAX, MERGE_VERSIONS };

#define TABLE_MODES 4
/* A shard has a copy in each region, and a log has few members. */
#define TABLE_REGIONS_MAX 7

enum table_mode table_mode_of(const struct table_table *table);
/* "local", "raft", "gossip", "sharded". */
const char *table_mode_name(enum table_mode mode);
/* The mode of that name, or -1. */
int table_mode_by_name(const char *name);

/* The number of the column whose value picks the shard; 0 if TABLE is not sharded. */
uint32_t table_shard_column(const struct table_table *table);
/* The number of the column that names each row's region; 0 if there is none. */
uint32_t table_home_column(const struct table_table *table);
/* The regions of a sharded table, in ARENA; *ret_n may be 0. Returns 0 or -ENOMEM. */
int table_regions(const struct table_table *table, struct cell_arena *arena,
		  const char *const **ret_regions, size_t *ret_n);

/*
 * Give TABLE a mode, in place of the one it has; new texts and lists are in ARENA. SHARD_COLUMN
 * and REGIONS ("eu,us", or NULL) count only for TABLE_SHARDED. False: no memory.
 */
bool table_mode_set(struct table_table *table, enum table_mode mode, uint32_t shard_column,
		    const char *regions, struct cell_arena *arena);
/* Afterwards: give the sharded TABLE a home COLUMN, unless that is 0. False: no memory. */
bool table_home_set(struct table_table *table, uint32_t column, struct cell_arena *arena);

/* The index of the hidden column of a custom table; -1 for another table. */
int table_versions_column(const struct table_table *table);
/* A custom table has the mode TABLE_GOSSIP. */
static inline bool table_is_custom(const struct table_table *table)
{
	return table_versions_column(table) >= 0;
}
/* The value of `replicate` that declares TABLE: its mode's name, or "custom". */
const char *table_replicate_name(const struct table_table *table);

/* No rows move to or from a custom table. The name, both modes, the store, the name. */
#define TABLE_CUSTOM_CHANGE_TEXT                                                             \
	"table %s is %s, not %s; stop its programs, save its rows (cell db scan %s/%s "      \
	"--csv), drop it on each node, and put them back; db-custom(7) has the steps"

enum table_merge table_merge_of(const struct table_column *column);
/* "newest", "sum", "max". */
const char *table_merge_name(enum table_merge merge);
/* What Column.native is for MERGE. */
const char *table_merge_spell(enum table_merge merge);
/* Column.native may end with this and the name that the database has for the column. */
#define TABLE_NATIVE_FIELD "field="
/* Column.native if it names a type of the database; else "". */
const char *table_native_type(const struct table_column *column);
