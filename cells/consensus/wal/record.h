/*
 * The format of the log's files, version 1. Numbers are in the machine's byte order.
 *
 * A file has a head, then a sequence of writes. A write is a WAL_WRITE record and the records
 * that were synced with it. It counts only if all of them are there. The first write of a
 * file has the state of every group, so that the log can start with any file.
 *
 * A record is a struct wal_record and LEN bytes of body, padded to 8. Its checksum also
 * covers the log's id and the record's place. So neither the old contents of a reused file
 * nor a client's data can pass for a record.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define WAL_VERSION 1
/* Reads and writes cover whole blocks, as O_DIRECT requires. */
#define WAL_BLOCK ((size_t)4096)

#define WAL_FILE_BYTES_MIN ((size_t)64 * 1024)
#define WAL_FILE_BYTES_MAX ((size_t)1024 * 1024 * 1024)

struct wal_head {
	uint64_t magic;
	uint32_t version;
	uint32_t file_bytes;
	uint64_t store;    /* the log's id; random */
	uint64_t file;     /* files are numbered in the order of their use, from 1 on */
	uint64_t needed;   /* the log starts in this file, unless a write names a later one */
	uint64_t previous; /* where the file before this one ends */
	uint64_t zero;
	uint64_t sum;
};

enum wal_kind {
	WAL_WRITE = 1,
	WAL_GROUP,   /* a struct wal_state, then the members before the first entry */
	WAL_ENTRY,   /* the next entry of its group */
	WAL_CARRIED, /* a copy of an older entry, made to free its file */
	WAL_DROP     /* the group is forgotten */
};

struct wal_record {
	uint64_t sum; /* of all that follows */
	uint32_t len;
	uint8_t kind;
	uint8_t entry_kind;
	uint16_t zero;
	union {
		/* In WAL_GROUP, INDEX and TERM are a struct wal_seen, or 0. */
		struct {
			uint64_t group, index, term;
		};
		struct {
			/* Of its records' checksums: a torn write leaves good records. */
			uint64_t sums;
			uint64_t needed; /* from now on the log starts in this file */
			uint64_t bytes;  /* this record included */
		} write;
	};
};

struct wal_state {
	uint64_t first, last; /* entries */
	uint64_t before_term; /* of the entry before the first */
	uint64_t hard_term, hard_vote;
};

/* Where a record is. */
struct wal_spot {
	uint64_t place;
	uint32_t bytes;
	uint64_t page; /* the place at which its page in memory starts; no run may cross it */
};

enum wal_head_state { WAL_HEAD_GOOD, WAL_HEAD_BLANK, WAL_HEAD_NEWER, WAL_HEAD_BAD };

/* A file and an offset in it, as one number that grows with the log. */
static inline uint64_t wal_place(uint64_t file, size_t at)
{
	return file << 32 | at;
}

static inline uint64_t wal_place_file(uint64_t place)
{
	return place >> 32;
}

static inline size_t wal_place_at(uint64_t place)
{
	return place & UINT32_MAX;
}

/* The start of the block that has the offset AT. */
static inline size_t wal_block_of(size_t at)
{
	return at / WAL_BLOCK * WAL_BLOCK;
}

static inline size_t wal_record_bytes(size_t len)
{
	return (sizeof(struct wal_record) + len + 7) & ~(size_t)7;
}

void wal_head_seal(struct wal_head *head);
enum wal_head_state wal_head_check(const struct wal_head *head);

/* Below, BYTES is aligned to 8, has ROOM bytes, and lies at PLACE in the log STORE. */

/* Fill in the checksum of the record at BYTES, and return it. */
uint64_t wal_record_seal(uint8_t *bytes, uint64_t store, uint64_t place);
/* The record at BYTES, or NULL if it is damaged. */
const struct wal_record *wal_record_at(const uint8_t *bytes, size_t room, uint64_t store,
				       uint64_t place);
/* The first record of the write at BYTES. NULL: it is damaged, at the offset *ret_bad. */
const struct wal_record *wal_write_at(const uint8_t *bytes, size_t room, uint64_t store,
				      uint64_t place, size_t *ret_bad);
/* Whether a write starts anywhere in BYTES. */
bool wal_write_find(const uint8_t *bytes, size_t room, uint64_t store, uint64_t place);
