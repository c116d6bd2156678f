/* Any text is a trust list of valid keys that stand in it, or an error that names the line.
 */
#include <cell/internal/trust.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = strndup((const char *)data, size);
	struct cell_arena arena = { 0 };
	struct trust_list list = { 0 };
	struct cell_error err;
	int r = trust_parse(&list, "trust", text, &arena, &err);

	if (r != 0 && (r != CELL_INVALID_ARGUMENT || strncmp(err.text, "trust:", 6) != 0))
		abort();
	for (size_t i = 0; i < list.n_entries; i++) {
		const struct trust_entry *entry = &list.entries[i];

		if (!trust_key_is_valid(entry->key) || !trust_name_is_valid(entry->name) ||
		    !strcasestr(text, entry->key) || !trust_find(&list, entry->key))
			abort();
	}
	cell_arena_deinit(&arena);
	free(text);
	return 0;
}
