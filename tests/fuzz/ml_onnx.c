/* The input as an ONNX file. */
#include "ml/model/rows.h"
#include "ml/model/width.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct cell_bytes file = { .at = data, .len = size };
	struct cell_arena arena = { 0 };
	struct onnx_signature signature;

	if (onnx_read(file, &arena, &signature, NULL) == 0) {
		(void)onnx_describe(signature.inputs, &arena);
		(void)onnx_expose_sources(&signature, &arena);
		(void)rows_are_independent(file, &signature, &arena);
		(void)width_of(file, signature.outputs, &arena);
		(void)rows_share_a_scale(file);
	}
	cell_arena_deinit(&arena);
	return 0;
}
