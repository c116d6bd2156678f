#include "archive.h"

#include <stdio.h>
#include <stdlib.h>

#define FIRST_MAGIC "cell-keys 1 "
#define LATER_MAGIC "cell-keys 2 "
#define NUMBER      "%012" PRIx64

size_t archive_line_write(char out[static ARCHIVE_LINE_SIZE], struct lineage lineage)
{
	if (!lineage.id)
		return (size_t)snprintf(out, ARCHIVE_LINE_SIZE, FIRST_MAGIC NUMBER "\n",
					lineage.origin_ms);
	return (size_t)snprintf(out, ARCHIVE_LINE_SIZE, LATER_MAGIC NUMBER "-" NUMBER "\n",
				lineage.origin_ms, lineage.id);
}

/* Returns the length, or 0. A line is valid if it would be written so. */
static size_t line_read(struct cell_bytes file, struct lineage *lineage)
{
	char line[ARCHIVE_LINE_SIZE] = "", expected[ARCHIVE_LINE_SIZE], *end;
	size_t len;

	if (!file.len)
		return 0;
	memcpy(line, file.at, file.len < sizeof line ? file.len : sizeof line - 1);
	lineage->origin_ms = strtoull(line + strlen(FIRST_MAGIC), &end, 16);
	if (*end == '-')
		lineage->id = strtoull(end + 1, NULL, 16);
	len = archive_line_write(expected, *lineage);
	return memcmp(line, expected, len) == 0 ? len : 0;
}

int archive_parse(struct cell_bytes file, struct archive *ret, struct cell_error *err)
{
	struct archive archive = { 0 };
	const size_t line_len = line_read(file, &archive.lineage);
	struct cell_reader reader;
	struct record record;

	if (!line_len)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"it is no backup of the keys of personal data, or of a later release");
	reader = cell_reader(file.at + line_len, file.len - line_len);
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
			 line_len + archive.records.len);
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
