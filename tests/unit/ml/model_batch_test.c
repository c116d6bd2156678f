#include "ml/model/batch.h"

#include "test.h"

#include <cell/internal/array.h>

static const struct onnx_type number = { .code = ONNX_FLOAT,
					 .size_bytes = sizeof(float),
					 .c_name = "float" };
static struct onnx_value value = {
	.name = "x", .type = &number, .rank = 1, .sizes = { ONNX_FREE }
};
static const struct onnx_signature signature = {
	.inputs = &value, .n_inputs = 1, .outputs = &value, .n_outputs = 1
};

/* A model that copies its rows, and refuses negative ones. */
static struct fake {
	struct batching batching;
	bool mixes_rows, is_away;
	unsigned n_runs;
} fake;

static int run(struct batch *batch, const struct ml_model_tensor *in,
	       struct ml_model_tensor *out, struct cell_error *err)
{
	float *rows = arena_copy(batch->arena, in->data, in->n_data);

	fake.n_runs++;
	if (fake.is_away)
		return cell_fail(err, CELL_UNAVAILABLE, "away");
	for (int64_t i = 0; i < in->shape[0]; i++) {
		if (rows[i] < 0)
			return cell_fail(err, CELL_INVALID_ARGUMENT, "negative");
		if (fake.mixes_rows)
			rows[i] = rows[0];
	}
	*out = *in;
	out->data = (uint8_t *)rows;
	return 0;
}

/* Run A and B as one batch, and check their results. Returns how many have failed. */
static int pair_run(float a, float b)
{
	static const int64_t one = 1;
	const float x[] = { a, b };
	struct cell_arena arena = { 0 };
	struct batch batch = { .signature = &signature,
			       .batching = &fake.batching,
			       .arena = &arena,
			       .run = run };
	struct ml_model_tensor in[2], out[2];
	struct ml_model_request requests[2];
	struct batch_call calls[2];
	int n_failed = 0;

	for (int i = 0; i < 2; i++) {
		in[i] = (struct ml_model_tensor){ .shape = &one,
						  .n_shape = 1,
						  .data = (const uint8_t *)&x[i],
						  .n_data = sizeof *x };
		requests[i] = (struct ml_model_request){ .inputs = &in[i],
							 .n_inputs = 1,
							 .may_batch = true };
		calls[i] = (struct batch_call){ .request = &requests[i], .outputs = &out[i] };
		ck_assert(batch_add(&batch, &calls[i]));
	}
	fake.n_runs = 0;
	batch_run(&batch);
	for (int i = 0; i < 2; i++) {
		n_failed += calls[i].error.code != 0;
		ck_assert(calls[i].error.code ||
			  tensor_item(&number, &out[i], 0).f32 == x[i]);
	}
	cell_arena_deinit(&arena);
	return n_failed;
}

static void trials_pass(void)
{
	fake = (struct fake){ 0 };
	for (int i = 0; i < BATCH_TRIALS; i++)
		ck_assert_int_eq(pair_run(1, 2), 0);
}

TEST(a_batch_is_one_run_after_its_trials)
{
	trials_pass();
	ck_assert_uint_eq(fake.n_runs, 3);
	ck_assert_int_eq(pair_run(3, 4), 0);
	ck_assert_uint_eq(fake.n_runs, 1);
}

TEST(equal_results_pass_no_trial)
{
	fake = (struct fake){ .mixes_rows = true };
	for (int i = 0; i < 2 * BATCH_TRIALS; i++)
		ck_assert_int_eq(pair_run(1, 1), 0);
	ck_assert_int_eq(pair_run(1, 2), 0);
	ck_assert(fake.batching.is_off);
}

TEST(a_later_trial_ends_batching)
{
	trials_pass();
	for (int i = 1; i < BATCH_TRIAL_EVERY; i++)
		ck_assert_int_eq(pair_run(1, 2), 0);
	fake.mixes_rows = true;
	ck_assert_int_eq(pair_run(1, 2), 0);
	ck_assert(fake.batching.is_off);
}

TEST(a_bad_input_fails_alone)
{
	trials_pass();
	ck_assert_int_eq(pair_run(-1, 2), 1);
	ck_assert(!fake.batching.is_off);
}

TEST(an_absent_server_is_asked_once)
{
	fake = (struct fake){ .is_away = true };
	ck_assert_int_eq(pair_run(1, 2), 2);
	ck_assert_uint_eq(fake.n_runs, 1);
}

TEST(refuses_a_shape_that_its_data_do_not_fill)
{
	static const int64_t sizes[] = { 2, -1, 0, 1, 3, (INT64_C(1) << 32) + 2 };
	struct ml_model_tensor in = { .n_shape = 1,
				      .data = (const uint8_t[8]){ 0 },
				      .n_data = 8 };
	const struct ml_model_request request = { .inputs = &in, .n_inputs = 1 };
	struct cell_arena arena = { 0 };

	for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
		in.shape = &sizes[i];
		ck_assert_int_eq(tensors_check(&signature, &request, &arena, NULL),
				 i ? CELL_INVALID_ARGUMENT : 0);
	}
	cell_arena_deinit(&arena);
}
