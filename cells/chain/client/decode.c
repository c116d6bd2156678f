/* The decoder trusts no byte. As in Solidity, further bytes may follow the values. */
#include "abi.h"

#include <string.h>

/* Offsets may point to the same bytes. This bounds the memory for them, and so the time. */
#define GROWTH_MAX 8

#define REPLACEMENT "\xef\xbf\xbd" /* U+FFFD */

struct abi_decoder {
	struct cell_arena *arena;
	struct cell_bytes data;
	const uint8_t *topic; /* the next one */
	size_t budget_bytes;
	struct cell_error *err;
};

static int value_get(struct abi_decoder *from, const struct cell_abi_type *type, size_t at,
		     void *value);

static int too_short(const struct abi_decoder *from)
{
	return cell_fail(from->err, CELL_DATA_LOSS,
			 "the data ends too early, after %zu bytes", from->data.len);
}

static bool has_word(const struct abi_decoder *from, size_t at)
{
	return at + ABI_WORD <= from->data.len;
}

/* Read an offset or a length. Neither can be more than the size of the data. */
static bool size_get(const struct abi_decoder *from, size_t at, size_t *ret_size)
{
	struct cell_uint256 word;
	uint64_t size;

	if (!has_word(from, at))
		return false;
	memcpy(&word, from->data.at + at, ABI_WORD);
	if (cell_uint256_to_u64(word, &size) < 0 || size > from->data.len)
		return false;
	*ret_size = (size_t)size;
	return true;
}

/* Read the length at AT of items that each take ITEM_BYTES behind it. */
static bool count_get(const struct abi_decoder *from, size_t at, size_t item_bytes,
		      size_t *ret_n)
{
	return size_get(from, at, ret_n) &&
	       *ret_n <= (from->data.len - at - ABI_WORD) / item_bytes;
}

/* Zeroed memory, or NULL after an error. */
static void *allocate(struct abi_decoder *from, size_t n, size_t size)
{
	void *memory = NULL;

	if (n <= from->budget_bytes / size) {
		from->budget_bytes -= n * size;
		memory = cell_arena_calloc(from->arena, n ?: 1, size);
	}
	if (!memory)
		(void)cell_fail(from->err, CELL_RESOURCE_EXHAUSTED,
				"the values need too much memory");
	return memory;
}

static int word_get(const struct abi_decoder *from, const struct cell_abi_type *type,
		    const uint8_t *word, void *value)
{
	if (!cell_abi_word_fits(type, word))
		return cell_fail(from->err, CELL_DATA_LOSS,
				 "the value does not fit its type");
	cell_abi_word_get(type, word, value);
	return 0;
}

/* The bytes of the first character of TEXT. 0 if that is a NUL, or is not UTF-8. */
static size_t character_len(const uint8_t *text, size_t len)
{
	for (size_t n = 1; n <= 4 && n <= len; n++)
		if (cell_text_is_valid(text, n))
			return n;
	return 0;
}

/* A contract takes any bytes as a string. An error here would let anyone stop its readers. */
static int text_repair(struct abi_decoder *from, const uint8_t *text, size_t len,
		       const char **ret_text)
{
	char *out = allocate(from, len * strlen(REPLACEMENT) + 1, 1);

	if (!out)
		return CELL_RESOURCE_EXHAUSTED;
	*ret_text = out;
	for (size_t i = 0, n; i < len; i += n ?: 1) {
		n = character_len(text + i, len - i);
		if (n)
			out = mempcpy(out, text + i, n);
		else
			out = stpcpy(out, REPLACEMENT);
	}
	return 0;
}

static int bytes_get(struct abi_decoder *from, const struct cell_abi_type *type, size_t at,
		     void *value)
{
	uint8_t *copy;
	size_t len;

	if (!count_get(from, at, 1, &len))
		return too_short(from);
	copy = allocate(from, len + 1, 1);
	if (!copy)
		return CELL_RESOURCE_EXHAUSTED;
	memcpy(copy, from->data.at + at + ABI_WORD, len);
	if (type->kind == CELL_ABI_BYTES) {
		*(struct cell_bytes *)value = (struct cell_bytes){ .len = len, .at = copy };
		return 0;
	}
	if (!cell_text_is_valid(copy, len))
		return text_repair(from, copy, len, value);
	*(const char **)value = (const char *)copy;
	return 0;
}

/* Read a part of the whole that begins at START. *HEAD moves on. */
static int part_get(struct abi_decoder *from, const struct cell_abi_type *type, size_t start,
		    size_t *head, void *value)
{
	const size_t at = *head;
	size_t offset;

	if (type->is_indexed) {
		from->topic += ABI_WORD;
		return word_get(from, type, from->topic - ABI_WORD, value);
	}
	*head += abi_head_size(type);
	if (type->n_words)
		return value_get(from, type, at, value);
	if (!size_get(from, at, &offset))
		return too_short(from);
	return value_get(from, type, start + offset, value);
}

static int parts_get(struct abi_decoder *from, struct abi_parts part, size_t start,
		     char *values)
{
	for (size_t head = start; part.i < part.n; abi_parts_next(&part)) {
		const int r = part_get(from, part.type, start, &head,
				       values + abi_parts_offset(&part));

		if (r < 0)
			return abi_parts_wrap(&part, r, from->err);
	}
	return 0;
}

static int list_get(struct abi_decoder *from, const struct cell_abi_type *type, size_t at,
		    void *value)
{
	const struct cell_abi_type *item = type + 1;
	struct abi_list list;
	void *items;

	if (!count_get(from, at, abi_head_size(item), &list.n))
		return too_short(from);
	if (!list.n)
		return 0;
	list.items = items = allocate(from, list.n, item->size);
	if (!items)
		return CELL_RESOURCE_EXHAUSTED;
	memcpy(value, &list, sizeof list);
	return parts_get(from, abi_parts(type, list.n), at + ABI_WORD, items);
}

static int value_get(struct abi_decoder *from, const struct cell_abi_type *type, size_t at,
		     void *value)
{
	switch (type->kind) {
	case CELL_ABI_BYTES:
	case CELL_ABI_STRING: return bytes_get(from, type, at, value);
	case CELL_ABI_LIST: return list_get(from, type, at, value);
	case CELL_ABI_ARRAY:
	case CELL_ABI_TUPLE: return parts_get(from, abi_parts(type, type->length), at, value);
	default:
		if (!has_word(from, at))
			return too_short(from);
		return word_get(from, type, from->data.at + at, value);
	}
}

int cell_abi_decode(struct cell_arena *arena, const struct cell_abi_type *tuple,
		    const uint8_t *topics, struct cell_bytes data, const void **ret_value,
		    struct cell_error *err)
{
	struct abi_decoder from = { .arena = arena,
				    .data = data,
				    .topic = topics,
				    .budget_bytes = tuple->size + GROWTH_MAX * data.len,
				    .err = err };
	void *value = allocate(&from, tuple->size, 1);
	int r;

	if (!value)
		return CELL_RESOURCE_EXHAUSTED;
	r = value_get(&from, tuple, 0, value);
	if (r < 0)
		return r;
	*ret_value = value;
	return 0;
}

int cell_abi_decode_error(struct cell_arena *arena, const struct cell_abi_entry *error,
			  struct cell_bytes data, const void **ret_value,
			  struct cell_error *err)
{
	if (data.len < ABI_SELECTOR || memcmp(data.at, error->selector, ABI_SELECTOR) != 0)
		return cell_fail(err, CELL_NOT_FOUND, "it is another error");
	data.at += ABI_SELECTOR;
	data.len -= ABI_SELECTOR;
	return cell_abi_decode(arena, error->inputs, NULL, data, ret_value, err);
}
