/* NAME.facts, which also comes with users' cells and bundles. */
#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/path.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(const struct facts *facts, size_t size)
{
	cell_assert(facts->items);
	cell_assert(!facts->roles || facts_get(facts, "cell", "roles"));
	for (size_t i = 0; i < facts->n_items; i++) {
		const struct fact *it = &facts->items[i];

		cell_assert(strlen(it->value) < size);
		cell_assert(facts_get(facts, it->section, it->key));
		cell_assert(!facts_have(facts, it->section, it->key, "two words"));
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena;
	struct cell_error err = { 0 };
	struct facts facts;
	char *folder, *path;

	cell_arena_init(&arena, FACTS_ARENA_BYTES);
	folder = cell_arena_printf(&arena, "%s/facts.XXXXXX", getenv("TMPDIR") ?: "/tmp");
	cell_assert(folder && mkdtemp(folder));
	path = cell_arena_printf(&arena, "%s/mail.facts", folder);
	cell_assert(path && path_put(path, data, size, 0600, 0) == 0);
	if (facts_read(&facts, "mail", path, &arena, &err) < 0)
		cell_assert(strstr(err.text, "mail"));
	else
		check(&facts, size);
	cell_assert(path_remove(folder, NULL) == 0);
	return 0;
}
