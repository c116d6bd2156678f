/* Compares predictions with those that export.py has saved: alone, and then in batches. */
#include "crowd.h"
#include "expect.h"

#include <math.h>

#define CASES_MAX  200
#define TOKENS_MAX 32

struct [[ml::model("logistic.onnx")]] logistic {
	float sepal_length, sepal_width, petal_length, petal_width;
};

struct [[ml::model("forest.onnx")]] forest {
	float x[4];
};

struct [[ml::model("minilm.onnx", batch = true)]] minilm {
	size_t n_input_ids;
	const int64_t *input_ids;
	size_t n_attention_mask;
	const int64_t *attention_mask;
	size_t n_token_type_ids;
	const int64_t *token_type_ids;
};

static struct record {
	uint64_t n_bytes;
	void *bytes;
} inputs[CASES_MAX], outputs[CASES_MAX];
static int n_cases;
static double worst;

static bool record_read(struct cell_call *call, FILE *file, struct record *record)
{
	if (fread(&record->n_bytes, 8, 1, file) != 1)
		return false;
	record->bytes = cell_arena_alloc(cell_arena(call), record->n_bytes);
	return record->bytes && fread(record->bytes, record->n_bytes, 1, file) == 1;
}

static void compare(struct cell_call *call, int i, const float *got, size_t n)
{
	const float *wanted = outputs[i % n_cases].bytes;

	EXPECT(n * sizeof *got == outputs[i % n_cases].n_bytes);
	for (size_t k = 0; k < n; k++) {
		EXPECT(fabs(got[k] - wanted[k]) <= 1e-5);
		worst = fmax(worst, fabs(got[k] - wanted[k]));
	}
}

static void logistic_once(struct cell_call *call, int i)
{
	struct logistic_prediction out;
	const float *p = out.output_probability;

	EXPECT(logistic_predict(call, inputs[i % n_cases].bytes, &out) == 0);
	compare(call, i, (float[]){ out.output_label, p[0], p[1], p[2] }, 4);
}

static void forest_once(struct cell_call *call, int i)
{
	struct forest_prediction out;
	const float *p = out.output_probability;

	EXPECT(forest_predict(call, inputs[i % n_cases].bytes, &out) == 0);
	compare(call, i, (float[]){ out.output_label, p[0], p[1], p[2] }, 4);
}

static void minilm_once(struct cell_call *call, int i)
{
	static const int64_t ones[] = { [0 ... TOKENS_MAX] = 1 }, zeros[TOKENS_MAX];
	const struct record *ids = &inputs[i % n_cases];
	const size_t n = ids->n_bytes / sizeof *ones;
	struct minilm_prediction out;

	EXPECT(minilm_predict(call, &(struct minilm){ n, ids->bytes, n, ones, n, zeros },
			      &out) == 0);
	compare(call, i, out.last_hidden_state, out.n_last_hidden_state);
}

static void check(struct cell_call *call, const char *path,
		  void (*once)(struct cell_call *, int))
{
	FILE *file = fopen(path, "rb");

	EXPECT(file);
	for (n_cases = 0; record_read(call, file, &inputs[n_cases]); n_cases++)
		EXPECT(record_read(call, file, &outputs[n_cases]));
	fclose(file);
	EXPECT(n_cases > 0);
	for (int n_callers = 1; n_callers <= 32; n_callers *= 32) {
		worst = 0;
		crowd_run(call, n_callers, n_callers > 1 ? 8 * n_cases : n_cases, once);
		printf("%s, %d at once: the largest difference is %g\n", path, n_callers,
		       worst);
	}
}

static void logistic(struct cell_call *call)
{
	check(call, "logistic.cases", logistic_once);
}

static void forest(struct cell_call *call)
{
	check(call, "forest.cases", forest_once);
}

static void minilm(struct cell_call *call)
{
	check(call, "minilm.cases", minilm_once);
}

int main(int, char **argv)
{
	static const struct named_case cases[] = {
		CASE(logistic), CASE(forest), CASE(minilm), { 0 }
	};

	return cases_run(cases, argv + 1);
}
