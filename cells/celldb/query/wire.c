#include "wire.h"

#include "../storage/range.h"

#include <cell/internal/memory.h>
#include <string.h>

int wire_bound(const struct catalog_table *table, size_t index, const struct value *values,
	       size_t n, struct cell_arena *arena, const uint8_t **ret, size_t *ret_len)
{
	const struct schema_key *key = &table->indexes[index].key;
	struct value *row = rows_values(table, arena), *again = rows_values(table, arena);
	size_t given = 0;

	if (!row || !again)
		return -ENOMEM;
	for (; given < n && values[key->columns[given]].kind != VALUE_NULL; given++)
		row[key->columns[given]] = values[key->columns[given]];
	for (;; row[key->columns[--given]].kind = VALUE_NULL) {
		struct cell_store_bytes bytes = rows_wire_values(table, row, arena);
		struct cell_error why;
		size_t same = 0;

		if (!bytes.at)
			return -ENOMEM;
		*ret = bytes.at;
		*ret_len = bytes.len;
		if (given &&
		    row_decode(table->schema, bytes.at, bytes.len, again, arena, &why) < 0)
			continue;
		/* A float column rounds a double. */
		while (same < given &&
		       value_equal(&row[key->columns[same]], &again[key->columns[same]]))
			same++;
		if (same == given)
			return (int)given;
	}
}

int wire_index(const struct source *source, size_t index)
{
	const struct schema *now = source->table->schema, *then = source->declared;
	const struct schema_key *key = &source->table->indexes[index].key;

	for (size_t i = 0; i < then->n_keys; i++) {
		const struct schema_key *other = &then->keys[i];
		size_t n = 0;

		while (other->n == key->n && n < key->n &&
		       catalog_key_column(then, other, n) == catalog_key_column(now, key, n))
			n++;
		if (other->n == key->n && n == key->n)
			return (int)i;
	}
	return key->n == 1 && !key->descending
		       ? (int)(RANGE_BY_COLUMN + catalog_key_column(now, key, 0))
		       : -1;
}

int wire_scan(const struct source *source, const struct source_range *range,
	      struct cell_arena *arena, struct table_scan_request *ret,
	      struct cell_error *err)
{
	const struct catalog_table *table = source->table;
	int index = wire_index(source, range->index), n_from, n_to;

	*ret = (struct table_scan_request){ .backwards = range->backwards, .where = "" };
	if (index < 0)
		return 0;
	ret->index = (uint32_t)index;
	n_from = wire_bound(table, range->index, range->from, range->n_from, arena,
			    &ret->from, &ret->n_from);
	n_to = wire_bound(table, range->index, range->to, range->n_to, arena, &ret->to,
			  &ret->n_to);
	if (n_from < 0 || n_to < 0)
		return no_memory(err, "a range of '%s'", table->name);
	if (index || (size_t)n_from < table->indexes[0].key.n || ret->n_from != ret->n_to)
		return 0;
	return memcmp(ret->from, ret->to, ret->n_to) == 0 ? WIRE_ONE_KEY : 0;
}
