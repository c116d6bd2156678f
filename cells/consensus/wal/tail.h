/*
 * The end of the log: records in memory at the very place that they get in their file, and the
 * thread that writes them. Whatever is asked for while a write is under way shares the next.
 * The newest records stay in memory, to be read.
 *
 * One thread adds and reads, between wal_tail_lock() and _unlock() where it adds.
 */
#pragma once

#include "files.h"

#include <cell/internal/list.h>

struct wal_page;
struct wal_chunk;

struct wal_tail {
	struct wal_files *files;
	size_t cache_bytes;

	/* Of the thread that adds. */
	uint64_t file;
	size_t at;         /* where the next record goes */
	struct list pages; /* oldest first */
	size_t page_bytes; /* of all */
	uint64_t changes;  /* wal_tail_write() was asked for so many */
	bool has_more;     /* something was added since */

	pthread_mutex_t lock;
	pthread_cond_t wake;
	pthread_t thread;
	bool is_running;
	int fd; /* an eventfd */

	/* Under the lock. */
	struct list chunks; /* to be written, oldest first */
	struct wal_chunk *open; /* the last of them, if more can be added to it */
	uint64_t number;        /* of the last write in the files */
	uint64_t asked, written; /* changes */
	uint64_t written_place;
	bool sleeps, stops, waits;
	int failed;
	struct cell_error err;
	uint64_t syncs, sync_ns;
};

/*
 * Go on AT in FILE, whose block there begins with what is at BLOCK (NULL: at 0), behind the
 * write NUMBER. *TAIL is zeroed, and deinit is due in any case. 0, -errno.
 */
int wal_tail_init(struct wal_tail *tail, struct wal_files *files, size_t cache_bytes,
		  uint64_t file, size_t at, const uint8_t *block, uint64_t number);
/* Writes what it was given first, unless the disk is full. */
void wal_tail_deinit(struct wal_tail *tail);

void wal_tail_lock(struct wal_tail *tail);
void wal_tail_unlock(struct wal_tail *tail);

/* Whether the file has room for BYTES of records. If not, go on in the next. */
bool wal_tail_has_room(const struct wal_tail *tail, size_t bytes);
/* 0 or -ENOMEM, with nothing changed. NEEDED: the oldest file that is. */
int wal_tail_turn(struct wal_tail *tail, uint64_t needed);
/*
 * RECORD and its LEN bytes of body, in two parts. *ret_place is where it is, *ret_from where
 * the memory begins that it is in. 0 or -ENOMEM, with nothing changed.
 */
int wal_tail_add(struct wal_tail *tail, struct wal_record record, const struct iovec body[2],
		 uint64_t *ret_place, uint64_t *ret_from);

/* Have all of it written. Returns the number of this. */
uint64_t wal_tail_write(struct wal_tail *tail);

/* What is at PLACE, if all of BYTES is in memory; good until something is added. */
const uint8_t *wal_tail_read(const struct wal_tail *tail, uint64_t place, size_t bytes);

/* Nothing can be relied on any more, as R, in ERR, says. */
void wal_tail_fail(struct wal_tail *tail, int r, const struct cell_error *err);
