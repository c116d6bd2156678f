/* A Content-Type, a line end, and a body: it gives the same parts, however its bytes arrive.
 */
#include "http/rest/multipart.h"

#include <cell/cell.h>
#include <cell/internal/fnv.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The hash of all parts, read STEP bytes at a time; 0 if the body has no proper end. */
static uint64_t parts_hash(struct multipart m, struct cell_bytes body, size_t step)
{
	struct cell_bytes left = { .at = body.at }, piece;
	uint64_t hash = FNV64_BASIS;

	for (;;) {
		size_t more = (size_t)(body.at + body.len - left.at) - left.len;

		switch (multipart_next(&m, &left, &piece)) {
		case MULTIPART_MORE:
			if (!more)
				return 0;
			left.len += more < step ? more : step;
			break;
		case MULTIPART_PART:
			hash = fnv64(hash, m.name, strlen(m.name) + 1);
			hash = fnv64(hash, m.filename, strlen(m.filename) + 1);
			break;
		case MULTIPART_PIECE: hash = fnv64(hash, piece.at, piece.len); break;
		case MULTIPART_END: return hash;
		default: return 0;
		}
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint8_t *end = size ? memchr(data, '\n', size) : NULL;
	char *type = end ? strndup((const char *)data, (size_t)(end - data)) : NULL;
	struct multipart m;

	if (type && multipart_init(&m, type)) {
		const struct cell_bytes body = { (size_t)(data + size - end - 1), end + 1 };
		uint64_t whole = parts_hash(m, body, size);

		cell_assert(parts_hash(m, body, 1) == whole &&
			    parts_hash(m, body, 7) == whole);
	}
	free(type);
	return 0;
}
