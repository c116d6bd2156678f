/* The JSON of the Open Inference Protocol. Results live in ARENA. Pure. */
#pragma once

#include "tensor.h"

/* A request for all outputs. 0, -ENOMEM, or CELL_INVALID_ARGUMENT if JSON cannot hold INPUTS.
 */
int protocol_write_request(const struct onnx_signature *signature,
			   const struct ml_model_tensor *inputs, struct cell_arena *arena,
			   struct cell_bytes *ret_body, struct cell_error *err);

/* 0, -ENOMEM, or CELL_FAILED_PRECONDITION if BODY lacks what SIGNATURE declares. */
int protocol_read_reply(const struct onnx_signature *signature, struct cell_bytes body,
			struct cell_arena *arena, struct ml_model_tensor *ret_outputs,
			struct cell_error *err);

/* The reason in the BODY of a failure. Never NULL. */
const char *protocol_read_error(struct cell_bytes body, struct cell_arena *arena);
