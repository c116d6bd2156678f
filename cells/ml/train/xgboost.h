/*
 * XGBoost 1.7 or later, on the calling thread alone. Each function blocks, and returns 0 or
 * an error with XGBoost's text.
 */
#pragma once

#include "declaration.h"

struct booster;

struct boosting {
	const struct ml_declaration *declaration;
	const struct ml_encoding *encodings;
	const float *values; /* rows in random order; NaN is an absent value */
	const double *labels;
	size_t n_rows;
	double mean; /* of the labels */
	/* Called after each round, of at most twice the declared ones. An error ends the
	 * training. */
	int (*on_round)(void *userdata, uint32_t n_done);
	void *userdata;
};

/* A trial finds the best number of rounds. The model then learns all rows. *RET_MODEL lives
 * in ARENA. */
int booster_train(const struct boosting *boosting, struct cell_arena *arena,
		  struct cell_bytes *ret_model, struct cell_error *err);

int booster_new(struct booster **ret_booster, struct cell_bytes model,
		struct cell_error *err);
void booster_free(struct booster *booster);

/* Write declaration_outputs() numbers to OUTPUTS, for each of the N_ROWS in VALUES. */
int booster_predict(struct booster *booster, const struct ml_declaration *declaration,
		    const float *values, size_t n_rows, double *outputs,
		    struct cell_error *err);
