/*
 * Entries are read back from a cache in which anything may have happened. The bytes here are
 * what follows the checksum, which is made right: past that, the decoder is on its own.
 */
#include "cellc/cache/entry.h"
#include "cellc/cache/unit_entry.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char text[] = "int before;\nint [[t::x]] a; /* as it was preprocessed */\n";

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cell_arena arena;
	const uint8_t *written;
	struct unit_entry entry, again;
	struct strbuf whole;
	size_t n;

	cell_arena_init(&arena, 0);
	whole = entry_begin(&arena);
	if (size)
		strbuf_add(&whole, (const char *)data, size);
	entry_end(&whole);
	if (unit_entry_decode(&entry, (const uint8_t *)whole.text, whole.len, text,
			      sizeof text - 1, &arena)) {
		cell_assert(strlen(entry.text) <= entry.text_len);
		unit_entry_encode(&entry, text, sizeof text - 1, &arena, &written, &n);
		cell_assert(
			unit_entry_decode(&again, written, n, text, sizeof text - 1, &arena));
		cell_assert(again.text_len == entry.text_len &&
			    memcmp(again.text, entry.text, entry.text_len) == 0);
		cell_assert(again.n_declared == entry.n_declared &&
			    again.n_files == entry.n_files &&
			    again.basis.n_files == entry.basis.n_files);
	}
	cell_arena_deinit(&arena);
	return 0;
}
