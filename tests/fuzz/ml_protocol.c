/* The input as the reply of an inference server. */
#include "ml/model/protocol.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct onnx_type types[] = { { ONNX_FLOAT, 4, "", "" },
						  { ONNX_INT8, 1, "", "" },
						  { ONNX_STRING, 0, "", "" } };
	const struct cell_bytes body = { .at = data, .len = size };
	struct cell_arena arena = { 0 };

	for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
		struct onnx_value output = { .name = "y", .type = &types[i] };
		const struct onnx_signature signature = { .outputs = &output,
							  .n_outputs = 1 };
		struct ml_model_tensor whole, rows[2];

		if (protocol_read_reply(&signature, body, &arena, &whole, NULL) == 0 &&
		    tensor_split(&types[i], &whole, 2, &arena, rows) == 0)
			(void)tensors_agree(&types[i], &rows[0], &rows[1]);
	}
	(void)protocol_read_error(body, &arena);
	cell_arena_deinit(&arena);
	return 0;
}
