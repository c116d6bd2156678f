/* The input as the file of an ABI. */
#include "chain/macros/binding.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct binding binding = { .name = "c", .account = "", .file = { size, data } };
	struct cell_arena arena = { 0 };
	struct cell_error err;
	const char *text;

	if (binding_generate(&arena, &binding, &text, &err) < 0)
		text = err.text;
	cell_assert(*text && cell_text_is_valid((const uint8_t *)text, strlen(text)));
	cell_arena_deinit(&arena);
	return 0;
}
