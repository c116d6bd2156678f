/*
 * Where things are in the store: one ordered map, a letter for each kind of entry, numbers
 * big-endian so that they sort. Pure.
 *
 *	C M                          what the store is: struct record_meta
 *	C T table                    a table as it is now: struct record_table
 *	C V table digest             a declaration that was provisioned once
 *	C X                          of a raft database: its place in the log (raft/entry.h)
 *	C K                          the name of its key (engine/shared_key.h)
 *	C A                          its last audit (raft/audit.c)
 *	C F                          its last recovery (raft/fork.h)
 *	C B                          the stamp of the backfills: engine/backfill.h
 *	C H                          how far the log of changes reaches: horizon.h
 *	B table index                an index that is not in use: struct record_backfill
 *	W table                      the same, for rows that are written anew in slices
 *	R table KEY                  version, row
 *	I table index KEY [KEY]      KEY of the row; the second if the first may repeat
 *	                             (a long one ends in a hash: ties.h)
 *	N table                      how many rows
 *	S table column               the next number of a serial column
 *	L version n                  a change: the nth of that commit
 *	A version                    what a commit was answered, to answer it again
 *	H store 0 name               a table that moves to another database: mark.h
 *	P txn                        a transaction that is prepared
 *	Q index n                    a piece of a large commit on its way: pieces.h
 *	F hash                       the newest token of a lock: split/fence.h
 *	Z S                          a shard's State of proto/shard.proto
 *	Z H STORE                    a migration of all shards holds that store
 *	Z W table point              a cut: shard/cuts.h
 */
#pragma once

#include <cell/store.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LAYOUT_DIGEST 32
#define LAYOUT_ID     16 /* bytes of a commit's and of a transaction's id */

struct layout_key {
	size_t len;
	uint8_t bytes[CELL_STORE_KEY_MAX];
};

static inline struct cell_store_bytes layout_bytes(const struct layout_key *key)
{
	return (struct cell_store_bytes){ key->bytes, key->len };
}

void layout_meta(struct layout_key *key);
void layout_position(struct layout_key *key);
void layout_shared_key(struct layout_key *key);
void layout_audit(struct layout_key *key);
void layout_fork(struct layout_key *key);
void layout_pieces(struct layout_key *key);
void layout_piece(struct layout_key *key, uint64_t index, uint32_t n);
/* Whether KEY is one of these, which mean nothing without the database's log. */
bool layout_is_of_log(struct cell_store_bytes key);
void layout_horizon(struct layout_key *key);
/* Whether the catalog is read from KEY: a table, a past declaration or a mark. */
bool layout_is_of_catalog(struct cell_store_bytes key);
/* Without ID: the beginning of all of them. */
void layout_tables(struct layout_key *key);
void layout_table(struct layout_key *key, uint32_t table);
void layout_versions_of(struct layout_key *key, uint32_t table);
void layout_version(struct layout_key *key, uint32_t table, const uint8_t digest[static LAYOUT_DIGEST]);
/* The beginnings of rows and of index entries; row_key() goes behind. */
void layout_rows(struct layout_key *key, uint32_t table);
void layout_indexes(struct layout_key *key, uint32_t table);
void layout_index(struct layout_key *key, uint32_t table, uint16_t index);
void layout_backfill_stamp(struct layout_key *key);
void layout_backfills(struct layout_key *key);
void layout_backfills_of(struct layout_key *key, uint32_t table);
void layout_row_backfills(struct layout_key *key);
/* INDEX 0 stands for the rows. */
void layout_backfill(struct layout_key *key, uint32_t table, uint16_t index);
void layout_count(struct layout_key *key, uint32_t table);
void layout_sequences(struct layout_key *key, uint32_t table);
void layout_sequence(struct layout_key *key, uint32_t table, uint32_t column);
void layout_change(struct layout_key *key, uint64_t version, uint32_t n);
void layout_answer(struct layout_key *key, uint64_t version);
void layout_prepared(struct layout_key *key, const uint8_t txn[static LAYOUT_ID]);
void layout_all_prepared(struct layout_key *key);
void layout_fence(struct layout_key *key, const char *store, const char *lock);
void layout_moves(struct layout_key *key);
void layout_move(struct layout_key *key, const char *store, const char *name);
void layout_shard(struct layout_key *key);
void layout_holds(struct layout_key *key);
void layout_hold(struct layout_key *key, const char *store);
void layout_cuts(struct layout_key *key, uint32_t table);
void layout_cut(struct layout_key *key, uint32_t table, uint64_t point);

/* LEN bytes behind what KEY has. False if they do not fit. */
bool layout_append(struct layout_key *key, const void *bytes, size_t len);
/* Behind every entry that begins so: where to look from, backwards. */
void layout_fill(struct layout_key *key);

bool layout_begins(struct cell_store_bytes key, const struct layout_key *with);

/* What stands in keys of these kinds. False if KEY is of another. */
bool layout_read_table(struct cell_store_bytes key, uint32_t *ret_table);
bool layout_read_version(struct cell_store_bytes key, uint32_t *ret_table,
			 const uint8_t **ret_digest);
bool layout_read_change(struct cell_store_bytes key, uint64_t *ret_version, uint32_t *ret_n);
bool layout_read_answer(struct cell_store_bytes key, uint64_t *ret_version);
bool layout_read_prepared(struct cell_store_bytes key, const uint8_t **ret_txn);
bool layout_read_piece(struct cell_store_bytes key, uint64_t *ret_index);
bool layout_read_cut(struct cell_store_bytes key, uint32_t table, uint64_t *ret_point);

/* Bytes of a key before its row's own, to say how long that may be. */
#define LAYOUT_ROWS_SIZE  5
#define LAYOUT_INDEX_SIZE 7
