/* Any text as the headers of a request for a file. No range leaves the file. */
#include "http/files/answer.h"

#include <cell/cell.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = strndup(size ? (const char *)data : "", size);
	struct answer answer;

	cell_assert(text);
	answer = answer_choose(&(struct conditions){ .range = text }, "\"t\"", 1, 100);
	cell_assert(answer.offset < 100 && answer.len <= 100 - answer.offset);
	(void)answer_choose(&(struct conditions){ .if_match = text }, "\"t\"", 1, 100);
	(void)answer_accepts(text, "br");
	free(text);
	return 0;
}
