#include "encoding.h"

#include <cell/ml.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

struct tally {
	uint32_t value, n_rows;
};

/* Also for tallies, which begin with their value. */
static int by_value(const void *a, const void *b)
{
	const uint32_t *left = a, *right = b;

	return (*left > *right) - (*left < *right);
}

static int by_rows(const void *a, const void *b)
{
	const struct tally *left = a, *right = b;

	return by_value(&right->n_rows, &left->n_rows) ?: by_value(a, b);
}

/* Fill TALLIES with the distinct values of FEATURE, the most frequent first. */
static size_t tallies_count(const struct dataset *dataset, size_t feature,
			    struct tally *tallies)
{
	const struct examples *rows = &dataset->trained;
	const size_t width = dataset->declaration->n_features;
	size_t n = 0;

	for (size_t i = 0; i < rows->n; i++)
		tallies[i] = (struct tally){ .value = rows->features[i * width + feature],
					     .n_rows = 1 };
	qsort(tallies, rows->n, sizeof *tallies, by_value);
	for (size_t i = 0; i < rows->n; i++) {
		if (n && tallies[n - 1].value == tallies[i].value)
			tallies[n - 1].n_rows++;
		else if (tallies[i].value != CELL_ML_ABSENT)
			tallies[n++] = tallies[i];
	}
	qsort(tallies, n, sizeof *tallies, by_rows);
	return n;
}

static bool categories_learn(const struct dataset *dataset, size_t feature,
			     struct cell_arena *arena, struct ml_encoding *to,
			     struct cuts *cuts)
{
	uint32_t *categories = cell_arena_calloc(arena, CATEGORIES_MAX, sizeof *categories);
	struct ml_cut cut = { .feature = dataset->declaration->features[feature].name };
	struct tally *tallies;
	size_t n_values, n = 0;

	if (!categories)
		return false;
	tallies = calloc(dataset->trained.n, sizeof *tallies);
	if (!tallies)
		return false;
	n_values = tallies_count(dataset, feature, tallies);
	for (; n < n_values && n < CATEGORIES_MAX && tallies[n].n_rows >= CATEGORY_ROWS_MIN;
	     n++)
		categories[n] = tallies[n].value;
	for (size_t i = n; i < n_values; i++)
		cut.rows += tallies[i].n_rows;
	cut.values = n_values;
	cut.kept = (uint32_t)n;
	if (cut.rows)
		cuts->items[cuts->n++] = cut;
	free(tallies);
	qsort(categories, n, sizeof *categories, by_value);
	*to = (struct ml_encoding){ .is_category = true,
				    .categories = categories,
				    .n_categories = n };
	return true;
}

struct ml_encoding *encodings_learn(const struct dataset *dataset, struct cell_arena *arena,
				    struct cuts *cuts)
{
	const struct ml_declaration *declaration = dataset->declaration;
	struct ml_encoding *all =
		cell_arena_calloc(arena, declaration->n_features, sizeof *all);

	for (size_t i = 0; all && i < declaration->n_features; i++) {
		const enum ml_kind kind = declaration->features[i].kind;

		if ((kind == ML_KIND_ENUM || kind == ML_KIND_TEXT) &&
		    !categories_learn(dataset, i, arena, &all[i], cuts))
			return NULL;
	}
	return all;
}

static float encode(const struct ml_encoding *encoding, uint32_t feature)
{
	const uint32_t *found = NULL;
	float number;

	if (feature == CELL_ML_ABSENT)
		return NAN;
	if (!encoding->is_category) {
		memcpy(&number, &feature, sizeof number);
		return number;
	}
	if (encoding->n_categories)
		found = bsearch(&feature, encoding->categories, encoding->n_categories,
				sizeof feature, by_value);
	return found ? (float)(found - encoding->categories + 1) : 0;
}

void encodings_apply(const struct ml_fitted *fitted, const uint32_t *features, size_t n,
		     float *to)
{
	for (size_t row = 0; row < n; row++)
		for (size_t i = 0; i < fitted->n_features; i++)
			*to++ = encode(&fitted->features[i], *features++);
}
