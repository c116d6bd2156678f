/* Hashes that name rows: multiply and fold, eight bytes at a time (Wang Yi, wyhash). */
#include "table_column.h"
#include "tables.h"

#include <math.h>
#include <string.h>

#define K0 0xa0761d6478bd642full
#define K1 0xe7037ed1a0b428dbull

static uint64_t mix(uint64_t a, uint64_t b)
{
	unsigned __int128 product = (unsigned __int128)a * b;

	return (uint64_t)product ^ (uint64_t)(product >> 64);
}

static inline uint64_t hash_begin(const struct cell_call *call,
				  const struct cell_table *table)
{
	uint64_t hash = mix((uintptr_t)table ^ K0, K1);

	if (call->to_cell && strcmp(call->to_cell, table->ref->cell) != 0)
		hash = mix(hash ^ cell_method_hash(call->to_cell), K1);
	return hash;
}

static uint64_t hash_bytes(uint64_t hash, const uint8_t *at, size_t len)
{
	uint64_t word;

	hash = mix(hash ^ len, K1);
	for (; len >= 8; at += 8, len -= 8) {
		memcpy(&word, at, 8);
		hash = mix(hash ^ word, K1);
	}
	word = 0;
	for (size_t i = 0; i < len; i++)
		word |= (uint64_t)at[i] << (8 * i);
	return mix(hash ^ word, K1);
}

static uint64_t hash_end(uint64_t hash)
{
	hash = mix(hash, K0);
	return hash ? hash : 1;
}

uint64_t table_key_hash(const struct cell_call *call, const struct cell_table *table,
			const uint8_t *key, size_t len)
{
	return hash_end(hash_bytes(hash_begin(call, table), key, len));
}

/* Minus zero is zero where it is a key, and all NaNs are equal. */
static uint64_t real_bits(double real)
{
	if (isnan(real))
		return UINT64_MAX;
	return real == 0 ? 0 : cell_double_bits(real);
}

static __attribute__((noinline)) uint64_t hash_decimal(uint64_t hash,
						       const cell_decimal *number)
{
	const cell_decimal reduced = decimal_reduced(*number);

	return hash_bytes(hash, (const uint8_t *)&reduced, sizeof reduced);
}

static inline __attribute__((always_inline)) uint64_t hash_column(
	uint64_t hash, const struct cell_column *column, const void *row)
{
	const void *at = column_member(column, row);
	size_t len;

	if (column_is_null(column, row))
		return mix(hash, K0);
	switch ((enum cell_column_kind)column->kind) {
	case CELL_COLUMN_BOOL: return mix(hash ^ *(const bool *)at, K1);
	case CELL_COLUMN_INT32:
	case CELL_COLUMN_ENUM:
	case CELL_COLUMN_UINT32: return mix(hash ^ *(const uint32_t *)at, K1);
	case CELL_COLUMN_INT64:
	case CELL_COLUMN_UINT64: return mix(hash ^ *(const uint64_t *)at, K1);
	case CELL_COLUMN_FLOAT: return mix(hash ^ real_bits(*(const float *)at), K1);
	case CELL_COLUMN_DOUBLE: return mix(hash ^ real_bits(*(const double *)at), K1);
	case CELL_COLUMN_MESSAGE: return hash_decimal(hash, at); /* no other is in a key */
	default: at = column_bytes(column, row, &len); return hash_bytes(hash, at, len);
	}
}

__attribute__((noinline)) uint64_t table_columns_hash(const struct cell_call *call,
						      const struct cell_table *table,
						      unsigned key, unsigned n,
						      const void *row)
{
	uint64_t hash = hash_begin(call, table);

	for (unsigned i = 0; i < n; i++)
		hash = hash_column(hash, &table->columns[table->keys[key].columns[i]], row);
	return hash_end(hash);
}

uint64_t table_row_hash(const struct cell_call *call, const struct cell_table *table,
			const void *row)
{
	const struct cell_table_key *key = &table->keys[0];
	const struct cell_column *id = key->n == 1 ? &table->columns[key->columns[0]] : NULL;

	/* The usual key is one number. With this known, the same steps need no call and no
	 * loop. */
	if (id && !call->to_cell &&
	    (id->kind == CELL_COLUMN_INT64 || id->kind == CELL_COLUMN_UINT64))
		return hash_end(hash_column(hash_begin(call, table), id, row));
	return table_columns_hash(call, table, 0, key->n, row);
}
