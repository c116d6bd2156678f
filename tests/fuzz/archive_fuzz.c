/* A backup is a file that somebody brings. No name in it may lead out of the state folder. */
#include "celldb/upkeep/archive.h"

#include <cell/bytes.h>
#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static ssize_t input_read(void *userdata, void *bytes, size_t len, struct cell_error *)
{
	struct cell_reader *input = userdata;
	size_t left = (size_t)(input->end - input->at), n = len < left ? len : left;

	if (n)
		memcpy(bytes, cell_read_bytes(input, n), n);
	return (ssize_t)n;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cell_reader input = cell_reader(data, size);
	struct archive_reader reader = { .read = input_read, .userdata = &input };
	struct archive_record record = { 0 };
	struct cell_error err;

	archive_sum_init(&reader.sum);
	while (record.kind != ARCHIVE_END && archive_next(&reader, &record, &err) == 0)
		cell_assert(!strpbrk(reader.name, "./"));
	archive_buffer_deinit(&reader.buffer);
	return 0;
}
