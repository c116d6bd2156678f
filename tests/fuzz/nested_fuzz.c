/*
 * A nested column: a line for each entry of its shape, which begins with a digit for its
 * number, and then its JSON.
 */
#include <cell/cell.h>
#include <cell/codec.h>
#include <cell/internal/table/nested.h>
#include <string.h>

#define ENTRIES_MAX 64

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Whether each member has a name of its own, and each enum begins with 0. */
static bool can_be_declared(const struct cell_nested *type)
{
	if (type->kind == CELL_COLUMN_ENUM && (!type->n_below || type[1].number))
		return false;
	for (const struct cell_nested *m = type + 1; m < nested_next(type);
	     m = nested_next(m))
		if (!cell_text_is_valid((const uint8_t *)m->name, strlen(m->name)) ||
		    nested_find(type, m->name) != m || !can_be_declared(m))
			return false;
	return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct table_enum_value entries[ENTRIES_MAX];
	struct table_column column = { .name = "x",
				       .type = TABLE_COLUMN_TYPE_TEXT,
				       .values = entries };
	struct value value = { .kind = VALUE_TEXT, .bytes = data, .len = size }, again;
	const struct cell_nested *shape;
	struct cell_error err;
	const uint8_t *end;

	while (column.n_values < ENTRIES_MAX && value.len &&
	       (end = memchr(value.bytes + 1, '\n', value.len - 1))) {
		size_t len = (size_t)(end - value.bytes);

		entries[column.n_values++] = (struct table_enum_value){
			.number = *value.bytes - '0',
			.name = cell_arena_strndup(&arena, (const char *)value.bytes + 1,
						   len - 1),
		};
		value.bytes += len + 1;
		value.len -= len + 1;
	}
	if (!column.n_values || nested_shape(&shape, &column, &arena, &err) < 0 ||
	    nested_finish(shape, &value, NESTED_SKIP, &arena, &err) < 0)
		return 0;
	if (!can_be_declared(shape))
		return 0;
	/* A stored value can be read, and stays the same. */
	again = value;
	cell_assert(nested_finish(shape, &again, NESTED_REFUSE, &arena, &err) == 0);
	cell_assert(value_equal(&again, &value));
	return 0;
}
