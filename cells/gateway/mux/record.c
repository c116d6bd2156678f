#include "record.h"

#include <errno.h>

/* Gather a record's first N bytes in the reader. True once it has them all. */
static bool fill(struct record_reader *reader, const uint8_t **at, const uint8_t *end,
		 size_t n)
{
	size_t left = (size_t)(end - *at);
	size_t part = n - reader->have;

	if (part > left)
		part = left;
	if (part)
		memcpy(reader->bytes + reader->have, *at, part);
	reader->have += (uint32_t)part;
	*at += part;
	return reader->have == n;
}

int record_gather(struct record_reader *reader, const uint8_t **at, const uint8_t *end,
		  struct record *ret_record, struct cell_error *err)
{
	struct record record;

	if (reader->have < RECORD_HEADER_SIZE && !fill(reader, at, end, RECORD_HEADER_SIZE))
		return RECORD_NONE;
	record_decode(&record, reader->bytes);
	if (record.length > RECORD_BODY_MAX)
		return cell_fail(err, -EPROTO, "a record of type %u with %u bytes, limit %u",
				 (unsigned)record.type, (unsigned)record.length,
				 (unsigned)RECORD_BODY_MAX);
	if (!fill(reader, at, end, RECORD_HEADER_SIZE + record.length))
		return RECORD_NONE;
	reader->have = 0; /* its bytes stay until the next call */
	*ret_record = record;
	return 0;
}
