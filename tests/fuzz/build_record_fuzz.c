/* Build records: one that parses equals itself after a round trip. */
#include "registry/build/record.h"

#include <stdint.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct record record, again;
	struct cell_error err;

	if (record_parse(string_copy_n((const char *)data, size), &record, &err) == 0 &&
	    (record_parse(record_format(&record), &again, &err) != 0 || again.n != record.n ||
	     record_compare(&record, &again).verdict != VERDICT_EQUAL))
		abort();
	memory_release();
	return 0;
}
