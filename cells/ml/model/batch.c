#include "batch.h"

#include <errno.h>

static bool may_join(const struct batch *batch, const struct ml_model_request *request)
{
	const struct ml_model_request *first = batch->calls[0]->request;

	if (batch->batching->n_passed < BATCH_TRIALS && batch->n_calls == BATCH_TRIAL_CALLS)
		return false;
	if (batch->n_calls == BATCH_CALLS_MAX || batch->batching->is_off ||
	    !first->may_batch || !request->may_batch)
		return false;
	for (size_t i = 0; i < request->n_inputs; i++)
		if (!tensors_have_same_shape(&first->inputs[i], &request->inputs[i]))
			return false;
	return true;
}

bool batch_add(struct batch *batch, struct batch_call *call)
{
	size_t bytes = batch->input_bytes;

	for (size_t i = 0; i < call->request->n_inputs; i++)
		bytes += call->request->inputs[i].n_data;
	if (batch->n_calls && (bytes > BATCH_INPUT_BYTES || !may_join(batch, call->request)))
		return false;
	batch->calls[batch->n_calls++] = call;
	batch->input_bytes = bytes;
	return true;
}

static void fail_from(struct batch *batch, size_t first, const struct cell_error *err)
{
	for (size_t i = first; i < batch->n_calls; i++)
		batch->calls[i]->error = *err;
}

/* Returns whether all have succeeded. A server that is away is asked only once. */
static bool run_alone(struct batch *batch)
{
	bool is_good = true;

	for (size_t i = 0; i < batch->n_calls; i++) {
		struct batch_call *call = batch->calls[i];
		const int r =
			batch->run(batch, call->request->inputs, call->outputs, &call->error);

		if (r == CELL_UNAVAILABLE) {
			fail_from(batch, i + 1, &call->error);
			return false;
		}
		is_good &= r == 0;
	}
	return is_good;
}

/* *RET_ROWS has the first output of each call, then the second, and so on. */
static int run_together(struct batch *batch, struct ml_model_tensor **ret_rows,
			struct cell_error *err)
{
	const struct onnx_signature *signature = batch->signature;
	const size_t n = batch->n_calls;
	struct ml_model_tensor *inputs, *outputs, *rows;
	int r;

	inputs = cell_arena_calloc(batch->arena, signature->n_inputs, sizeof *inputs);
	outputs = cell_arena_calloc(batch->arena, signature->n_outputs, sizeof *outputs);
	rows = cell_arena_calloc(batch->arena, signature->n_outputs * n, sizeof *rows);
	if (!inputs || !outputs || !rows)
		return -ENOMEM;
	for (size_t i = 0; i < signature->n_inputs; i++) {
		for (size_t k = 0; k < n; k++)
			rows[k] = batch->calls[k]->request->inputs[i];
		if (tensors_join(rows, n, batch->arena, &inputs[i]) < 0)
			return -ENOMEM;
	}
	r = batch->run(batch, inputs, outputs, err);
	for (size_t i = 0; i < signature->n_outputs && r == 0; i++)
		r = tensor_split(signature->outputs[i].type, &outputs[i], n, batch->arena,
				 &rows[i * n]);
	*ret_rows = rows;
	return r;
}

/* Calls with equal results would hide that their rows mix. */
static bool results_differ(const struct batch *batch)
{
	for (size_t i = 0; i < batch->signature->n_outputs; i++)
		for (size_t k = 1; k < batch->n_calls; k++)
			if (!tensors_agree(batch->signature->outputs[i].type,
					   &batch->calls[0]->outputs[i],
					   &batch->calls[k]->outputs[i]))
				return true;
	return false;
}

static bool rows_agree(const struct batch *batch, const struct ml_model_tensor *row)
{
	for (size_t i = 0; i < batch->signature->n_outputs; i++)
		for (size_t k = 0; k < batch->n_calls; k++)
			if (!tensors_agree(batch->signature->outputs[i].type,
					   &batch->calls[k]->outputs[i], row++))
				return false;
	return true;
}

static void run_trial(struct batch *batch)
{
	struct ml_model_tensor *rows;
	struct cell_error err;
	int r;

	if (!run_alone(batch) || !results_differ(batch))
		return;
	r = run_together(batch, &rows, &err);
	if (r == CELL_UNAVAILABLE || r == CELL_CANCELLED)
		return;
	if (r == 0 && rows_agree(batch, rows))
		batch->batching->n_passed++;
	else
		batch->batching->is_off = true;
}

void batch_run(struct batch *batch)
{
	struct batching *batching = batch->batching;
	struct ml_model_tensor *rows;
	struct cell_error err;
	int r;

	if (batch->n_calls == 1) {
		(void)run_alone(batch);
		return;
	}
	if (batching->n_passed < BATCH_TRIALS ||
	    ++batching->n_batches % BATCH_TRIAL_EVERY == 0) {
		run_trial(batch);
		return;
	}
	r = run_together(batch, &rows, &err);
	if (r == CELL_UNAVAILABLE) {
		fail_from(batch, 0, &err);
		return;
	}
	/* One bad input fails only its own call. */
	if (r < 0) {
		(void)run_alone(batch);
		return;
	}
	for (size_t i = 0; i < batch->signature->n_outputs; i++)
		for (size_t k = 0; k < batch->n_calls; k++)
			batch->calls[k]->outputs[i] = *rows++;
}
