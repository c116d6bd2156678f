#include "patched.h"

#include "../storage/rows.h"

#include <cell/internal/table/increment.h>

/* Replace the key in VALUES by its stored row. */
static int stored_read(struct patched *patched, struct value *values,
		       struct cell_arena *arena, struct cell_error *err)
{
	const struct source *source = patched->stored->source;
	const struct catalog_table *table = source->table;
	const size_t n = table->indexes[0].key.n;
	struct cell_store_bytes key;
	struct source_row row;
	int r = rows_key(table, values, arena, &key, err);

	if (r < 0)
		return r;
	patched->range = (struct source_range){
		.from = values, .to = values, .n_from = n, .n_to = n, .low = key, .high = key
	};
	r = source->ops->seek(patched->stored, &patched->range, err);
	if (r == 0)
		r = source->ops->next(patched->stored, &row, err);
	if (r == 0 && !row.bytes.at)
		r = source->ops->fetch(patched->stored, &row, err);
	if (r)
		return r;
	if (row.is_plain)
		return row_decode(table->schema, row.bytes.at, row.bytes.len, values, arena,
				  err);
	if (table->has_sealed && !patched->seal &&
	    (r = seal_open(&patched->seal, source->keys, err)) < 0)
		return r;
	return rows_decode(&(struct view){ .seal = patched->seal }, table, key, row.bytes,
			   values, arena, err);
}

static bool is_patch_of(const struct catalog_table *table, const struct table_write *write,
			const struct value *values, struct cell_arena *arena)
{
	const struct schema_key *key = &table->indexes[0].key;
	const struct cell_bytes row = write_key(write);
	struct value *its = rows_values(table, arena);
	struct cell_error err;

	if (!write_is_patch(write) || !its ||
	    row_decode(table->schema, row.at, row.len, its, arena, &err) < 0)
		return false;
	for (size_t i = 0; i < key->n; i++)
		if (!value_equal(&its[key->columns[i]], &values[key->columns[i]]))
			return false;
	return true;
}

int patched_row(struct patched *patched, const struct table_write *writes, size_t n,
		size_t *ret_n, struct value *values, struct cell_arena *arena,
		struct cell_error *err)
{
	const struct catalog_table *table = patched->stored->source->table;
	size_t taken = 1;
	int r;

	while (taken < n && writes[taken].table == writes->table &&
	       is_patch_of(table, &writes[taken], values, arena))
		taken++;
	*ret_n = taken;
	r = stored_read(patched, values, arena, err);
	for (size_t i = 0; r == 0 && i < taken; i++)
		r = row_increment(table->schema, &writes[i], values, arena, err);
	return r;
}

static bool is_indexed(const struct catalog_table *table, int column)
{
	for (size_t i = 0; i < table->n_indexes; i++)
		for (size_t k = 0; k < table->indexes[i].key.n; k++)
			if (table->indexes[i].key.columns[k] == column)
				return true;
	return false;
}

void patched_trim(const struct patched *patched, struct value *values)
{
	const struct source *source = patched->stored->source;

	for (size_t i = 0; i < source->declared->n_columns; i++) {
		int live = schema_column_by_number(source->table->schema,
						   source->declared->columns[i].told->number);
		bool is_used = patched->columns_used >> (i < 63 ? i : 63) & 1;

		if (!is_used && live >= 0 && values[live].kind >= VALUE_TEXT &&
		    !is_indexed(source->table, live))
			values[live].kind = VALUE_NULL;
	}
}
