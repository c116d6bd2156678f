/* The reason of a revert, for people: Error(string), Panic(uint256) or a custom error. */
#include "abi.h"

#include <stdio.h>
#include <string.h>

static const struct cell_abi_entry error_entry = {
	.selector = "\x08\xc3\x79\xa0",
	.inputs =
		(const struct cell_abi_type[]){
			{ .kind = CELL_ABI_TUPLE, .length = 1, .size = sizeof(char *) },
			{ .kind = CELL_ABI_STRING, .name = "reason", .size = sizeof(char *) },
		},
};

static const struct cell_abi_entry panic_entry = {
	.selector = "\x4e\x48\x7b\x71",
	.inputs =
		(const struct cell_abi_type[]){
			{ .kind = CELL_ABI_TUPLE, .length = 1, .size = 1 },
			{ .kind = CELL_ABI_UINT,
			  .name = "code",
			  .length = 1,
			  .n_words = 1,
			  .size = 1 },
		},
};

static const char *panic_text(uint8_t code)
{
	switch (code) {
	case 0x01: return "an assertion failed";
	case 0x11: return "arithmetic overflow";
	case 0x12: return "division by zero";
	case 0x21: return "a value is not in its enum";
	case 0x22: return "a stored array of bytes is damaged";
	case 0x31: return "pop() of an empty array";
	case 0x32: return "an index is out of bounds";
	case 0x41: return "out of memory";
	case 0x51: return "call of a function variable that is not set";
	default: return "unknown cause";
	}
}

/* Append as much of TEXT to LINE as fits. A contract chose it, so only ASCII prints. */
static void put(char *line, const char *text)
{
	size_t len = strlen(line);

	for (; *text && len < CELL_ERROR_TEXT_MAX - 1; text++)
		line[len++] = *text >= ' ' && *text <= '~' ? *text : '?';
	line[len] = '\0';
}

static void hex_put(char *line, const uint8_t *bytes, size_t len)
{
	char text[CELL_CHAIN_HEX_SIZE(ABI_WORD)];

	put(line, cell_chain_hex_format(bytes, len < ABI_WORD ? len : ABI_WORD, text));
	if (len > ABI_WORD)
		put(line, "...");
}

static void value_put(char *line, const struct cell_abi_type *type, const void *value);

static void parts_put(char *line, struct abi_parts part, const char *values)
{
	const bool is_tuple = part.whole->kind == CELL_ABI_TUPLE;

	put(line, is_tuple ? "(" : "[");
	for (; part.i < part.n && strlen(line) < CELL_ERROR_TEXT_MAX - 1;
	     abi_parts_next(&part)) {
		if (part.i)
			put(line, ", ");
		if (is_tuple) {
			put(line, part.type->name);
			put(line, "=");
		}
		value_put(line, part.type, values + abi_parts_offset(&part));
	}
	put(line, is_tuple ? ")" : "]");
}

static void value_put(char *line, const struct cell_abi_type *type, const void *value)
{
	char text[CELL_UINT256_TEXT_SIZE];
	struct cell_int256 signed_number;
	struct cell_uint256 number;
	struct cell_bytes bytes;
	struct abi_list list;

	switch (type->kind) {
	case CELL_ABI_UINT:
		cell_abi_word_put(type, value, number.bytes);
		put(line, cell_uint256_format(number, 0, text));
		break;
	case CELL_ABI_INT:
		cell_abi_word_put(type, value, signed_number.bytes);
		put(line, cell_int256_format(signed_number, 0, text));
		break;
	case CELL_ABI_BOOL: put(line, *(const bool *)value ? "true" : "false"); break;
	case CELL_ABI_ADDRESS:
		put(line, cell_chain_address_format(*(const struct cell_chain_address *)value,
						    text));
		break;
	case CELL_ABI_BLOCK: hex_put(line, value, type->length); break;
	case CELL_ABI_BYTES:
		bytes = *(const struct cell_bytes *)value;
		hex_put(line, bytes.at, bytes.len);
		break;
	case CELL_ABI_STRING: put(line, *(const char *const *)value); break;
	case CELL_ABI_LIST:
		memcpy(&list, value, sizeof list);
		parts_put(line, abi_parts(type, list.n), list.items);
		break;
	case CELL_ABI_ARRAY:
	case CELL_ABI_TUPLE: parts_put(line, abi_parts(type, type->length), value); break;
	}
}

static void reason_put(char *line, struct cell_arena *arena,
		       const struct cell_abi_entry *const *errors, struct cell_bytes data)
{
	const void *value;

	if (cell_abi_decode_error(arena, &error_entry, data, &value, NULL) == 0) {
		put(line, *(const char *const *)value);
		return;
	}
	if (cell_abi_decode_error(arena, &panic_entry, data, &value, NULL) == 0) {
		const uint8_t code = *(const uint8_t *)value;

		(void)snprintf(line, CELL_ERROR_TEXT_MAX, "panic 0x%02x: %s", code,
			       panic_text(code));
		return;
	}
	for (; errors && *errors; errors++) {
		if (cell_abi_decode_error(arena, *errors, data, &value, NULL) < 0)
			continue;
		put(line, (*errors)->name);
		value_put(line, (*errors)->inputs, value);
		return;
	}
	if (data.len >= ABI_SELECTOR) {
		put(line, "error ");
		hex_put(line, data.at, ABI_SELECTOR);
	}
}

const char *cell_abi_revert_text(const struct cell_abi_entry *const *errors,
				 struct cell_bytes data, char out[CELL_ERROR_TEXT_MAX])
{
	struct cell_arena arena;

	*out = '\0';
	cell_arena_init(&arena, 0);
	reason_put(out, &arena, errors, data);
	cell_arena_deinit(&arena);
	if (!*out)
		put(out, "the contract gave no reason");
	return out;
}
