/* Only a loopback host passes, and no value becomes an option. */
#include "dashboard/guard.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const char *argv[GUARD_WORDS_MAX], *text;
	struct cell_arena arena;
	json_t *values;

	cell_arena_init(&arena, 0);
	text = cell_arena_strndup(&arena, (const char *)data, size);
	values = json_pack("{s:s}", "a", text);
	if (guard_is_local(text, NULL))
		cell_assert(strspn(text, "localhost[]:.0123456789") == strlen(text));
	if (guard_command(argv, "cell $a", values, &arena) && argv[1])
		cell_assert(*argv[1] != '-' && strcmp(argv[1], text) == 0 && !argv[2]);
	json_decref(values);
	cell_arena_deinit(&arena);
	return 0;
}
