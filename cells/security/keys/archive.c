#include "archive.h"

int archive_parse(struct cell_bytes file, struct archive *ret, struct cell_error *err)
{
	struct archive archive = { 0 };
	struct cell_reader reader;
	struct record record;

	if (file.len < ARCHIVE_LINE_BYTES ||
	    memcmp(file.at, ARCHIVE_MAGIC, strlen(ARCHIVE_MAGIC)) != 0)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"it is no backup of the keys of personal data, or of a later release");
	reader = cell_reader(file.at + ARCHIVE_LINE_BYTES, file.len - ARCHIVE_LINE_BYTES);
	archive.records.at = reader.at;
	for (uint64_t n = 0; record_read(&reader, &record); n++) {
		if (record.kind == RECORD_FRAME && record.id == n &&
		    cell_reader_is_done(&reader)) {
			archive.time_ms = record.time_ms;
			*ret = archive;
			return 0;
		}
		if (record.kind >= RECORD_FRAME)
			break;
		archive.n_keys += record.kind == RECORD_KEY;
		archive.n_tombstones += record.kind == RECORD_TOMBSTONE;
		archive.records.len = (size_t)(reader.at - archive.records.at);
	}
	return cell_fail(err, CELL_DATA_LOSS, "it is cut short or changed after byte %zu",
			 ARCHIVE_LINE_BYTES + archive.records.len);
}

struct cell_bytes archive_take(struct archive *archive, size_t n)
{
	struct cell_reader reader = cell_reader(archive->records.at, archive->records.len);
	struct cell_bytes taken = { .at = reader.at };
	struct record record;

	for (size_t i = 0; i < n && record_read(&reader, &record); i++)
		taken.len = (size_t)(reader.at - taken.at);
	archive->records.at += taken.len;
	archive->records.len -= taken.len;
	return taken;
}
