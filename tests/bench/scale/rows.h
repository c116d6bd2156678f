/*
 * The steps with many rows that celldb and SQLite share.
 *
 * The rows are the accounts of table.h. Each TABLE_ROWS of them have cities of their own, so
 * a city has as many rows at each size, and a scan does the same work.
 */
#pragma once

#include "../table.h"
#include "scale.h"

#define ROWS_BATCH 500 /* rows of one commit, while loading */

/* Row ids begin at 0. Each function that writes returns when its commit is durable. */
struct rows_ops {
	void (*load)(uint64_t first); /* ROWS_BATCH new rows */
	void (*read)(uint64_t id);
	size_t (*scan)(uint32_t first); /* TABLE_SCAN_CITIES cities; returns their rows */
	void (*write)(const uint64_t *ids, size_t n); /* at most ROWS_BATCH, in one commit */
	void (*rest)(void);                           /* wait until no work is left */
};

/* PID is the process that keeps the rows. */
void rows_begin(const struct rows_ops *ops, pid_t pid);

/* Steps. Loading has SCALE_SLICES rounds. */
void rows_load(const struct scale_side *side);
void rows_read_hot(const struct scale_side *side);
void rows_read(const struct scale_side *side);
void rows_scan(const struct scale_side *side);
void rows_write(const struct scale_side *side);
void rows_scatter(const struct scale_side *side);

/* Report the size of the file DATA/NAME, and the memory of the process. */
void rows_footprint(const struct scale_side *side, const char *name);

static inline uint32_t rows_city(uint64_t id)
{
	return (uint32_t)(id / TABLE_ROWS * TABLE_CITIES) + table_city(id);
}

static inline void rows_check(uint64_t id, const char *owner, uint32_t city)
{
	table_check(id, owner, city - (uint32_t)(id / TABLE_ROWS * TABLE_CITIES));
}
