/*
 * A backup of several databases, and the file of their keys. Pure.
 *
 * The file is ARCHIVE_MAGIC and records. A record is a letter, the length of its key in
 * 2 bytes and that of its value in 4, little-endian, and then both:
 *
 *	D name            a database begins: "local", "gossip", "raft", "shard-7", "home-eu-0"
 *	E key value       an entry of its store
 *	S       key       it has encrypted columns: their key's number (4 bytes) and print
 *	K       text      its key file; only in the file of keys
 *	Z       sum       the end: BLAKE2b of all bytes before this record
 *
 * The changes of a continuous backup name each replicated database. They also have these:
 *
 *	X key             the entry is deleted
 *	N                 the database begins anew, without entries
 */
#pragma once

#include <cell/internal/table/seal.h>
#include <cell/store.h>
#include <sodium.h>
#include <sys/types.h>

#define ARCHIVE_MAGIC      "cell-backup 2\n"
#define ARCHIVE_MAGIC_LEN  (sizeof ARCHIVE_MAGIC - 1)
#define ARCHIVE_HEAD       7
#define ARCHIVE_SUM        16
#define ARCHIVE_NAME_SIZE  48
#define ARCHIVE_SEALED_LEN (4 + SEAL_PRINT_BYTES)

enum archive_kind {
	ARCHIVE_DATABASE = 'D',
	ARCHIVE_ENTRY = 'E',
	ARCHIVE_SEALED = 'S',
	ARCHIVE_KEYS = 'K',
	ARCHIVE_END = 'Z',
	ARCHIVE_DELETED = 'X',
	ARCHIVE_ANEW = 'N',
};

struct archive_record {
	enum archive_kind kind;
	struct cell_store_bytes key, value;
};

/* Bytes of records, on the heap. A zeroed one is empty. */
struct archive_buffer {
	uint8_t *bytes;
	size_t len, room;
};

/* False: no memory. */
bool archive_put(struct archive_buffer *buffer, const struct archive_record *record);
void archive_buffer_deinit(struct archive_buffer *buffer);

/* Of a file's bytes, so far. */
struct archive_sum {
	crypto_generichash_state state;
};

/* It begins with the magic. */
void archive_sum_init(struct archive_sum *sum);
void archive_sum_add(struct archive_sum *sum, const void *bytes, size_t len);
/* The last record of the file. */
void archive_sum_end(struct archive_sum *sum, uint8_t out[static ARCHIVE_HEAD + ARCHIVE_SUM]);

/* Reads what follows the magic. Set READ and USERDATA, and call archive_sum_init(). */
struct archive_reader {
	/* As many bytes as there are, up to LEN; or an error. */
	ssize_t (*read)(void *userdata, void *bytes, size_t len, struct cell_error *err);
	void *userdata;
	struct archive_sum sum;
	struct archive_buffer buffer;
	char name[ARCHIVE_NAME_SIZE]; /* of the last database; it is safe in a path */
};

/*
 * The next record, good until the next call. ARCHIVE_END comes only if the whole file was
 * sound. Returns 0, CELL_DATA_LOSS, -ENOMEM, or the error of read().
 */
int archive_next(struct archive_reader *reader, struct archive_record *ret,
		 struct cell_error *err);
