/* The contract ABI of Solidity: C values as words of 32 bytes, and back. Pure. */
#pragma once

#include <cell/chain.h>

#define ABI_WORD     ((size_t)32)
#define ABI_SELECTOR 4
/* The bound on a call's data in proto/chain.proto. */
#define ABI_CALL_MAX ((size_t)64 << 10)

/* The layout of each generated list. */
struct abi_list {
	size_t n;
	const void *items;
};

/* The parts of a tuple, an array or a list, one after the other. */
struct abi_parts {
	const struct cell_abi_type *whole, *type;
	size_t i, n;
};

static inline struct abi_parts abi_parts(const struct cell_abi_type *whole, size_t n)
{
	return (struct abi_parts){ .whole = whole, .type = whole + 1, .n = n };
}

static inline void abi_parts_next(struct abi_parts *part)
{
	part->i++;
	if (part->whole->kind == CELL_ABI_TUPLE)
		part->type += part->type->n_rows;
}

/* The place of the current part in C. */
static inline size_t abi_parts_offset(const struct abi_parts *part)
{
	if (part->whole->kind == CELL_ABI_TUPLE)
		return part->type->offset;
	return part->i * part->type->size;
}

/* Put the name or the index of the current part before the text of ERR. */
static inline int abi_parts_wrap(const struct abi_parts *part, int code,
				 struct cell_error *err)
{
	if (part->whole->kind == CELL_ABI_TUPLE)
		return cell_wrap(err, code, "%s", part->type->name);
	return cell_wrap(err, code, "item %zu", part->i);
}

/* Bytes that TYPE takes in the head of its whole: its value, or the offset of that. */
static inline size_t abi_head_size(const struct cell_abi_type *type)
{
	return (type->n_words ?: 1) * ABI_WORD;
}

/* For the kinds up to CELL_ABI_BLOCK. A word fits if it has the right padding. */
void cell_abi_word_put(const struct cell_abi_type *type, const void *value, uint8_t *word);
void cell_abi_word_get(const struct cell_abi_type *type, const uint8_t *word, void *value);
bool cell_abi_word_fits(const struct cell_abi_type *type, const uint8_t *word);

/*
 * The selector of FUNCTION and its INPUTS, in ARENA. Returns 0, CELL_INVALID_ARGUMENT,
 * CELL_OUT_OF_RANGE or CELL_RESOURCE_EXHAUSTED.
 */
int cell_abi_encode(struct cell_arena *arena, const struct cell_abi_entry *function,
		    const void *inputs, struct cell_bytes *ret_data, struct cell_error *err);

/*
 * Read TUPLE from DATA. Its indexed members come from TOPICS, which has a word for each.
 * *ret_value lives in ARENA. Returns 0, CELL_DATA_LOSS or CELL_RESOURCE_EXHAUSTED.
 */
int cell_abi_decode(struct cell_arena *arena, const struct cell_abi_type *tuple,
		    const uint8_t *topics, struct cell_bytes data, const void **ret_value,
		    struct cell_error *err);
/* The same behind the selector of ERROR. CELL_NOT_FOUND if DATA has another one. */
int cell_abi_decode_error(struct cell_arena *arena, const struct cell_abi_entry *error,
			  struct cell_bytes data, const void **ret_value,
			  struct cell_error *err);

/* The reason in the DATA of a revert, as one line. ERRORS may be NULL. Returns OUT. */
const char *cell_abi_revert_text(const struct cell_abi_entry *const *errors,
				 struct cell_bytes data, char out[CELL_ERROR_TEXT_MAX]);
