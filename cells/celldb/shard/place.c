#include "place.h"

#include <cell/bytes.h>
#include <cell/codec.h>
#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/row.h>
#include <stdio.h>

const char *shard_name(uint32_t shard, char out[static SHARD_NAME_SIZE])
{
	(void)snprintf(out, SHARD_NAME_SIZE, "shard-%u", shard);
	return out;
}

/* A whole number counts as that integer, so both zeros are 0. All NaNs are one value. */
static uint64_t real_bits(double real)
{
	if (real != real)
		return UINT64_MAX;
	if (real >= -0x1p63 && real < 0 && real == (double)(int64_t)real)
		return (uint64_t)(int64_t)real;
	if (real >= 0 && real < 0x1p64 && real == (double)(uint64_t)real)
		return (uint64_t)real;
	return cell_double_bits(real);
}

uint64_t shard_hash(const struct value *value)
{
	uint64_t x;

	switch (value->kind) {
	case VALUE_BOOL: x = value->boolean; break;
	case VALUE_INT: x = (uint64_t)value->integer; break;
	case VALUE_UINT: x = value->natural; break;
	case VALUE_REAL: x = real_bits(value->real); break;
	default: x = fnv64(FNV64_BASIS, value->bytes, value->len); break;
	}
	/* SplitMix64: keys that count up, also in steps of N, spread evenly. */
	x += UINT64_C(0x9e3779b97f4a7c15);
	x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
	return x ^ x >> 31;
}

static int column_find(const struct schema *schema, size_t *ret, struct cell_error *err)
{
	int column = schema_column_by_number(schema, table_shard_column(schema->told));

	if (column < 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s has no shard key",
				 schema->told->name);
	*ret = (size_t)column;
	return 0;
}

static int decode(const struct schema *schema, const uint8_t *bytes, size_t len,
		  struct value **ret, struct cell_arena *arena, struct cell_error *err)
{
	*ret = cell_arena_calloc(arena, schema->n_columns, sizeof **ret);
	if (!*ret)
		return no_memory(err, "a row");
	return row_decode(schema, bytes, len, *ret, arena, err);
}

static int row_place(const struct schema *schema, const uint8_t *bytes, size_t len,
		     uint32_t n_shards, uint32_t *ret_shard, struct cell_arena *arena,
		     struct cell_error *err)
{
	const struct value *value;
	struct value *values;
	size_t column = 0;
	int r = column_find(schema, &column, err);

	if (r == 0)
		r = decode(schema, bytes, len, &values, arena, err);
	if (r != 0)
		return r;
	value = &values[column];
	if (value->kind == VALUE_NULL &&
	    schema->columns[column].fallback == SCHEMA_FALLBACK_VALUE)
		value = &schema->columns[column].value;
	if (value->kind == VALUE_NULL)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"%s.%s is missing: give it a value, as it picks the row's shard",
			schema->told->name, schema->columns[column].told->name);
	*ret_shard = (uint32_t)(shard_hash(value) % n_shards);
	return 0;
}

int shard_of_row(const struct schema *schema, const uint8_t *bytes, size_t len,
		 uint32_t n_shards, uint32_t *ret_shard, struct cell_arena *arena,
		 struct cell_error *err)
{
	struct cell_arena_mark mark = cell_arena_mark(arena);
	int r = row_place(schema, bytes, len, n_shards, ret_shard, arena, err);

	cell_arena_rewind(arena, mark);
	return r;
}

/* How many leading columns of KEY have one value in all rows of the range. */
static size_t columns_fixed(const struct schema_key *key, const struct value *from,
			    const struct value *to, bool is_prefix)
{
	size_t given = row_key_given(key, from), n = 0;

	if (is_prefix)
		return given ? given - 1 : 0;
	while (n < given && value_equal(&from[key->columns[n]], &to[key->columns[n]]))
		n++;
	return n;
}

static int range_place(const struct schema *schema, const struct table_scan_request *scan,
		       uint32_t n_shards, uint32_t *ret_shard, struct cell_arena *arena,
		       struct cell_error *err)
{
	const struct schema_key *key;
	struct value *from, *to;
	size_t column = 0;
	int r = column_find(schema, &column, err);

	if (r == 0 && scan->index >= schema->n_keys)
		r = cell_fail(err, CELL_INVALID_ARGUMENT, "%s has no index %u",
			      schema->told->name, scan->index);
	if (r == 0)
		r = decode(schema, scan->from, scan->n_from, &from, arena, err);
	if (r == 0)
		r = decode(schema, scan->to, scan->n_to, &to, arena, err);
	if (r != 0)
		return r;
	key = &schema->keys[scan->index];
	*ret_shard = SHARD_ALL;
	for (size_t i = 0, n = columns_fixed(key, from, to, scan->prefix); i < n; i++)
		if (key->columns[i] == column)
			*ret_shard = (uint32_t)(shard_hash(&from[column]) % n_shards);
	return 0;
}

int shard_of_range(const struct schema *schema, const struct table_scan_request *scan,
		   uint32_t n_shards, uint32_t *ret_shard, struct cell_arena *arena,
		   struct cell_error *err)
{
	struct cell_arena_mark mark = cell_arena_mark(arena);
	int r = range_place(schema, scan, n_shards, ret_shard, arena, err);

	cell_arena_rewind(arena, mark);
	return r;
}

int shard_range_read(const struct table_range_read *read, uint32_t where, uint32_t shard,
		     uint32_t n_shards, struct table_range_read *ret, struct cell_error *err)
{
	bool is_merged = where == SHARD_ALL;

	if (read->n_mark != SHARD_MARK_SIZE * (size_t)(is_merged ? n_shards : 1))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"a range has a mark of %zu bytes, which its scan did not give",
			read->n_mark);
	*ret = *read;
	ret->mark += is_merged ? SHARD_MARK_SIZE * (size_t)shard : 0;
	ret->n_mark = SHARD_MARK_SIZE;
	return 0;
}
