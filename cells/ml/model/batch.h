/*
 * Runs several calls of a model at once, where that changes no result. Pure.
 *
 * The user's word that rows are independent may be wrong. So the first batches are trials.
 * Their calls run alone, and get those results. Then they run together, and one difference
 * ends batching for good. Some later batches are trials, too.
 */
#pragma once

#include "tensor.h"

#define BATCH_CALLS_MAX 64
/* The memory of a run grows with its inputs, and large ones gain nothing from a batch. */
#define BATCH_INPUT_BYTES (64 << 10)
#define BATCH_TRIALS      16
#define BATCH_TRIAL_EVERY 256
/* The calls of a trial run one after the other, so the first trials are small. */
#define BATCH_TRIAL_CALLS 4

/* The experience with one model. It starts zeroed. */
struct batching {
	uint64_t n_batches, n_passed;
	bool is_off;
};

struct batch_call {
	const struct ml_model_request *request; /* it has passed tensors_check() */
	struct ml_model_tensor *outputs;        /* room for them */
	struct cell_error error;                /* its code is 0 if there are outputs */
};

struct batch {
	const struct onnx_signature *signature;
	struct batching *batching;
	struct cell_arena *arena; /* for the outputs */
	/* Run the model once. Returns 0 or a status. */
	int (*run)(struct batch *batch, const struct ml_model_tensor *inputs,
		   struct ml_model_tensor *ret_outputs, struct cell_error *err);
	struct batch_call *calls[BATCH_CALLS_MAX];
	size_t n_calls, input_bytes;
};

/* Add CALL, if it may run with the others. The first always may. Nothing is ever padded. */
bool batch_add(struct batch *batch, struct batch_call *call);

/* Give each call its outputs or its error. */
void batch_run(struct batch *batch);
