/* Bytes that are collected and then read at once: in memory while they are few, else in a
 * file. */
#pragma once

#include <cell/codec.h>
#include <cell/error.h>

#define SPOOL_MEMORY_BYTES ((size_t)4 << 20)

struct spool {
	const char *dir; /* where the file goes; it has no name */
	uint8_t *buffer; /* what the file does not have yet */
	size_t used, room;
	int fd;
	size_t written;
	void *map;
	int failed; /* -errno of the first spool_add() that failed */
};

/* DIR must outlive SPOOL. */
void spool_init(struct spool *spool, const char *dir);
void spool_deinit(struct spool *spool);
/* Forget all bytes, and any failure. */
void spool_reset(struct spool *spool);

/* May block. spool_read() reports a failure. */
void spool_add(struct spool *spool, const void *bytes, size_t len);

/*
 * All bytes so far. Nothing may be added until the next reset, which ends them. May block.
 * CELL_RESOURCE_EXHAUSTED: the disk is full; or -errno.
 */
int spool_read(struct spool *spool, struct cell_bytes *ret, struct cell_error *err);
