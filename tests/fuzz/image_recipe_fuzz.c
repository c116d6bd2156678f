/* The recipe of a variant. */
#include "image/recipe.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *text = cell_arena_strndup(&arena, (const char *)data, size);
	struct recipe recipe;

	if (recipe_parse(text, &recipe))
		cell_assert(!strpbrk(text, "/[ "));
	return 0;
}
