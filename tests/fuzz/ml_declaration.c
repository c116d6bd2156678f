/* The input as the declaration of ml::train that a program sends. */
#include "ml/train/dataset.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct ml_declaration it;
	struct cell_error err;
	const char *name;

	if (declaration_parse(&arena, (struct cell_bytes){ .at = data, .len = size }, &it,
			      &name, &err) < 0)
		return 0;
	if (declaration_outputs(&it) > CLASSES_MAX ||
	    dataset_rows_max(&it) < DATASET_ROWS_MIN)
		abort();
	(void)declaration_covers(&it, &it);
	(void)declaration_forbids(&it, &it);
	return 0;
}
