/*
 * What a raft database writes to its log, and how far a copy has come. Pure.
 *
 * A transaction of the store is the list of its changes:
 *
 *	uint16 bytes of the key, uint32 1 + bytes of the value (0: deleted), the key, the
 *value
 *
 * The list is cut into parts anywhere, and each part is one entry, behind a head:
 *
 *	uint8 format, uint8 flags, uint64 origin, uint64 previous
 *
 * Numbers are little-endian. A copy applies a transaction when it has the last part. A first
 * part ends the transaction before it, if that lacks its last: its leader was lost.
 */
#pragma once

#include <cell/bytes.h>
#include <cell/codec.h>
#include <cell/store.h>

#define ENTRY_FORMAT     1
/* The same, for a store of RECORD_FORMAT_HASHES. An older copy stops before it. */
#define ENTRY_FORMAT_HASHES 2
/* The transaction begins with the changes in the store's pieces: see stage.c. */
#define ENTRY_FORMAT_PIECES 3
#define ENTRY_HEAD_BYTES 18
/*
 * A stream carries 256 KiB a round trip. A larger entry takes several round trips, and those
 * of all other logs wait behind it. So a larger transaction is cut into parts: see burst.h.
 */
#define ENTRY_PART_BYTES  ((size_t)128 << 10)
#define CHANGE_HEAD_BYTES 6

/* Stored with the changes. Zeros: the copy has applied nothing. */
struct position {
	uint64_t origin; /* random, by the first leader: it tells this database from all
			    others */
	uint64_t index;  /* of the entry that ended the last transaction */
};

enum entry_flag { ENTRY_FIRST = 1, ENTRY_LAST = 2 };

struct entry {
	unsigned flags;
	struct position after; /* the transaction follows this one; its origin is never 0 */
	struct cell_bytes part;
	bool has_hashes;
	bool has_pieces;
};

void entry_head_encode(const struct entry *entry, uint8_t out[static ENTRY_HEAD_BYTES]);
/* *ret points into BYTES. CELL_DATA_LOSS, also for a newer format. */
int entry_decode(struct entry *ret, const uint8_t *bytes, size_t len, struct cell_error *err);

struct entry_change {
	struct cell_store_bytes key, value; /* value.at is NULL if KEY is deleted */
};

/* A cell_store_change_fn: add the change to the struct spool SPOOL. */
void change_add(void *spool, struct cell_store_bytes key,
		const struct cell_store_bytes *value);
/* The next one of a list. CELL_DATA_LOSS: it is cut short. */
int change_read(struct cell_reader *reader, struct entry_change *ret, struct cell_error *err);
/* Carry out a list of CHANGES. Sets *ALTERS if one is of the catalog. CELL_DATA_LOSS: cut
 * short. */
int changes_apply(struct cell_store_txn *txn, struct cell_bytes changes, bool *alters,
		  struct cell_error *err);

/* Carry out the changes in the store's pieces. They are collected in the folder DIR. */
int changes_apply_pieces(struct cell_store_txn *txn, const char *dir, struct cell_error *err);

/* Whether a transaction is an audit, by its first CHANGES. */
bool changes_are_audit(struct cell_bytes changes);

int position_read(struct cell_store_txn *txn, struct position *ret, struct cell_error *err);
int position_write(struct cell_store_txn *txn, struct position position,
		   struct cell_error *err);
