/* How well a model predicts the held-out rows. Pure. */
#pragma once

#include "dataset.h"

/* For a target of KIND: "logloss" or "rmse". Lower is better. */
const char *score_name(enum ml_kind kind);

/* OUTPUTS has declaration_outputs() numbers for each held-out row. */
double score_of(const struct dataset *dataset, const double *outputs);
/* For a bool. It sees only the order, so it cannot judge probabilities. NaN without memory.
 */
double score_auc(const struct examples *rows, const double *outputs);

/* The best constant outputs for the training rows: their mean, or the share of each class. */
void score_guess(const struct dataset *dataset, double outputs[static CLASSES_MAX]);
