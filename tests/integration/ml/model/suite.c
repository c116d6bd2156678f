/* Calls the models of models.py. */
#include "crowd.h"
#include "expect.h"

#include <signal.h>

struct [[ml::model("fraud.onnx")]] fraud {
	float amount, velocity, age;
};

struct [[ml::model("lookup.onnx", data = "lookup.data")]] lookup {
	size_t n_mask_0;
	const bool *mask_0;
	size_t n_ids;
	const int64_t *ids;
};

struct [[ml::model("classifier.onnx")]] classifier {
	const char *city;
	float x[2];
};

struct [[ml::model("running.onnx", batch = true)]] moment {
	float x;
};

struct [[ml::model("running.onnx")]] series {
	size_t n_x;
	const float *x;
};

struct [[ml::model("picture.onnx")]] picture {
	float x[2][3][4];
};

struct [[ml::model("loop.onnx")]] loop {
	int64_t n;
};

struct [[ml::model("unknown.onnx")]] unknown {
	float x[3];
};

struct [[ml::model("capped.onnx")]] capped {
	float x;
};

struct [[cell::message, ml::model("lookup.onnx", data = "lookup.data")]] person {
	[[security::pii]] int64_t ids;
	bool mask_0;
};

struct [[ml::model("wider.onnx")]] wider {
	float x[2];
};

static const bool mask[] = { true, false, true };

static void fraud_once(struct cell_call *call, int i)
{
	struct fraud_prediction out;

	EXPECT(fraud_predict(call, &(struct fraud){ i, 2, 3 }, &out) == 0);
	EXPECT(out.score == i + 320);
}

static void classifier_once(struct cell_call *call, int i)
{
	const struct classifier in = { .city = &"Bern or Z\u00fcrich"[i % 8],
				       .x = { 0, i % 2 * 200 } };
	struct classifier_prediction out;

	_Static_assert(sizeof out.probability == 2 * sizeof(float), "one for each class");
	EXPECT(classifier_predict(call, &in, &out) == 0);
	EXPECT(strcmp(out.label, in.city) == 0);
	EXPECT(out.probability[1] == (i % 2 ? 1 : 0.5));
}

/* The lengths differ, and now and then an id is bad. */
static void lookup_once(struct cell_call *call, int i)
{
	const bool is_bad = i % 101 == 100;
	const int64_t ids[] = { is_bad ? 5000 : i % 1000, 5, 6 };
	const size_t n = 1 + i % 3;
	struct lookup_prediction out;
	int r = lookup_predict(call, &(struct lookup){ n, mask, n, ids }, &out);

	EXPECT(is_bad == (r < 0));
	if (is_bad)
		return;
	EXPECT(out.n_vectors == 2 * n && out.n_kept == n);
	for (size_t k = 0; k < n; k++)
		EXPECT(out.vectors[2 * k + 1] == 2 * ids[k] + 1 && out.kept[k] == mask[k]);
}

static void moment_once(struct cell_call *call, int i)
{
	struct moment_prediction out;

	EXPECT(moment_predict(call, &(struct moment){ i }, &out) == 0);
	EXPECT(out.sum == i);
}

/* No trial has a number that makes the rows mix. */
static void capped_once(struct cell_call *call, int i)
{
	struct capped_prediction out;

	EXPECT(capped_predict(call, &(struct capped){ i == 900 ? 4096 : i }, &out) == 0);
	EXPECT(out.y == (i == 900 ? 1 : i / 1024.0));
}

static void personal(struct cell_call *call)
{
	struct person_prediction out;

	EXPECT(person_predict(call, &(struct person){ .ids = 7 }, &out) == 0);
	EXPECT(person_predict(call, &(struct person){ .ids = 5000 }, &out) < 0);
	EXPECT(!SAYS("5000"));
}

static void wider(struct cell_call *call)
{
	EXPECT(wider_predict(call, &(struct wider){ 0 }, &(struct wider_prediction){ 0 }) ==
	       CELL_INTERNAL);
}

static int crash_signal;

/* With crashing.c. */
static void crash_once(struct cell_call *call, int i)
{
	struct fraud_prediction out;

	if (i != 500) {
		fraud_once(call, i);
		return;
	}
	EXPECT(fraud_predict(call, &(struct fraud){ .age = -crash_signal }, &out) ==
	       CELL_INVALID_ARGUMENT);
	EXPECT(SAYS("crashes on this input"));
}

static void bad_division(struct cell_call *call)
{
	crash_signal = SIGFPE;
	crowd_run(call, 1, 600, crash_once);
	crowd_run(call, 32, 1000, crash_once);
}

static void bad_address(struct cell_call *call)
{
	crash_signal = SIGSEGV;
	crowd_run(call, 1, 600, crash_once);
	crowd_run(call, 32, 1000, crash_once);
}

static void lone(struct cell_call *call)
{
	fraud_once(call, 1);
}

static void shapes(struct cell_call *call)
{
	struct picture_prediction picture;
	struct series_prediction series;

	EXPECT(series_predict(call, &(struct series){ 3, (float[]){ 1, 2, 4 } }, &series) ==
	       0);
	EXPECT(series.n_sum == 3 && series.sum[2] == 7);
	EXPECT(picture_predict(call, &(struct picture){ .x[1][2][3] = 5 }, &picture) == 0);
	EXPECT(picture.n_y == 24 && picture.y[23] == -5 && picture.y_shape[3] == 4);
}

static void crowds(struct cell_call *call)
{
	crowd_run(call, 64, 2500, fraud_once);
	crowd_run(call, 64, 1500, classifier_once);
	crowd_run(call, 64, 300, moment_once);
	crowd_run(call, 64, 1000, capped_once);
}

static void lookups(struct cell_call *call)
{
	crowd_run(call, 1, 102, lookup_once);
	crowd_run(call, 64, 1500, lookup_once);
}

static void refusals(struct cell_call *call)
{
	const int64_t ids[] = { 1, 5000 };
	struct unknown_prediction unknown;
	struct lookup_prediction out;

	EXPECT(lookup_predict(call, &(struct lookup){ 2, mask, 2, ids }, &out) ==
	       CELL_INVALID_ARGUMENT);
	EXPECT(SAYS("5000"));
	EXPECT(lookup_predict(call, &(struct lookup){ 2, mask, 1, ids }, &out) ==
	       CELL_INVALID_ARGUMENT);
	EXPECT(SAYS("the size 'length'"));
	EXPECT(lookup_predict(call, &(struct lookup){ 0 }, &out) == CELL_INVALID_ARGUMENT);
	EXPECT(SAYS("0 values do not fit"));
	EXPECT(unknown_predict(call, &(struct unknown){ 0 }, &unknown) ==
	       CELL_FAILED_PRECONDITION);
	EXPECT(SAYS("NoSuchOperator"));
}

static void endless_once(struct cell_call *call, int)
{
	struct loop_prediction out;

	EXPECT(loop_predict(cell_within_ms(call, 300), &(struct loop){ INT64_MAX }, &out) ==
	       CELL_DEADLINE_EXCEEDED);
}

static void endless(struct cell_call *call)
{
	struct loop_prediction out;

	EXPECT(loop_predict(call, &(struct loop){ 3 }, &out) == 0);
	crowd_run(call, 20, 20, endless_once);
	EXPECT(loop_predict(call, &(struct loop){ 5 }, &out) == 0 && out.last == 4);
}

int main(int, char **argv)
{
	static const struct named_case cases[] = {
		CASE(lone),         CASE(shapes),      CASE(crowds),   CASE(lookups),
		CASE(refusals),     CASE(endless),     CASE(personal), CASE(wider),
		CASE(bad_division), CASE(bad_address), { 0 }
	};

	return cases_run(cases, argv + 1);
}
