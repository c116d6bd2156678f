/*
 * The bytes are both a text and an entry of the tree cache. The offsets of the outline must
 * lead back into the text, and a tree that can be read must be written the same way again.
 */
#include "cellc/cache/tree_entry.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_offsets(const struct outline *outline, size_t size)
{
	for (size_t at = 0, back; at <= outline->len; at++) {
		size_t offset = outline_to_text(outline, at);

		cell_assert(offset <= size);
		cell_assert(outline_from_text(outline, offset, &back) && back == at);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cell_arena arena;
	struct entry_input in = { cell_reader(data, size), &arena };
	struct outline outline;
	struct clang_tree tree, again;

	cell_arena_init(&arena, 0);
	(void)outline_make(&outline, (const char *)data, size, &arena);
	check_offsets(&outline, size);
	if (tree_entry_take(&in, &outline, &tree)) {
		struct strbuf out = writer_new(&arena);

		cell_assert(tree_entry_put(&out, &tree, &outline));
		in.reader = cell_reader(out.text, out.len);
		cell_assert(tree_entry_take(&in, &outline, &again));
		cell_assert(again.n_declarations == tree.n_declarations);
	}
	cell_arena_deinit(&arena);
	return 0;
}
