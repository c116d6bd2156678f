#include "dataset.h"

#include <cell/internal/array.h>
#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <cell/internal/random.h>
#include <cell/ml.h>
#include <endian.h>
#include <float.h>
#include <math.h>

#define HELD_OUT_ONE_IN 5
/* A share of the cell's limit. The costs include XGBoost's copies; make check-train tests
 * them.
 */
#define RUN_BYTES     ((size_t)1 << 30)
#define ROW_BYTES     88
#define FEATURE_BYTES 26
#define OUTPUT_BYTES  24
#define BINS_BYTES    4096 /* of one feature, in one node of a tree */

size_t dataset_rows_max(const struct ml_declaration *it)
{
	const size_t histograms = (2 * it->n_features * BINS_BYTES) << it->depth;

	return (RUN_BYTES - histograms) / (ROW_BYTES + it->n_features * FEATURE_BYTES +
					   declaration_outputs(it) * OUTPUT_BYTES);
}

static int column_bind(const struct dataset *dataset, const struct ml_member *member,
		       int *ret_index, struct cell_error *err)
{
	const struct table_table *table = dataset->schema->told;
	const int i = schema_column_by_name(dataset->schema, member->name);
	const char *obstacle;

	if (i < 0)
		obstacle = "missing";
	else if (feature_kind(&table->columns[i]) != member->kind)
		obstacle = "of another type";
	else if (member == dataset->declaration->target)
		obstacle = target_obstacle(table, &table->columns[i]);
	else
		obstacle = feature_obstacle(table, &table->columns[i]);
	if (obstacle)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "%s.%s is %s now; start a program that fits the table",
				 table->name, member->name, obstacle);
	*ret_index = i;
	return 0;
}

int dataset_init(struct dataset *dataset, const struct ml_declaration *declaration,
		 const struct schema *schema, struct cell_error *err)
{
	const size_t share = dataset_rows_max(declaration) / HELD_OUT_ONE_IN;
	int r;

	*dataset = (struct dataset){ .declaration = declaration,
				     .schema = schema,
				     .trained.n_max = share * (HELD_OUT_ONE_IN - 1),
				     .held_out.n_max = share };
	r = column_bind(dataset, declaration->target, &dataset->target, err);
	for (size_t i = 0; r == 0 && i < declaration->n_features; i++)
		r = column_bind(dataset, &declaration->features[i], &dataset->features[i],
				err);
	return r;
}

void dataset_deinit(struct dataset *dataset)
{
	free(dataset->trained.features);
	free(dataset->trained.labels);
	free(dataset->held_out.features);
	free(dataset->held_out.labels);
}

static double number_of(const struct value *value)
{
	switch (value->kind) {
	case VALUE_BOOL: return value->boolean;
	case VALUE_INT: return (double)value->integer;
	case VALUE_UINT: return (double)value->natural;
	case VALUE_REAL: return value->real;
	default: return NAN;
	}
}

static uint32_t feature_of(const struct value *value, enum ml_kind kind)
{
	if (value->kind == VALUE_NULL)
		return CELL_ML_ABSENT;
	if (kind == ML_KIND_TEXT)
		return cell_ml_text((const char *)value->bytes, value->len);
	if (kind == ML_KIND_ENUM)
		return cell_ml_enum((int32_t)value->integer);
	return cell_ml_number(number_of(value));
}

/* NaN if there is none. */
static double label_of(const struct ml_declaration *declaration, const struct value *value)
{
	const double number = number_of(value);

	if (declaration->target->kind != ML_KIND_ENUM)
		return fabs(number) <= FLT_MAX ? number : nan("");
	for (size_t i = 0; i < declaration->n_classes; i++)
		if (declaration->classes[i] == number)
			return (double)i;
	return NAN;
}

/* It must never change, or stored models would be judged on rows that they have learned. */
static uint64_t key_hash(const struct schema_key *key, const struct value *values)
{
	uint64_t hash = FNV64_BASIS;

	for (size_t i = 0; i < key->n; i++) {
		const struct value *value = &values[key->columns[i]];

		if (value->kind >= VALUE_TEXT)
			hash = fnv64(hash, value->bytes, value->len);
		else if (value->kind == VALUE_BOOL)
			hash = fnv64(hash, &value->boolean, 1);
		else
			hash = fnv64(hash, &(uint64_t){ htole64(value->natural) }, 8);
	}
	return hash;
}

int dataset_add(struct dataset *dataset, const struct value *values, struct cell_error *err)
{
	const struct ml_declaration *declaration = dataset->declaration;
	const size_t width = declaration->n_features;
	const double label = label_of(declaration, &values[dataset->target]);
	uint64_t random = key_hash(&dataset->schema->keys[0], values);
	struct examples *to = random_below(&random, HELD_OUT_ONE_IN) ? &dataset->trained
								     : &dataset->held_out;
	uint64_t at = to->n;

	if (isnan(label))
		return 0;
	to->n_seen++;
	if (to->n == to->n_max)
		at = random_below(&random, to->n_seen); /* reservoir sampling */
	else if (array_reserve(to->features, to->features_room, (to->n + 1) * width) &&
		 array_reserve(to->labels, to->labels_room, to->n + 1))
		to->n++;
	else
		return no_memory(err, "%zu rows", to->n);
	if (at >= to->n)
		return 0;
	to->labels[at] = label;
	for (size_t i = 0; i < width; i++)
		to->features[at * width + i] = feature_of(&values[dataset->features[i]],
							  declaration->features[i].kind);
	return 0;
}

static bool labels_differ(const struct examples *examples)
{
	for (size_t i = 1; i < examples->n; i++)
		if (examples->labels[i] != examples->labels[0])
			return true;
	return false;
}

int dataset_check(const struct dataset *dataset, struct cell_error *err)
{
	const char *target = dataset->declaration->target->name;
	const size_t n = dataset->trained.n + dataset->held_out.n;

	if (n < DATASET_ROWS_MIN)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "training needs %d rows with '%s', and the table has %zu",
				 DATASET_ROWS_MIN, target, n);
	if (!labels_differ(&dataset->trained))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "'%s' has the same value in all training rows", target);
	if (!labels_differ(&dataset->held_out))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "'%s' has the same value in all held-out rows", target);
	return 0;
}

void dataset_shuffle(struct dataset *dataset)
{
	const size_t width = dataset->declaration->n_features,
		     size = width * sizeof(uint32_t);
	struct examples *rows = &dataset->trained;
	uint64_t random = 0;

	for (size_t i = 1; i < rows->n; i++) {
		const size_t other = random_below(&random, i + 1);
		const double label = rows->labels[i];
		uint32_t row[FEATURES_MAX];

		rows->labels[i] = rows->labels[other];
		rows->labels[other] = label;
		memcpy(row, rows->features + i * width, size);
		memmove(rows->features + i * width, rows->features + other * width, size);
		memcpy(rows->features + other * width, row, size);
	}
}
