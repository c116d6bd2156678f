/* How well a model predicts the held-out rows. Pure. */
#pragma once

#include "dataset.h"

/* For a target of KIND: "auc", "logloss" or "rmse". */
const char *score_name(enum ml_kind kind);
bool score_beats(enum ml_kind kind, double score, double rival);

/* OUTPUTS has declaration_outputs() numbers for each held-out row. NaN without memory. */
double score_of(const struct dataset *dataset, const float *outputs);

/* The best constant outputs for the training rows: their mean, or the share of each class. */
void score_guess(const struct dataset *dataset, float outputs[static CLASSES_MAX]);
