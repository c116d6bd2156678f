#include "table_default.h"

#include "table_column.h"
#include "tables.h"

#include <cell/codec.h>
#include <errno.h>
#include <string.h>

/* libcell has no code for the service Database, whose other methods are for tools. */
#define METHOD_NAME "cell.database.v1.Database/Defaults"

#define NUMBER_BYTES_MAX 5

static bool is_wanted(const struct cell_column *column, const struct cell_column *only,
		      const void *row)
{
	return column_has_database_default(column) && (!only || column == only) &&
	       table_column_is_lacking(column, row);
}

static int defaults_ask(struct cell_call *call, const struct cell_table *table,
			struct cell_bytes numbers, void *defaults)
{
	const struct table_row_type type = table_row_type_of(table);
	const struct table_table_ref ref = table_ref_of(table);
	const struct table_get_request request = { .table = &ref,
						   .key = numbers.at,
						   .n_key = numbers.len };
	struct cell_method method = table_tables_methods[TABLES_GET];
	struct table_get_reply reply;
	int r;

	method.name = "Defaults";
	method.full_name = METHOD_NAME;
	method.hash = cell_method_hash(METHOD_NAME);
	r = tables_invoke(call, table, &method, &request, &reply);
	if (r < 0)
		return r;
	return table_row_decode(&type, defaults, reply.row, reply.n_row, 0, cell_arena(call),
				cell_error_slot(call));
}

int table_defaults_fetch(struct cell_call *call, const struct cell_table *table,
			 const struct cell_column *only, void *row)
{
	const struct cell_column *const end = table->columns + table->n_columns;
	uint8_t *numbers, *at, *defaults;
	size_t n = 0;
	int r;

	for (const struct cell_column *it = table->columns; it < end; it++)
		n += is_wanted(it, only, row);
	if (!n)
		return 0;
	at = numbers = cell_arena_alloc(cell_arena(call), n * NUMBER_BYTES_MAX);
	defaults = cell_arena_alloc(cell_arena(call), table->row_size);
	if (!numbers || !defaults)
		return call_refuse(call, -ENOMEM, "a row of %s", table->name);
	for (const struct cell_column *it = table->columns; it < end; it++)
		if (is_wanted(it, only, row))
			at = cell_encode_varint(at, it->number);
	r = defaults_ask(call, table,
			 (struct cell_bytes){ .at = numbers, .len = (size_t)(at - numbers) },
			 defaults);
	for (const struct cell_column *it = table->columns; r == 0 && it < end; it++) {
		if (!is_wanted(it, only, row))
			continue;
		memcpy((uint8_t *)row + it->offset, defaults + it->offset, it->size);
		if (it->count_offset != UINT32_MAX)
			*column_count_in(it, row) = column_count(it, defaults);
		if (it->has_offset != UINT32_MAX)
			((uint8_t *)row)[it->has_offset] = defaults[it->has_offset];
	}
	return r;
}
