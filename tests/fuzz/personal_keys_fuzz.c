/* An envelope from a database, a record from another node, and a backup of keys. */
#include "personal/envelope.h"
#include "security/keys/archive.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint8_t key[ENVELOPE_KEY_BYTES];
	const struct cell_bytes bytes = { .at = data, .len = size };
	struct cell_reader reader = cell_reader(data, size);
	uint8_t again[RECORD_MAX_BYTES];
	struct envelope envelope;
	struct cell_arena arena;
	struct archive archive;
	struct cell_bytes text;
	struct record record;

	cell_arena_init(&arena, 0);
	if (cell_envelope_parse(bytes, &envelope)) {
		cell_assert(cell_personal_is_subject(envelope.label.subject));
		cell_assert(cell_envelope_open(&envelope, key, &arena, &text) ==
			    CELL_DATA_LOSS);
	}
	if (record_read(&reader, &record))
		cell_assert(memcmp(again, data, record_encode(&record, again)) == 0);
	if (archive_parse(bytes, &archive, NULL) == 0)
		while (archive.records.len)
			cell_assert(archive_take(&archive, 2).len);
	cell_arena_deinit(&arena);
	return 0;
}
