/*
 * Records of another node, however they are cut: the first byte says into which chunks. The same
 * records come out as when all is there at once.
 */
#include "gateway/mux/record.h"

#include <cell/cell.h>
#include <errno.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Of all records: types, sessions, and every byte of the bodies, which must be readable. */
struct sum {
	uint64_t value;
	unsigned n;
	int r;
};

static void add(struct sum *sum, const struct record *record)
{
	sum->n++;
	sum->value = sum->value * 31 + record->type;
	sum->value = sum->value * 31 + record->session;
	for (uint32_t i = 0; i < record->length; i++)
		sum->value = sum->value * 31 + record->body[i];
	cell_assert(record->length <= RECORD_BODY_MAX &&
		    record->session <= RECORD_SESSION_MAX);
}

static struct sum read_all(const uint8_t *data, size_t size, size_t chunk)
{
	static struct record_reader reader;
	struct sum sum = { 0 };

	reader.have = 0;
	while (size > 0 && sum.r == 0) {
		size_t n = chunk < size ? chunk : size;
		uint8_t *copy = malloc(n); /* so that a step too far is seen */
		const uint8_t *at = copy;
		struct cell_error err = { .code = 0 };
		struct record record;

		cell_assert(copy);
		memcpy(copy, data, n);
		while ((sum.r = record_next(&reader, &at, copy + n, &record, &err)) == 0)
			add(&sum, &record);
		cell_assert(sum.r == RECORD_NONE ? at == copy + n
						 : sum.r == -EPROTO && *err.text);
		sum.r = sum.r == RECORD_NONE ? 0 : sum.r;
		free(copy);
		data += n;
		size -= n;
	}
	return sum;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct sum whole, cut;

	if (size < 2)
		return 0;
	whole = read_all(data + 1, size - 1, size);
	cut = read_all(data + 1, size - 1, 1u + data[0]);
	cell_assert(whole.r == cut.r && whole.n == cut.n && whole.value == cut.value);
	return 0;
}
