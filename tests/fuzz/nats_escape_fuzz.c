/* Any bytes survive the way through a header of NATS, and any header can be read. */
#include "nats/escape.h"

#include <cell/cell.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = malloc(3 * size + 1),
	     *theirs = strndup(size ? (const char *)data : "", size);

	cell_assert(text && theirs);
	escape(text, data, size);
	cell_assert(!strpbrk(text, "\r\n") && *text != ' ');
	cell_assert(unescape(text) == size && (!size || memcmp(text, data, size) == 0));
	cell_assert(unescape(theirs) <= size);
	free(text);
	free(theirs);
	return 0;
}
