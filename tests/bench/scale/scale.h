/*
 * The cost of one unit at a usual size and at ten times that size.
 *
 * A part is a list of steps. Each size has a process and a node of its own, and both live
 * through the whole part. They take turns at each round of each step, so that noise affects
 * both alike.
 */
#pragma once

#include "../bench.h"

#define SCALE_FACTOR 10
#define SCALE_ROUNDS 7  /* of a timed step */
#define SCALE_SLICES 10 /* in which a size is built up */

/* One size of one part. */
struct scale_side {
	uint64_t size;     /* rows, tables or clients */
	unsigned round_ms; /* of a timed step */
	unsigned round;    /* of the current step, from 0 */
	char rundir[96];
	char data[480]; /* on the file system of the build */
	struct report *report;
};

struct scale_step {
	void (*run)(const struct scale_side *side);
	unsigned rounds;
};

struct scale_part {
	const char *title;
	const struct scale_step *steps; /* the last has no function */
};

extern const struct scale_part scale_rows, scale_tables;
extern const struct scale_part scale_cell_clients, scale_celldb_clients, scale_socket_clients;
/* It is linked only if SQLite is installed. */
extern const struct scale_part scale_rows_sqlite __attribute__((weak));
