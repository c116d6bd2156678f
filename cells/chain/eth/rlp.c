#include "rlp.h"

#define PREFIX_BYTES 0x80
#define PREFIX_LIST  0xc0
/* The first byte has a length up to this. A greater one follows it. */
#define SHORT_MAX 55

static struct cell_bytes without_zeros(const struct cell_uint256 *number)
{
	struct cell_bytes bytes = { .len = sizeof number->bytes, .at = number->bytes };

	while (bytes.len && !*bytes.at) {
		bytes.at++;
		bytes.len--;
	}
	return bytes;
}

static void prefix_put(struct strbuf *out, unsigned prefix, size_t len)
{
	const struct cell_uint256 number = cell_uint256_of(len);
	const struct cell_bytes length = without_zeros(&number);

	if (len <= SHORT_MAX) {
		strbuf_put(out, "%c", (int)(prefix + len));
		return;
	}
	strbuf_put(out, "%c", (int)(prefix + SHORT_MAX + length.len));
	strbuf_add(out, (const char *)length.at, length.len);
}

void rlp_put_bytes(struct strbuf *out, const uint8_t *bytes, size_t len)
{
	if (len != 1 || *bytes >= PREFIX_BYTES)
		prefix_put(out, PREFIX_BYTES, len);
	if (len)
		strbuf_add(out, (const char *)bytes, len);
}

void rlp_put_number(struct strbuf *out, struct cell_uint256 number)
{
	const struct cell_bytes bytes = without_zeros(&number);

	rlp_put_bytes(out, bytes.at, bytes.len);
}

void rlp_put_list(struct strbuf *out, const struct strbuf *items)
{
	out->failed |= items->failed;
	prefix_put(out, PREFIX_LIST, items->len);
	if (items->len)
		strbuf_add(out, items->text, items->len);
}
