/*
 * The files of the log: log.1, log.2 and so on, all of one size and written to their end once,
 * so that a write changes no more than its own blocks. What the log needs no more is used
 * again. One thread writes, another reads.
 */
#pragma once

#include "record.h"

#include <cell/error.h>
#include <pthread.h>
#include <sys/uio.h>

#define WAL_FILE_BYTES_MIN ((size_t)64 * 1024)
#define WAL_FILE_BYTES_MAX ((size_t)1024 * 1024 * 1024)

struct wal_slot {
	unsigned name;
	int fd;
	struct wal_head head; /* zeros: never used */
};

struct wal_files {
	char *dir;
	int dir_fd;
	size_t file_bytes;
	uint64_t store;
	struct wal_slot *slots; /* in the order of their use */
	size_t n_slots;
	uint64_t needed; /* what comes before it is free */
	pthread_mutex_t lock;
};

/*
 * Open the folder DIR, or make it; whatever it returns, close it. All files that the log
 * needs are there then. 0, -errno, CELL_ALREADY_EXISTS (another process has it),
 * CELL_DATA_LOSS or CELL_FAILED_PRECONDITION (it is of a later version).
 */
int wal_files_open(struct wal_files *files, const char *dir, size_t file_bytes,
		   struct cell_error *err);
void wal_files_close(struct wal_files *files);

/* The newest one's number; 0 = there is none. */
uint64_t wal_files_newest(const struct wal_files *files);
uint64_t wal_files_bytes(struct wal_files *files);
struct wal_head wal_files_head(struct wal_files *files, uint64_t file);

/*
 * Write N parts AT, durably; all are whole blocks, and aligned. FILE is there, or HEAD, which
 * is in the first part, makes it. 0 or -errno: -ENOSPC may be tried again.
 */
int wal_files_write(struct wal_files *files, const struct wal_head *head, uint64_t file,
		    struct iovec *parts, int n, size_t at);
/* LEN bytes AT, whole blocks; BYTES is aligned. 0 or -errno. */
int wal_files_read(struct wal_files *files, uint64_t file, void *bytes, size_t len, size_t at);

/* FILE is damaged AT: says so in ERR, and what to do. Returns CELL_DATA_LOSS. */
int wal_files_damaged(struct wal_files *files, uint64_t file, size_t at,
		      struct cell_error *err);
/* It cannot be written: why, and what to do. Returns ERROR, or CELL_RESOURCE_EXHAUSTED. */
int wal_files_failed(struct wal_files *files, int error, struct cell_error *err);
