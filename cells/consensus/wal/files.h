/*
 * The files of the log: log.1, log.2 and so on. All have one size and are filled with zeros
 * once, so that a write changes no metadata. Free files are used again: a file's name says
 * nothing about its place in the log. One thread writes, and another reads.
 */
#pragma once

#include "record.h"

#include <cell/error.h>
#include <pthread.h>
#include <sys/uio.h>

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
	uint64_t needed;        /* older files are free */
	pthread_mutex_t lock;   /* for the slots; never held while waiting for the disk */
	struct wal_slot *slots; /* in the order of their use */
	size_t n_slots;
};

/* Open or create the folder DIR. Close FILES in any case. Errors as wal_open(). */
int wal_files_open(struct wal_files *files, const char *dir, size_t file_bytes,
		   struct cell_error *err);
void wal_files_close(struct wal_files *files);

/* These three are for the time before the first write. A missing file has a zeroed head. */
struct wal_head wal_files_newest(const struct wal_files *files);
struct wal_head wal_files_head(struct wal_files *files, uint64_t file);
/* Clean up after a killed process: remove unused files, and sync the rest. 0 or -errno. */
int wal_files_sync(struct wal_files *files);

uint64_t wal_files_bytes(struct wal_files *files);

/*
 * Write N aligned PARTS of whole blocks at PLACE, durably. A write at offset 0 starts with
 * the head, and takes a file if it has none yet. 0 or -errno; -ENOSPC may be tried again.
 */
int wal_files_write(struct wal_files *files, struct iovec *parts, int n, uint64_t place);
/* The files before NEEDED are free, and the disk says so. For the thread that writes. */
void wal_files_release(struct wal_files *files, uint64_t needed);
/* Whole blocks into aligned BYTES. A file that was cut short reads as zeros. 0 or -errno. */
int wal_files_read(struct wal_files *files, void *bytes, size_t len, uint64_t place,
		   struct cell_error *err);

/* Say in ERR that PLACE is damaged or missing, and what to do. Returns CELL_DATA_LOSS. */
int wal_files_damaged(struct wal_files *files, uint64_t place, struct cell_error *err);
/* Say in ERR why a write failed. Returns ERROR, or CELL_RESOURCE_EXHAUSTED for -ENOSPC. */
int wal_files_failed(struct wal_files *files, int error, struct cell_error *err);
