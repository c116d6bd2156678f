/*
 * What the log's files are made of. Version 1; numbers are the machine's own, as LMDB's.
 *
 *	head      of the file, at its beginning
 *	writes    one behind the other. Each begins with a record WAL_WRITE, which says how
 *		  many bytes it has; its other records follow
 *
 * A record is a struct wal_record and LEN bytes of body, padded to 8. Its checksum is one of
 * its bytes, its store, its file and its place there: what a file held before it was used
 * again counts for nothing, nor does what looks like a record in somebody's data.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define WAL_VERSION 1
/* Writes cover whole ones: what O_DIRECT may want, and no disk writes less. */
#define WAL_BLOCK ((size_t)4096)

/* FILE numbers the files in the order of their use, from 1 on. */
struct wal_head {
	uint64_t magic;
	uint32_t version;
	uint32_t file_bytes;
	uint64_t store;    /* random */
	uint64_t file;
	uint64_t needed;   /* the log begins in this file; those before it are free */
	uint64_t previous; /* where the file before this one ends */
	uint64_t zero;
	uint64_t sum;
};

enum wal_kind {
	WAL_WRITE = 1, /* index: its number, from 1 on; term: its bytes, itself included */
	WAL_GROUP,     /* a struct wal_state and encoded members: what a group is now */
	WAL_ENTRY,     /* the next one of its group */
	WAL_CARRIED,   /* an entry once more, so that an older file is free */
	WAL_DROP       /* a group is forgotten */
};

struct wal_record {
	uint64_t sum; /* of all that follows */
	uint32_t len;
	uint8_t kind;
	uint8_t entry_kind;
	uint16_t zero;
	uint64_t group;
	uint64_t index;
	uint64_t term;
};

struct wal_state {
	uint64_t first, last; /* entries */
	uint64_t before_term; /* of the entry before the first */
	uint64_t hard_term, hard_vote;
};

enum wal_head_state { WAL_HEAD_GOOD, WAL_HEAD_BLANK, WAL_HEAD_BAD };

/* What lies AT in a file, for the index and for checksums. */
static inline uint64_t wal_place(uint64_t file, size_t at)
{
	return file << 32 | at;
}

static inline size_t wal_record_bytes(size_t len)
{
	return (sizeof(struct wal_record) + len + 7) & ~(size_t)7;
}

void wal_head_seal(struct wal_head *head);
enum wal_head_state wal_head_check(const struct wal_head *head);

/* Fill the checksum of the record at BYTES, whose body is there, too. */
void wal_record_seal(uint8_t *bytes, uint64_t store, uint64_t place);
/*
 * The record at BYTES, of which there are ROOM: it belongs there, and is whole. BYTES is
 * aligned to 8.
 */
const struct wal_record *wal_record_at(const uint8_t *bytes, size_t room, uint64_t store,
				       uint64_t place);

/* The first record of a write. */
struct wal_record wal_write_record(uint64_t number, size_t bytes);
/*
 * The write at BYTES, of which there are ROOM, is whole: *ret_bytes of it. False: it is not,
 * and *ret_bad is where.
 */
bool wal_write_check(const uint8_t *bytes, size_t room, uint64_t store, uint64_t place,
		     size_t *ret_bytes, size_t *ret_bad);
/* Whether a write begins anywhere in BYTES. */
bool wal_write_find(const uint8_t *bytes, size_t len, uint64_t store, uint64_t place);
