/* An entry of a raft database's log. Its changes are read to the end, or refused with a text.
 */
#include "celldb/raft/entry.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cell_error err = { 0 };
	struct cell_reader reader;
	struct entry_change change;
	struct entry entry;
	size_t n_bytes = 0;

	if (entry_decode(&entry, data, size, &err) < 0) {
		cell_assert(*err.text);
		return 0;
	}
	reader = cell_reader(entry.part.at, entry.part.len);
	while (!cell_reader_is_done(&reader)) {
		if (change_read(&reader, &change, &err) < 0) {
			cell_assert(*err.text);
			return 0;
		}
		n_bytes += CHANGE_HEAD_BYTES + change.key.len + change.value.len;
	}
	cell_assert(n_bytes == entry.part.len);
	return 0;
}
