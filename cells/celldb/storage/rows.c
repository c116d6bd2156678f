#include "rows.h"

#include "ties.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <string.h>

struct value *rows_values(const struct catalog_table *table, struct cell_arena *arena)
{
	/* VALUE_NULL is 0. */
	return cell_arena_calloc(arena, table->schema->n_columns, sizeof(struct value));
}

void rows_place(const struct catalog_table *table, struct cell_store_bytes key,
		struct layout_key *ret)
{
	layout_rows(ret, table->id);
	/* Keys that are longer were refused when they were made. */
	(void)layout_append(ret, key.at, key.len);
}

int rows_key(const struct catalog_table *table, const struct value *values,
	     struct cell_arena *arena, struct cell_store_bytes *ret, struct cell_error *err)
{
	const struct schema_key *key = &table->indexes[0].key;
	uint8_t *bytes;
	size_t len;
	int r;

	if (row_key_has_null(key, values))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s: a row without its key",
				 table->name);
	bytes = cell_arena_alloc(arena, CELL_STORE_KEY_MAX);
	if (!bytes)
		return no_memory(err, "a row of '%s'", table->name);
	r = row_key(table->schema, key, values, key->n, false, bytes,
		    CELL_STORE_KEY_MAX - LAYOUT_ROWS_SIZE, &len, err);
	if (r < 0)
		return cell_wrap(err, r, "%s", table->name);
	*ret = (struct cell_store_bytes){ bytes, len };
	return 0;
}

bool rows_is_unique(const struct catalog_table *table, size_t i, const struct value *values)
{
	return table->indexes[i].key.is_unique &&
	       !row_key_has_null(&table->indexes[i].key, values);
}

int rows_index_key(const struct catalog_table *table, size_t i, const struct value *values,
		   struct cell_store_bytes key, struct layout_key *ret,
		   struct cell_error *err)
{
	const struct schema_key *columns = &table->indexes[i].key;
	size_t len;

	if (rows_is_unique(table, i, values))
		key.len = 0;
	layout_index(ret, table->id, table->indexes[i].id);
	if (row_key(table->schema, columns, values, columns->n, false, ret->bytes + ret->len,
		    CELL_STORE_KEY_MAX - LAYOUT_INDEX_SIZE, &len, NULL) == 0) {
		ret->len += len;
		if (!key.len || layout_append(ret, key.at, key.len))
			return 0;
	}
	return ties_entry(table, i, values, key, ret, err);
}

int rows_bound(const struct catalog_table *table, size_t i, const struct value *values,
	       size_t n, bool as_prefix, struct layout_key *key, struct cell_error *err)
{
	size_t len = i ? TIES_PREFIX : sizeof key->bytes - key->len;
	uint8_t *out = key->bytes + key->len;
	int r = row_key(table->schema, &table->indexes[i].key, values, n, as_prefix, out, len,
			&len, i ? NULL : err);

	if (r < 0 && i)
		r = ties_prefix(table, i, values, n, out, err);
	if (r == 0)
		key->len += len;
	return r;
}

int rows_get(const struct view *view, const struct catalog_table *table,
	     struct cell_store_bytes key, struct rows_row *ret, struct cell_error *err)
{
	struct cell_store_bytes value;
	struct layout_key place;
	int r;

	rows_place(table, key, &place);
	r = view_get(view, layout_bytes(&place), &value, err);
	if (r)
		return r;
	return rows_split(value, ret, err);
}

static struct seal_place place_of(const struct catalog_table *table, size_t column,
				  struct cell_store_bytes key)
{
	return (struct seal_place){ .store = table->store,
				    .table = table->name,
				    .column = table->schema->columns[column].told->number,
				    .key = key.at,
				    .key_len = key.len };
}

int rows_decode(const struct view *view, const struct catalog_table *table,
		struct cell_store_bytes key, struct cell_store_bytes bytes,
		struct value *values, struct cell_arena *arena, struct cell_error *err)
{
	int r = row_decode(table->stored, bytes.at, bytes.len, values, arena, err);

	if (r == CELL_INVALID_ARGUMENT)
		return cell_wrap(err, CELL_DATA_LOSS, "a stored row of '%s'", table->name);
	for (size_t i = 0; r == 0 && table->has_sealed && i < table->schema->n_columns; i++) {
		const struct table_column *column = table->schema->columns[i].told;
		struct seal_place place = place_of(table, i, key);

		if (column->encrypted && values[i].kind != VALUE_NULL) {
			struct value sealed = values[i];

			r = unseal_value(view->seal, &place, column, &sealed, &values[i],
					 arena, err);
		}
	}
	return r;
}

int rows_encode(const struct view *view, const struct catalog_table *table,
		struct cell_store_bytes key, const struct value *values,
		struct cell_arena *arena, struct cell_store_bytes *ret,
		struct cell_error *err)
{
	const struct value *stored = values;
	uint8_t *bytes, *end;
	size_t bound;
	int r = 0;

	if (table->has_sealed) {
		struct value *sealed = rows_values(table, arena);

		if (!sealed)
			return no_memory(err, "a row of '%s'", table->name);
		memcpy(sealed, values, table->schema->n_columns * sizeof *sealed);
		for (size_t i = 0; r == 0 && i < table->schema->n_columns; i++) {
			const struct table_column *column = table->schema->columns[i].told;
			struct seal_place place = place_of(table, i, key);

			if (column->encrypted && values[i].kind != VALUE_NULL)
				r = seal_value(view->seal, &place, column, &values[i],
					       &sealed[i], arena, err);
		}
		stored = sealed;
	}
	if (r < 0)
		return r;
	bound = row_bound(table->stored, stored);
	bytes = cell_arena_alloc(arena, bound);
	if (!bytes)
		return no_memory(err, "a row of '%s'", table->name);
	end = row_encode(table->stored, stored, bytes);
	*ret = (struct cell_store_bytes){ bytes, (size_t)(end - bytes) };
	return 0;
}

int rows_rewrite(const struct view *view, const struct catalog_table *table,
		 struct cell_store_bytes key, const struct rows_row *row,
		 const struct value *values, struct cell_arena *arena, struct cell_error *err)
{
	struct cell_store_bytes bytes;
	struct layout_key place;
	uint8_t *value;
	int r = rows_encode(view, table, key, values, arena, &bytes, err);

	if (r < 0)
		return r;
	if (bytes.len == row->bytes.len && memcmp(bytes.at, row->bytes.at, bytes.len) == 0)
		return 0;
	value = cell_arena_alloc(arena, RECORD_ROW_HEAD + bytes.len);
	if (!value)
		return no_memory(err, "a row of '%s'", table->name);
	cell_store_u64(value, row->version);
	memcpy(value + RECORD_ROW_HEAD, bytes.at, bytes.len);
	rows_place(table, key, &place);
	return cell_store_put(view->txn, layout_bytes(&place),
			      (struct cell_store_bytes){ value, RECORD_ROW_HEAD + bytes.len },
			      err);
}

struct cell_store_bytes rows_wire_values(const struct catalog_table *table,
					 const struct value *values, struct cell_arena *arena)
{
	uint8_t *bytes = cell_arena_alloc(arena, row_bound(table->schema, values)), *end;

	if (!bytes)
		return (struct cell_store_bytes){ NULL, 0 };
	end = row_encode(table->schema, values, bytes);
	return (struct cell_store_bytes){ bytes, (size_t)(end - bytes) };
}

int rows_wire(const struct view *view, const struct catalog_table *table,
	      struct cell_store_bytes key, struct cell_store_bytes bytes,
	      struct cell_arena *arena, struct cell_store_bytes *ret, struct cell_error *err)
{
	struct value *values;
	int r;

	if (!table->has_sealed) {
		*ret = bytes;
		return 0;
	}
	values = rows_values(table, arena);
	if (!values)
		return no_memory(err, "a row of '%s'", table->name);
	r = rows_decode(view, table, key, bytes, values, arena, err);
	if (r < 0)
		return r;
	*ret = rows_wire_values(table, values, arena);
	if (!ret->at)
		return no_memory(err, "a row of '%s'", table->name);
	return 0;
}

const char *rows_print(const struct catalog_table *table, const struct value *values,
		       struct cell_arena *arena)
{
	const struct schema_key *key = &table->indexes[0].key;
	const char *text = key->n ? row_key_print(table->schema, key, values, arena) : NULL;
	char *all = text ? cell_arena_printf(arena, "%s with %s", table->name, text) : NULL;

	return all ? all : table->name;
}
