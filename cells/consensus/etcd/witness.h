/*
 * The store as this node last saw it. The file etcd.seen in the state folder keeps it, so
 * the cell also notices what happened to etcd while it was down.
 */
#pragma once

#include "../conf.h"
#include "base.h"

struct witness {
	const struct conf *conf;
	struct sighting seen;      /* zeroed = nothing */
	struct cell_error trouble; /* why the file is behind; code 0 = it is not */
	int fd;
};

/*
 * Read the file. What it says of another prefix does not count. CONF must outlive WITNESS.
 * Returns 0, -errno, or CELL_DATA_LOSS.
 */
int witness_open(struct witness *witness, const struct conf *conf, struct cell_error *err);

/* NOW follows what was seen. Waits for the disk if it is the first sighting of its store. */
void witness_take(struct witness *witness, const struct sighting *now);

/* The store has come this far. Does not wait for the disk; another id is ignored. */
void witness_advance(struct witness *witness, const struct sighting *now);

/* An id for a new store. */
uint64_t witness_new_id(void);
