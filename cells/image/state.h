/* The shared state of the cell `image`. */
#pragma once

#include "image.cell.h"

#include <cell/internal/condition.h>
#include <cell/kit.h>

/* Further variants work, but are not listed. */
#define TALLIES_MAX 256

/* Zeroed, it is ready. */
struct converter {
	unsigned n_workers;
	struct condition worker_ended;
	struct image_tally tallies[TALLIES_MAX];
	struct cell_error problems[TALLIES_MAX]; /* the texts of the tallies */
	size_t n_tallies;
	struct cell_arena names;
};

extern const struct image_handlers image_handlers;
extern const struct cell_kit image_kit;

int image_metrics_serve(struct cell_call *call, struct converter *converter);
