/* The encoder runs twice: it checks and measures the values, and then writes them. */
#include "abi.h"

#include <string.h>

struct encoder {
	uint8_t *out; /* zeroed; NULL in the first run */
	size_t len;
	struct cell_error *err;
};

static int value_put(struct encoder *to, const struct cell_abi_type *type, const void *value);

static int too_long(const struct encoder *to)
{
	return cell_fail(to->err, CELL_OUT_OF_RANGE, "the arguments take more than %zu KiB",
			 ABI_CALL_MAX >> 10);
}

/* Append LEN BYTES, and fill their last word. */
static int append(struct encoder *to, const void *bytes, size_t len)
{
	const size_t padded = (len + ABI_WORD - 1) / ABI_WORD * ABI_WORD;

	if (len > ABI_CALL_MAX || to->len + padded > ABI_CALL_MAX)
		return too_long(to);
	if (to->out && len)
		memcpy(to->out + to->len, bytes, len);
	to->len += padded;
	return 0;
}

static int count_put(struct encoder *to, size_t n, const void *items)
{
	if (n && !items)
		return cell_fail(to->err, CELL_INVALID_ARGUMENT,
				 "its length is %zu, but its pointer is NULL", n);
	return append(to, cell_uint256_of(n).bytes, ABI_WORD);
}

static int bytes_put(struct encoder *to, const void *bytes, size_t len)
{
	return count_put(to, len, bytes) ?: append(to, bytes, len);
}

/* Static parts stand in the head. Dynamic ones follow it, and the head has their offsets. */
static int parts_put(struct encoder *to, const struct abi_parts first, const char *values)
{
	const size_t start = to->len;
	size_t head = start;
	int r;

	for (struct abi_parts part = first; part.i < part.n; abi_parts_next(&part)) {
		if (part.type->n_words)
			r = value_put(to, part.type, values + abi_parts_offset(&part));
		else
			r = count_put(to, 0, NULL);
		if (r < 0)
			return abi_parts_wrap(&part, r, to->err);
	}
	for (struct abi_parts part = first; part.i < part.n; abi_parts_next(&part)) {
		if (!part.type->n_words) {
			if (to->out)
				memcpy(to->out + head, cell_uint256_of(to->len - start).bytes,
				       ABI_WORD);
			r = value_put(to, part.type, values + abi_parts_offset(&part));
			if (r < 0)
				return abi_parts_wrap(&part, r, to->err);
		}
		head += abi_head_size(part.type);
	}
	return 0;
}

static int word_put(struct encoder *to, const struct cell_abi_type *type, const void *value)
{
	uint8_t word[ABI_WORD];

	cell_abi_word_put(type, value, word);
	if (!cell_abi_word_fits(type, word))
		return cell_fail(to->err, CELL_OUT_OF_RANGE,
				 "the number does not fit %u bits", 8 * type->length);
	return append(to, word, sizeof word);
}

static int value_put(struct encoder *to, const struct cell_abi_type *type, const void *value)
{
	struct cell_bytes bytes;
	struct abi_list list;
	const char *text;

	switch (type->kind) {
	case CELL_ABI_BYTES:
		bytes = *(const struct cell_bytes *)value;
		return bytes_put(to, bytes.at, bytes.len);
	case CELL_ABI_STRING:
		text = *(const char *const *)value ?: "";
		return bytes_put(to, text, strlen(text));
	case CELL_ABI_LIST:
		memcpy(&list, value, sizeof list);
		return count_put(to, list.n, list.items)
			       ?: parts_put(to, abi_parts(type, list.n), list.items);
	case CELL_ABI_ARRAY:
	case CELL_ABI_TUPLE: return parts_put(to, abi_parts(type, type->length), value);
	default: return word_put(to, type, value);
	}
}

int cell_abi_encode(struct cell_arena *arena, const struct cell_abi_entry *function,
		    const void *inputs, struct cell_bytes *ret_data, struct cell_error *err)
{
	struct encoder to = { .len = ABI_SELECTOR, .err = err };
	const int r = value_put(&to, function->inputs, inputs);

	if (r < 0)
		return r;
	to.out = cell_arena_calloc(arena, to.len, 1);
	if (!to.out)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED, "out of memory");
	*ret_data = (struct cell_bytes){ .len = to.len, .at = to.out };
	memcpy(to.out, function->selector, ABI_SELECTOR);
	to.len = ABI_SELECTOR;
	return value_put(&to, function->inputs, inputs);
}
