/* The values that take one word. */
#include "abi.h"

#include <string.h>

/* Whether C has TYPE as an integer. It has the others as their bytes. */
static bool is_integer(const struct cell_abi_type *type)
{
	return type->kind != CELL_ABI_BLOCK && type->size <= sizeof(uint64_t);
}

/* The place in a word of byte I of a value in C. */
static size_t place_of(const struct cell_abi_type *type, size_t i)
{
	if (type->kind == CELL_ABI_BLOCK)
		return i;
	if (is_integer(type) && __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__)
		return ABI_WORD - 1 - i;
	return ABI_WORD - type->size + i;
}

/* The byte that fills WORD before a value of LEN bytes. */
static uint8_t padding_of(const struct cell_abi_type *type, const uint8_t *word, size_t len)
{
	return type->kind == CELL_ABI_INT && (word[ABI_WORD - len] & 0x80) ? 0xff : 0;
}

void cell_abi_word_put(const struct cell_abi_type *type, const void *value, uint8_t *word)
{
	const uint8_t *bytes = value;

	memset(word, 0, ABI_WORD);
	for (size_t i = 0; i < type->size; i++)
		word[place_of(type, i)] = bytes[i];
	if (padding_of(type, word, type->size))
		memset(word, 0xff, ABI_WORD - type->size);
}

void cell_abi_word_get(const struct cell_abi_type *type, const uint8_t *word, void *value)
{
	uint8_t *bytes = value;

	for (size_t i = 0; i < type->size; i++)
		bytes[i] = word[place_of(type, i)];
}

bool cell_abi_word_fits(const struct cell_abi_type *type, const uint8_t *word)
{
	const uint8_t *padding = type->kind == CELL_ABI_BLOCK ? word + type->length : word;

	for (size_t i = 0; i < ABI_WORD - type->length; i++)
		if (padding[i] != padding_of(type, word, type->length))
			return false;
	return type->kind != CELL_ABI_BOOL || word[ABI_WORD - 1] <= 1;
}
