/* Finds packages by words. Pure. */
#pragma once

#include "index.h"
#include "snapshot.h"

struct hit {
	struct snapshot_row row;
	const char *index;
	unsigned score;
};

struct hits {
	struct hit *items;
	size_t n;
};

/* The packages of the open INDEXES that have all WORDS and a release, best match first. */
struct hits indexes_search(const struct indexes *indexes, const struct strings *words);
