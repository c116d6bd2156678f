/* The input as an ONNX file. */
#include "ml/model/onnx.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cell_arena arena = { 0 };
	struct onnx_signature signature;

	if (onnx_read((struct cell_bytes){ .at = data, .len = size }, &arena, &signature,
		      NULL) == 0) {
		(void)onnx_describe(signature.inputs, &arena);
		(void)onnx_expose_sources(&signature, &arena);
	}
	cell_arena_deinit(&arena);
	return 0;
}
