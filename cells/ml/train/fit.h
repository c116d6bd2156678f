/* Fitting a model, and using one. Each function blocks, and returns 0 or an error. */
#pragma once

#include "encoding.h"

struct predictor {
	struct cell_arena arena;
	struct ml_fitted fitted;
	struct booster *booster;
};

/* From an encoded Fitted. PREDICTOR is zeroed before, and needs its deinit in any case. */
int predictor_init(struct predictor *predictor, struct cell_bytes blob,
		   struct cell_error *err);
void predictor_deinit(struct predictor *predictor);

/* Fill in the value and the probability for one row of FEATURES. */
int predictor_answer(const struct predictor *predictor,
		     const struct ml_declaration *declaration, const uint32_t *features,
		     struct ml_answer *answer, struct cell_error *err);

struct fit {
	struct dataset *dataset; /* its training rows are used up */
	struct cell_bytes rival; /* an encoded Fitted; empty: a constant guess */
	int (*on_round)(void *userdata, uint32_t n_done); /* see struct boosting */
	void *userdata;
	/* The results. The caller frees the arena. */
	struct cell_arena arena;
	struct cell_bytes blob;
	double score, rival_score, auc;
	struct cuts cuts;
	struct cell_error error;
};

int fit_run(struct fit *fit);
