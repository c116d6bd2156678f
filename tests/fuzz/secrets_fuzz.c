/* Any bytes as a schema, and as a message with secrets: blanking stays within the copy. */
#include "libcell/wire/secrets.h"

#include <stdlib.h>
#include <string.h>

#include "safe.cell.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct cell_service given = { .schema = data, .schema_len = size };
	const struct cell_service *const services[] = { &safe_service, &given };
	uint8_t *copy = malloc(size + !size);
	const struct secrets *secrets;
	struct cell_arena arena;

	cell_arena_init(&arena, 0);
	secrets = secrets_new(&arena, services, 2);
	if (secrets && copy) {
		memcpy(copy, data, size);
		secrets_blank(secrets, "cell.safe.v1.Safe/Pass", 0, copy, size);
	}
	cell_arena_deinit(&arena);
	free(copy);
	return 0;
}
