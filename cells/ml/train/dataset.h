/* The rows of one run, as features and labels. Pure. */
#pragma once

#include "declaration.h"

#include <cell/internal/table/schema.h>

#define DATASET_ROWS_MIN 100

struct examples {
	uint32_t *features; /* row after row; see <cell/ml.h> */
	double *labels;     /* of an enum: the index of its class */
	size_t n, n_max, features_room, labels_room;
	uint64_t n_seen; /* above n_max, the rows are a uniform sample */
};

struct dataset {
	const struct ml_declaration *declaration;
	const struct schema *schema;
	int target, features[FEATURES_MAX]; /* indices of columns */
	struct examples trained, held_out;
};

/* The most rows with which a run stays within its memory. */
size_t dataset_rows_max(const struct ml_declaration *declaration);

/* Both must outlive DATASET. CELL_FAILED_PRECONDITION if the table has other columns. */
int dataset_init(struct dataset *dataset, const struct ml_declaration *declaration,
		 const struct schema *schema, struct cell_error *err);
void dataset_deinit(struct dataset *dataset);

/*
 * Add a row, unless it lacks its target. A fifth of all keys are held out, the same ones in
 * each run. Returns 0 or -ENOMEM.
 */
int dataset_add(struct dataset *dataset, const struct value *values, struct cell_error *err);

/* CELL_FAILED_PRECONDITION unless the rows are enough to train and to judge a model. */
int dataset_check(const struct dataset *dataset, struct cell_error *err);

/* Put the training rows into a random order, which is the same in each run. */
void dataset_shuffle(struct dataset *dataset);
