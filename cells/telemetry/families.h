/* The metrics that cells define by their samples. Pure, and of bounded size. */
#pragma once

#include "sheet.h"

#include <cell/arena.h>

#define FAMILIES_MAX 1024

struct ops_sample;

struct owned_family {
	struct family family;
	const char *cell;  /* that has defined it */
	bool is_contested; /* another cell has sent it, too */
};

/* It must outlive the sheets that it has added to. */
struct families {
	struct cell_arena arena;
	struct owned_family all[FAMILIES_MAX];
	size_t n;
	uint64_t refused; /* samples */
};

void families_init(struct families *families);
void families_deinit(struct families *families);

/*
 * Add CELL's SAMPLE to SHEET. The first sample of a name defines the metric. One of another
 * cell, with other labels, or beyond a limit, is counted as refused.
 * Returns the metric's cell the first time that another one sends it, else NULL.
 */
const char *families_take(struct families *families, const char *cell,
			  const struct ops_sample *sample, struct sheet *sheet);
