/* The sums of an UPDATE by key. Pure. */
#include <cell/internal/driver/by_key.h>

#include "by_key_read.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/increment.h>

bool by_key_add(const struct driver_env *env, const struct schema *schema,
		const uint8_t *head, const struct value *stored, struct value *values)
{
	const struct table_write increment = { .kind = TABLE_WRITE_KIND_INCREMENT,
					       .row = head,
					       .n_row = TABLE_INCREMENT_HEAD };
	const int i = schema_column_by_number(schema, increment_decode(head).column);

	if (i < 0 || stored[i].kind == VALUE_NULL)
		return false;
	values[i] = stored[i];
	return row_increment(schema, &increment, values, env->arena, env->err) == 0;
}

int by_key_increment(const struct driver_env *env, const struct driver_write *write,
		     struct value *values)
{
	const struct schema *schema = write->view->schema;
	const struct cell_bytes patch = write_key(write->told);
	const struct value *stored;
	struct part field;
	int r;

	if (!write_is_presumed(write->told))
		return row_increment(schema, write->told, values, env->arena, env->err);
	stored = arena_copy(env->arena, values, schema->n_columns * sizeof *values);
	if (!stored)
		return no_memory(env->err, "a row of %s", write->view->name);
	r = row_increment(schema, write->told, values, env->arena, env->err);
	for (const uint8_t *at = patch.at;
	     !r && part_next(&at, patch.at + patch.len, &field);)
		if (field.field == TABLE_PATCH_SUM &&
		    (part_len(&field) != TABLE_INCREMENT_HEAD ||
		     !by_key_add(env, schema, field.at, stored, values)))
			return cell_fail(
				env->err, CELL_ABORTED,
				"%s: a row has changed, so that a sum is NULL or does not fit",
				write->view->name);
	return r;
}
