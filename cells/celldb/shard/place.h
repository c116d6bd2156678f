/*
 * Which shard has a row, a key or a range of a sharded table. Pure.
 *
 * A value belongs to the shard shard_hash(value) % N. Rows are stored by that rule, so the
 * hash never changes.
 */
#pragma once

#include <cell/internal/table/schema.h>

#define SHARDS_DEFAULT 16
/* Each shard costs a log in consensus, and a thread and a store on each node that has it. */
#define SHARDS_MAX 64
/* In place of a shard's number: each of them. */
#define SHARD_ALL UINT32_MAX

#define SHARD_NAME_SIZE sizeof "shard-4294967295"
/* Bytes of one shard's Rows.mark. The mark of a range over all shards has each, in order. */
#define SHARD_MARK_SIZE 8

/* "shard-7": the name of its replica, log and folder. Returns OUT. */
const char *shard_name(uint32_t shard, char out[static SHARD_NAME_SIZE]);

/*
 * Equal numbers have equal hashes, whatever their types; so have text and bytes. VALUE is
 * neither NULL nor a list.
 */
uint64_t shard_hash(const struct value *value);

/*
 * The shard, of N_SHARDS, that has the row or key BYTES. ARENA is left as it was. Returns 0,
 * -ENOMEM, or CELL_INVALID_ARGUMENT: the row is malformed, or lacks the shard key.
 */
int shard_of_row(const struct schema *schema, const uint8_t *bytes, size_t len,
		 uint32_t n_shards, uint32_t *ret_shard, struct cell_arena *arena,
		 struct cell_error *err);

/*
 * The shard that has all rows of SCAN if its bounds fix the shard key, else SHARD_ALL. SCHEMA
 * is the version that the caller was built with, as SCAN has that version's index numbers.
 * Returns as above.
 */
int shard_of_range(const struct schema *schema, const struct table_scan_request *scan,
		   uint32_t n_shards, uint32_t *ret_shard, struct cell_arena *arena,
		   struct cell_error *err);

/*
 * What SHARD must check of READ, a range for which shard_of_range() gave WHERE: the same
 * scan, with that shard's own mark. *ret points into READ. Returns 0, or
 * CELL_INVALID_ARGUMENT if the mark is not one of such a scan.
 */
int shard_range_read(const struct table_range_read *read, uint32_t where, uint32_t shard,
		     uint32_t n_shards, struct table_range_read *ret, struct cell_error *err);
