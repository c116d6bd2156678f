#include "fit.h"

#include "score.h"
#include "xgboost.h"

#include <cell/internal/encode.h>
#include <math.h>

#define FORMAT 1

int predictor_init(struct predictor *predictor, struct cell_bytes blob,
		   struct cell_error *err)
{
	struct ml_fitted *fitted = &predictor->fitted;
	const int r = message_decode(&predictor->arena, &ml_fitted_type, blob, fitted, err);

	if (r < 0)
		return r;
	if (fitted->format != FORMAT)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "the model has format %u, and this release reads %d",
				 fitted->format, FORMAT);
	return booster_new(&predictor->booster,
			   (struct cell_bytes){ .at = fitted->booster,
						.len = fitted->n_booster },
			   err);
}

void predictor_deinit(struct predictor *predictor)
{
	booster_free(predictor->booster);
	cell_arena_deinit(&predictor->arena);
	*predictor = (struct predictor){ 0 };
}

/* VALUES is room for the N encoded rows. */
static int predict(const struct predictor *predictor,
		   const struct ml_declaration *declaration, const uint32_t *features,
		   size_t n, float *values, double *outputs, struct cell_error *err)
{
	int r;

	if (predictor->fitted.n_features != declaration->n_features)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "the model has other features");
	encodings_apply(&predictor->fitted, features, n, values);
	r = booster_predict(predictor->booster, declaration, values, n, outputs, err);
	if (r < 0 || declaration->target->kind != ML_KIND_NUMBER)
		return r;
	for (size_t i = 0; i < n; i++)
		outputs[i] = outputs[i] * predictor->fitted.scale + predictor->fitted.offset;
	return 0;
}

int predictor_answer(const struct predictor *predictor,
		     const struct ml_declaration *declaration, const uint32_t *features,
		     struct ml_answer *answer, struct cell_error *err)
{
	float values[FEATURES_MAX];
	double outputs[CLASSES_MAX] = { 0 };
	const int r = predict(predictor, declaration, features, 1, values, outputs, err);
	size_t best = 0;

	if (r < 0)
		return r;
	if (declaration->target->kind == ML_KIND_NUMBER) {
		answer->value = outputs[0];
		return 0;
	}
	for (size_t i = 1; i < declaration_outputs(declaration); i++)
		if (outputs[i] > outputs[best])
			best = i;
	answer->probability = outputs[best];
	if (declaration->target->kind == ML_KIND_BOOL)
		answer->value = outputs[0] > 0.5;
	else
		answer->value = declaration->classes[best];
	return 0;
}

static void guess_repeat(const struct dataset *dataset, double *outputs)
{
	const size_t width = declaration_outputs(dataset->declaration);
	double guess[CLASSES_MAX];

	score_guess(dataset, guess);
	for (size_t i = 0; i < dataset->held_out.n; i++)
		memcpy(outputs + i * width, guess, width * sizeof *guess);
}

/* The new model is judged from its blob, too. So the score is that of the stored bytes. */
static int judge(const struct dataset *dataset, struct cell_bytes blob, double *ret_score,
		 double *ret_auc, struct cell_error *err)
{
	cell_cleanup(predictor_deinit) struct predictor predictor = { 0 };
	const struct ml_declaration *declaration = dataset->declaration;
	const struct examples *rows = &dataset->held_out;
	float *values = cell_arena_calloc(&predictor.arena, rows->n * declaration->n_features,
					  sizeof *values);
	double *outputs = cell_arena_calloc(&predictor.arena,
					    rows->n * declaration_outputs(declaration),
					    sizeof *outputs);
	int r = 0;

	if (!values || !outputs)
		return no_memory(err, "the held-out rows");
	if (blob.len)
		r = predictor_init(&predictor, blob, err)
			    ?: predict(&predictor, declaration, rows->features, rows->n,
				       values, outputs, err);
	else
		guess_repeat(dataset, outputs);
	if (r < 0)
		return r;
	*ret_score = score_of(dataset, outputs);
	if (ret_auc && declaration->target->kind == ML_KIND_BOOL)
		*ret_auc = score_auc(rows, outputs);
	if (!isfinite(*ret_score))
		return cell_fail(err, CELL_OUT_OF_RANGE,
				 "the score is no number; look for huge values of '%s'",
				 declaration->target->name);
	return 0;
}

/* XGBoost has only floats, and makes no split for a tiny gain. */
static void labels_standardize(struct examples *rows, double mean, struct ml_fitted *fitted)
{
	double sum = 0;

	for (size_t i = 0; i < rows->n; i++)
		sum += pow(rows->labels[i] - mean, 2);
	fitted->offset = mean;
	fitted->scale = sqrt(sum / (double)rows->n);
	for (size_t i = 0; i < rows->n; i++)
		rows->labels[i] = (rows->labels[i] - mean) / fitted->scale;
}

static int blob_make(struct fit *fit)
{
	struct dataset *dataset = fit->dataset;
	struct examples *rows = &dataset->trained;
	struct ml_fitted fitted = { .format = FORMAT,
				    .features =
					    encodings_learn(dataset, &fit->arena, &fit->cuts),
				    .n_features = dataset->declaration->n_features };
	float *values = (void *)rows->features;
	double guess[CLASSES_MAX];
	struct boosting boosting = { .declaration = dataset->declaration,
				     .encodings = fitted.features,
				     .values = values,
				     .labels = rows->labels,
				     .n_rows = rows->n,
				     .on_round = fit->on_round,
				     .userdata = fit->userdata };
	struct cell_bytes model = { 0 };
	int r;

	if (!fitted.features)
		return no_memory(&fit->error, "the categories");
	dataset_shuffle(dataset);
	encodings_apply(&fitted, rows->features, rows->n, values);
	score_guess(dataset, guess);
	if (dataset->declaration->target->kind == ML_KIND_NUMBER)
		labels_standardize(rows, guess[0], &fitted);
	else
		boosting.mean = guess[0];
	r = booster_train(&boosting, &fit->arena, &model, &fit->error);
	if (r < 0)
		return r;
	fitted.booster = model.at;
	fitted.n_booster = model.len;
	fit->blob = message_encode(&fit->arena, &ml_fitted_type, &fitted);
	return fit->blob.at ? 0 : no_memory(&fit->error, "a model");
}

int fit_run(struct fit *fit)
{
	const int r = judge(fit->dataset, fit->rival, &fit->rival_score, NULL, &fit->error);

	if (r < 0)
		return cell_wrap(&fit->error, r, "judging the old model");
	return blob_make(fit)
		       ?: judge(fit->dataset, fit->blob, &fit->score, &fit->auc, &fit->error);
}
