/* The metrics that cells define by their samples. Pure, and of bounded size. */
#pragma once

#include "sheet.h"

#include <cell/arena.h>

#define FAMILIES_MAX 1024

struct ops_sample;

/* It must outlive the sheets that it has added to. */
struct families {
	struct cell_arena arena;
	struct family all[FAMILIES_MAX];
	size_t n;
	uint64_t refused; /* samples */
};

void families_init(struct families *families);
void families_deinit(struct families *families);

/*
 * Add SAMPLE to SHEET. The first sample of a name defines the metric. One with other labels,
 * or beyond a limit, is counted as refused.
 */
void families_take(struct families *families, const struct ops_sample *sample,
		   struct sheet *sheet);
