/* From features to the numbers that XGBoost takes. Pure. */
#pragma once

#include "dataset.h"

/* A value gets a code of its own if it is among the most frequent, and so many rows have it.
 */
#define CATEGORIES_MAX    254
#define CATEGORY_ROWS_MIN 5

/* The features that have values without a code of their own. */
struct cuts {
	size_t n;
	struct ml_cut items[FEATURES_MAX];
};

/*
 * One for each feature, from the training rows. They live in ARENA. NULL without memory.
 * CUTS starts empty, and gets names that point into the declaration.
 */
struct ml_encoding *encodings_learn(const struct dataset *dataset, struct cell_arena *arena,
				    struct cuts *cuts);

/* Encode N rows of FEATURES. NaN is an absent value. TO may be the same memory. */
void encodings_apply(const struct ml_fitted *fitted, const uint32_t *features, size_t n,
		     float *to);
