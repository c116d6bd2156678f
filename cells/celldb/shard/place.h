/* Which shard has a row or a range of a sharded table. Pure. */
#pragma once

#include "../raft/home_name.h"

#include <cell/internal/table/mode.h>
#include <cell/internal/table/schema.h>

#define SHARDS_DEFAULT 16
/* Each shard costs a log in consensus, and a thread and a store on each node that has it. */
#define SHARDS_MAX 64
/* With those of all homes. */
#define SHARDS_ALL_MAX (SHARDS_MAX + HOMES_MAX * HOME_SHARDS)

/* Bytes of one shard's Rows.mark. The mark of a range has that of each shard, in order. */
#define SHARD_MARK_SIZE 8

/* The shards from FIRST to END - 1 of a map. */
struct shard_span {
	uint32_t first, end;
};

/* The values that all rows of a request share. Each is VALUE_NULL if there is none. */
struct shard_key {
	bool has_home; /* the table has */
	struct value key, home;
};

static inline struct shard_span shard_span_of_all(const struct shard_map *map)
{
	return (struct shard_span){ .end = shard_map_size(map) };
}

/* The shards of the home number I. */
static inline struct shard_span shard_span_of_home(const struct shard_map *map, uint32_t i)
{
	const uint32_t first = map->n_common + i * HOME_SHARDS;

	return (struct shard_span){ .first = first, .end = first + HOME_SHARDS };
}

/* The region of SHARD, or NULL for a common one. */
const char *shard_home(const struct shard_map *map, uint32_t shard);
/* "shard-7" or "home-eu-0": the name of its replica and folder. Returns OUT. */
const char *shard_name(const struct shard_map *map, uint32_t shard,
		       char out[static SHARD_NAME_SIZE]);

/* The shards that a table uses, out of ALL. */
struct shard_map shard_map_of_table(const struct shard_map *all, bool has_home);

/*
 * The key of the row or primary key BYTES. *ret points into BYTES or SCHEMA, and ARENA is
 * left as it was. Returns 0, -ENOMEM, or CELL_INVALID_ARGUMENT: the row is malformed, or
 * lacks its shard key or home.
 */
int shard_key_of_row(const struct schema *schema, const uint8_t *bytes, size_t len,
		     struct shard_key *ret, struct cell_arena *arena, struct cell_error *err);

/*
 * The same for the values that the bounds of SCAN fix. SCHEMA is the version that the caller
 * was built with, as SCAN has that version's index numbers.
 */
int shard_key_of_range(const struct schema *schema, const struct table_scan_request *scan,
		       struct shard_key *ret, struct cell_arena *arena,
		       struct cell_error *err);

/* Whether rows of KEY could be in a home that MAP lacks. */
bool shard_key_is_unsure(const struct shard_key *key, const struct shard_map *map);

/* The shards of MAP that may have rows of KEY. Shard 0 answers for a region without shards.
 */
struct shard_span shard_span_of(const struct shard_key *key, const struct shard_map *map);

/*
 * The part of READ, a range of KEY over SPAN, that SHARD must check: the same scan, with that
 * shard's own mark. Returns 0, or an error if the mark is not one of such a scan.
 */
int shard_range_read(const struct table_range_read *read, const struct shard_key *key,
		     struct shard_span span, uint32_t shard, struct table_range_read *ret,
		     struct cell_error *err);
