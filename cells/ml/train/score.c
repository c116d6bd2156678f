#include "score.h"

#include <math.h>
#include <stdlib.h>

#define PROBABILITY_MIN 1e-15

struct ranked {
	double output;
	bool is_true;
};

const char *score_name(enum ml_kind kind)
{
	return kind == ML_KIND_NUMBER ? "rmse" : "logloss";
}

static int by_output(const void *a, const void *b)
{
	const struct ranked *left = a, *right = b;

	return (left->output > right->output) - (left->output < right->output);
}

/* The chance that a true row ranks above a false one. A tie counts half. */
double score_auc(const struct examples *rows, const double *outputs)
{
	struct ranked *all = calloc(rows->n, sizeof *all);
	double wins = 0, n_false = 0;

	if (!all)
		return NAN;
	for (size_t i = 0; i < rows->n; i++)
		all[i] = (struct ranked){ .output = outputs[i],
					  .is_true = rows->labels[i] > 0 };
	qsort(all, rows->n, sizeof *all, by_output);
	for (size_t i = 0; i < rows->n;) {
		const struct ranked *first = &all[i];
		double tied[2] = { 0 };

		for (; i < rows->n && by_output(first, &all[i]) == 0; i++)
			tied[all[i].is_true]++;
		wins += tied[true] * (n_false + tied[false] / 2);
		n_false += tied[false];
	}
	free(all);
	return wins / (n_false * ((double)rows->n - n_false));
}

static double log_loss(const struct examples *rows, const double *outputs, size_t n_classes)
{
	double sum = 0;

	for (size_t i = 0; i < rows->n; i++)
		sum -= log(fmax(outputs[i * n_classes + (size_t)rows->labels[i]],
				PROBABILITY_MIN));
	return sum / (double)rows->n;
}

static double bool_log_loss(const struct examples *rows, const double *outputs)
{
	double sum = 0;

	for (size_t i = 0; i < rows->n; i++)
		sum -= log(fmax(rows->labels[i] > 0 ? outputs[i] : 1 - outputs[i],
				PROBABILITY_MIN));
	return sum / (double)rows->n;
}

static double rmse(const struct examples *rows, const double *outputs)
{
	double sum = 0;

	for (size_t i = 0; i < rows->n; i++)
		sum += pow(outputs[i] - rows->labels[i], 2);
	return sqrt(sum / (double)rows->n);
}

double score_of(const struct dataset *dataset, const double *outputs)
{
	const struct ml_declaration *declaration = dataset->declaration;

	if (declaration->target->kind == ML_KIND_BOOL)
		return bool_log_loss(&dataset->held_out, outputs);
	if (declaration->target->kind == ML_KIND_ENUM)
		return log_loss(&dataset->held_out, outputs, declaration->n_classes);
	return rmse(&dataset->held_out, outputs);
}

void score_guess(const struct dataset *dataset, double outputs[static CLASSES_MAX])
{
	const struct examples *rows = &dataset->trained;
	double sums[CLASSES_MAX] = { 0 };

	for (size_t i = 0; i < rows->n; i++) {
		if (dataset->declaration->target->kind == ML_KIND_ENUM)
			sums[(size_t)rows->labels[i]]++;
		else
			sums[0] += rows->labels[i];
	}
	for (size_t i = 0; i < CLASSES_MAX; i++)
		outputs[i] = sums[i] / (double)rows->n;
}
