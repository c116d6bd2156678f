/* The library is loaded at its first use, so the cell builds and runs without it. */
#include "xgboost.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <dlfcn.h>
#include <endian.h>
#include <math.h>
#include <pthread.h>
#include <stdio.h>

#define ARRAY_TEXT_SIZE 160
/* The trial validates on this share of the rows, and ends after so many rounds without gain.
 */
#define VALIDATED_ONE_IN 5
#define PATIENCE_ROUNDS  10

struct matrix;

static struct {
	void (*version)(int *major, int *minor, int *patch);
	const char *(*last_error)(void);
	int (*matrix_new)(const char *array, const char *config, struct matrix **);
	int (*matrix_set)(struct matrix *, const char *field, const char *array);
	int (*matrix_set_texts)(struct matrix *, const char *field, const char **,
				uint64_t n);
	int (*matrix_free)(struct matrix *);
	int (*create)(struct matrix *const *, uint64_t n, struct booster **);
	int (*set)(struct booster *, const char *name, const char *value);
	int (*update)(struct booster *, int round, struct matrix *);
	int (*evaluate)(struct booster *, int round, struct matrix **, const char **names,
			uint64_t n, const char **result);
	int (*save)(struct booster *, const char *config, uint64_t *len, const char **bytes);
	int (*load)(struct booster *, const void *bytes, uint64_t len);
	int (*predict)(struct booster *, const char *array, const char *config,
		       struct matrix *, const uint64_t **shape, uint64_t *n_dimensions,
		       const float **outputs);
	int (*free)(struct booster *);
	void (*set_threads)(int); /* of OpenMP; NULL in a build without it */
} api;

static const struct {
	const char *name;
	void *to;
} symbols[] = {
	{ "XGBoostVersion", &api.version },
	{ "XGBGetLastError", &api.last_error },
	{ "XGDMatrixCreateFromDense", &api.matrix_new },
	{ "XGDMatrixSetInfoFromInterface", &api.matrix_set },
	{ "XGDMatrixSetStrFeatureInfo", &api.matrix_set_texts },
	{ "XGDMatrixFree", &api.matrix_free },
	{ "XGBoosterCreate", &api.create },
	{ "XGBoosterSetParam", &api.set },
	{ "XGBoosterUpdateOneIter", &api.update },
	{ "XGBoosterEvalOneIter", &api.evaluate },
	{ "XGBoosterSaveModelToBuffer", &api.save },
	{ "XGBoosterLoadModelFromBuffer", &api.load },
	{ "XGBoosterPredictFromDense", &api.predict },
	{ "XGBoosterFree", &api.free },
};

static bool symbol_bind(void *library, const char *name, void *to)
{
	void *address = dlsym(library, name);

	memcpy(to, &address, sizeof address);
	return address;
}

static int library_load(struct cell_error *err)
{
	/* The last name is Debian's. */
	static const char *const names[] = { "libxgboost.so", "libxgboost.so.3",
					     "libxgboost.so.0" };
	void *library = NULL;
	int major, minor, patch;

	for (size_t i = 0; !library && i < sizeof names / sizeof *names; i++)
		library = dlopen(names[i], RTLD_NOW);
	if (!library)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "XGBoost is missing: install the package libxgboost0 (%s)",
				 dlerror());
	for (size_t i = 0; i < sizeof symbols / sizeof *symbols; i++)
		if (!symbol_bind(library, symbols[i].name, symbols[i].to))
			return cell_fail(err, CELL_FAILED_PRECONDITION,
					 "XGBoost lacks %s; install 1.7 or later",
					 symbols[i].name);
	(void)symbol_bind(library, "omp_set_num_threads", &api.set_threads);
	api.version(&major, &minor, &patch);
	if (major == 1 && minor < 7)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "XGBoost is 1.%d; install 1.7 or later", minor);
	return 0;
}

/* A failure is not final: the owner may install the library while the cell runs. */
static int library_need(struct cell_error *err)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	static bool is_loaded;
	int r = 0;

	pthread_mutex_lock(&lock);
	if (!is_loaded)
		r = library_load(err);
	is_loaded = r == 0;
	pthread_mutex_unlock(&lock);
	/* Some loops ignore "nthread", and OpenMP's idle threads spin. */
	if (r == 0 && api.set_threads)
		api.set_threads(1);
	return r;
}

/* A stack trace follows the first line. */
static int fail(struct cell_error *err)
{
	const char *text = api.last_error();

	return cell_fail(err, CELL_INTERNAL, "XGBoost: %.*s", (int)strcspn(text, "\n"), text);
}

/* In the array interface of NumPy. */
static const char *array_print(char text[static ARRAY_TEXT_SIZE], const void *values,
			       size_t value_size, size_t n_rows, size_t width)
{
	(void)snprintf(
		text, ARRAY_TEXT_SIZE,
		"{\"data\":[%zu,true],\"shape\":[%zu,%zu],\"typestr\":\"%cf%zu\",\"version\":3}",
		(size_t)values, n_rows, width, BYTE_ORDER == LITTLE_ENDIAN ? '<' : '>',
		value_size);
	return text;
}

/* ---- training ---- */

static void matrix_freep(struct matrix **matrix)
{
	if (*matrix)
		(void)api.matrix_free(*matrix);
}

void booster_free(struct booster *booster)
{
	if (booster)
		(void)api.free(booster);
}

static void booster_freep(struct booster **booster)
{
	booster_free(*booster);
}

static int matrix_fill(struct matrix **matrix, const struct boosting *from, size_t first,
		       size_t n)
{
	const size_t width = from->declaration->n_features;
	const char *types[FEATURES_MAX];
	char text[ARRAY_TEXT_SIZE];

	for (size_t i = 0; i < width; i++)
		types[i] = from->encodings[i].n_categories ? "c" : "q";
	if (api.matrix_new(array_print(text, from->values + first * width, sizeof(float), n,
				       width),
			   "{\"missing\":NaN,\"nthread\":1}", matrix) < 0)
		return -1;
	return api.matrix_set(*matrix, "label",
			      array_print(text, from->labels + first, sizeof(double), n, 1))
		       ?: api.matrix_set_texts(*matrix, "feature_type", types, width);
}

static int number_set(struct booster *booster, const char *name, double number)
{
	char text[32];

	(void)snprintf(text, sizeof text, "%.9g", number);
	return api.set(booster, name, text);
}

/*
 * Versions differ in their defaults for the method, the base and the splits of categories.
 * Version 3.5 checks each parameter at once, so the classes come before their objective.
 */
static int parameters_set(struct booster *booster, const struct boosting *from)
{
	const struct ml_declaration *declaration = from->declaration;
	const enum ml_kind kind = declaration->target->kind;

	if (api.set(booster, "nthread", "1") < 0 ||
	    api.set(booster, "tree_method", "hist") < 0 ||
	    api.set(booster, "max_cat_to_onehot", "4") < 0 ||
	    number_set(booster, "max_depth", declaration->depth) < 0)
		return -1;
	if (kind == ML_KIND_ENUM)
		return number_set(booster, "num_class", (double)declaration->n_classes)
			       ?: api.set(booster, "objective", "multi:softprob");
	return api.set(booster, "objective",
		       kind == ML_KIND_BOOL ? "binary:logistic" : "reg:squarederror")
		       ?: number_set(booster, "base_score", from->mean);
}

static int round_report(const struct boosting *boosting, uint32_t n_done,
			struct cell_error *err)
{
	const int r = boosting->on_round(boosting->userdata, n_done);

	return r < 0 ? cell_fail(err, r, "the run was stopped") : 0;
}

/* Early stopping: more than *BEST rounds would only learn noise. */
static int rounds_choose(const struct boosting *from, uint32_t *best, struct cell_error *err)
{
	cell_cleanup(matrix_freep) struct matrix *learned = NULL;
	cell_cleanup(matrix_freep) struct matrix *validated = NULL;
	cell_cleanup(booster_freep) struct booster *booster = NULL;
	const size_t n = from->n_rows / VALIDATED_ONE_IN;
	double least = HUGE_VAL;
	int r = 0;

	if (matrix_fill(&validated, from, 0, n) < 0 ||
	    matrix_fill(&learned, from, n, from->n_rows - n) < 0 ||
	    api.create((struct matrix *[]){ learned, validated }, 2, &booster) < 0 ||
	    parameters_set(booster, from) < 0)
		return fail(err);
	for (uint32_t i = 0;
	     r == 0 && i < from->declaration->rounds && i < *best + PATIENCE_ROUNDS; i++) {
		const char *name = "rows", *result; /* "[ROUND]\trows-METRIC:LOSS" */
		double loss;

		if (api.update(booster, (int)i, learned) < 0 ||
		    api.evaluate(booster, (int)i, &validated, &name, 1, &result) < 0 ||
		    !strchr(result, ':'))
			return fail(err);
		loss = strtod(strchr(result, ':') + 1, NULL);
		if (loss < least) {
			least = loss;
			*best = i + 1;
		}
		r = round_report(from, i + 1, err);
	}
	return r;
}

int booster_train(const struct boosting *boosting, struct cell_arena *arena,
		  struct cell_bytes *ret_model, struct cell_error *err)
{
	cell_cleanup(matrix_freep) struct matrix *matrix = NULL;
	cell_cleanup(booster_freep) struct booster *booster = NULL;
	const char *bytes;
	uint64_t len;
	uint32_t rounds = 1;
	int r = library_need(err) ?: rounds_choose(boosting, &rounds, err);

	if (r < 0)
		return r;
	if (matrix_fill(&matrix, boosting, 0, boosting->n_rows) < 0 ||
	    api.create(&matrix, 1, &booster) < 0 || parameters_set(booster, boosting) < 0)
		return fail(err);
	for (uint32_t i = 0; i < rounds; i++) {
		if (api.update(booster, (int)i, matrix) < 0)
			return fail(err);
		r = round_report(boosting, 2 * boosting->declaration->rounds - rounds + i + 1,
				 err);
		if (r < 0)
			return r;
	}
	if (api.save(booster, "{\"format\":\"ubj\"}", &len, &bytes) < 0)
		return fail(err);
	*ret_model = (struct cell_bytes){ .at = arena_copy(arena, bytes, len), .len = len };
	return ret_model->at ? 0 : no_memory(err, "a model");
}

/* ---- predicting ---- */

int booster_new(struct booster **ret_booster, struct cell_bytes model, struct cell_error *err)
{
	cell_cleanup(booster_freep) struct booster *booster = NULL;
	const int r = library_need(err);

	if (r < 0)
		return r;
	if (api.create(NULL, 0, &booster) < 0 || api.load(booster, model.at, model.len) < 0 ||
	    api.set(booster, "nthread", "1") < 0)
		return fail(err);
	*ret_booster = cell_steal(&booster);
	return 0;
}

int booster_predict(struct booster *booster, const struct ml_declaration *declaration,
		    const float *values, size_t n_rows, double *outputs,
		    struct cell_error *err)
{
	static const char config[] =
		"{\"type\":0,\"training\":false,\"iteration_begin\":0,\"iteration_end\":0,"
		"\"strict_shape\":true,\"missing\":NaN,\"cache_id\":0}";
	const size_t width = declaration_outputs(declaration);
	char text[ARRAY_TEXT_SIZE];
	const uint64_t *shape;
	uint64_t n_dimensions;
	const float *results;

	if (api.predict(booster,
			array_print(text, values, sizeof *values, n_rows,
				    declaration->n_features),
			config, NULL, &shape, &n_dimensions, &results) < 0)
		return fail(err);
	if (n_dimensions != 2 || shape[0] != n_rows || shape[1] != width)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "the model has another target");
	for (size_t i = 0; i < n_rows * width; i++)
		outputs[i] = results[i];
	return 0;
}
