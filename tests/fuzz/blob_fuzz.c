/* Any bytes as an object's name, as its type, and as the file of its content. */
#include "blob/client/rows.h"
#include "blob/layout.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = strndup(size ? (const char *)data : "", size);
	struct cell_error why;
	uint64_t size_bytes;

	if (cell_blob_key_check(&(struct blob_key){ .bucket = "b", .name = text }, &why) == 0)
		cell_assert(*text != '/' && !strstr(text, "/../") &&
			    strncmp(text, "../", 3) != 0);
	if (cell_blob_type_check(text, &why) == 0)
		cell_assert(!strpbrk(text, "\r\n") && strlen(text) <= OBJECT_TYPE_MAX);
	if (size >= FOOTER_BYTES &&
	    footer_decode(data + size - FOOTER_BYTES, size, &size_bytes))
		cell_assert(size_bytes <= size - FOOTER_BYTES);
	free(text);
	return 0;
}
