#include "extended.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>

/* The declaration OLD with the columns and checks of MORE. .at is NULL without memory. */
static struct cell_bytes body_make(const struct table_table *old,
				   const struct table_table *more, struct cell_arena *arena)
{
	struct table_table table = *old;
	struct table_column *columns = array_copy(arena, old->columns, old->n_columns,
						  more->n_columns, sizeof *columns);
	struct table_check *checks = array_copy(arena, old->checks, old->n_checks,
						more->n_checks + 1, sizeof *checks);

	if (!columns || !checks)
		return (struct cell_bytes){ .at = NULL };
	for (size_t i = 0; i < more->n_columns; i++)
		columns[table.n_columns++] = more->columns[i];
	for (size_t i = 0; i < more->n_checks; i++)
		checks[table.n_checks++] = more->checks[i];
	table.columns = columns;
	table.checks = checks;
	return message_encode(arena, &table_table_type, &table);
}

int extended_init(struct extended *extended, const struct catalog_table *table,
		  struct cell_store_bytes additions, struct cell_arena *arena,
		  struct cell_error *err)
{
	struct table_table more;
	struct cell_bytes body;
	int r = table_table_type.decode(&more, additions.at, additions.len, 0, arena, err);

	*extended = (struct extended){ .table = *table,
				       .n_old_columns = table->schema->n_columns };
	if (r < 0)
		return r;
	body = body_make(table->schema->told, &more, arena);
	if (!body.at)
		return no_memory(err, "a new column");
	r = schema_new(&extended->schema, body.at, body.len, err);
	if (r == 0)
		r = catalog_stored_schema(&extended->stored, extended->schema, err);
	if (r < 0)
		return r;
	extended->table.schema = extended->schema;
	extended->table.stored = extended->stored ?: extended->schema;
	extended->table.has_sealed = extended->stored != NULL;
	return 0;
}

void extended_deinit(struct extended *extended)
{
	schema_free(extended->schema);
	schema_free(extended->stored);
}

int extended_finish(const struct extended *extended, const struct engine *engine,
		    struct value *values, struct cell_arena *arena, struct cell_error *err)
{
	const struct draft_moment moment = { .now_us = engine->now_us,
					     .fill_random = engine->options.fill_random };

	for (size_t i = extended->n_old_columns; i < extended->schema->n_columns; i++)
		draft_fall_back(&extended->schema->columns[i], &moment, arena, &values[i]);
	return row_finish(extended->schema, values, false,
			  &(struct row_moment){ .now_us = moment.now_us }, arena, err);
}
