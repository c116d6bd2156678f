/* The values of nested columns. */
#include <cell/internal/table/nested.h>

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/write_flags.h>

int nested_finish(const struct cell_nested *shape, struct value *value,
		  enum nested_unknown unknown, struct cell_arena *arena,
		  struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	void *parent = cell_arena_calloc(&scratch, 1, nested_size(shape));
	uint8_t *text;
	int r;

	if (!parent)
		return no_memory(err, "%s", shape->name);
	r = nested_read(shape, parent, value->bytes, value->len, unknown, NULL, &scratch,
			err);
	if (r < 0)
		return r;
	text = cell_arena_alloc(arena, nested_write(shape, parent, NULL));
	if (!text)
		return no_memory(err, "%s", shape->name);
	value->len = nested_write(shape, parent, text);
	value->bytes = text;
	return 0;
}

int nested_check_stored(const struct cell_nested *shape, const struct value *stored,
			struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	struct value copy = *stored;
	struct cell_error why;
	int r;

	if (!shape || stored->kind != VALUE_TEXT)
		return 0;
	r = nested_finish(shape, &copy, NESTED_SKIP_TYPED, &scratch, &why);
	if (r == 0 || r == CELL_INVALID_ARGUMENT)
		return 0;
	return cell_fail(err, r, "%s", why.text);
}

bool nested_fits(const struct table_column *column, const struct value *value)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const struct cell_nested *shape;
	struct value copy = *value;

	return nested_shape(&shape, column, &scratch, NULL) == 0 &&
	       nested_finish(shape, &copy, NESTED_REFUSE, &scratch, NULL) == 0;
}

void nested_keep_typed(const struct schema *schema, const struct table_write *write,
		       struct value *values)
{
	for (size_t i = 0; schema->has_nested && i < schema->n_columns; i++) {
		const struct table_column *column = schema->columns[i].told;

		if (values[i].kind != VALUE_TEXT || column->encrypted)
			continue;
		if (write_has_flag(write, WRITE_FLAG_TYPED, column->number))
			values[i].is_verbatim = nested_fits(column, &values[i]);
	}
}

/* No other JSON begins with that letter. */
static bool is_json_null(const struct value *value)
{
	for (size_t i = 0; value->kind == VALUE_TEXT && i < value->len; i++)
		if (value->bytes[i] > ' ')
			return value->bytes[i] == 'n';
	return false;
}

void nested_keep_nulls(const struct schema *schema, const struct table_write *write,
		       const struct value *stored, struct value *values)
{
	for (size_t i = 0; i < schema->n_columns; i++) {
		const struct schema_column *column = &schema->columns[i];

		if (!column->nested || values[i].kind != VALUE_NULL)
			continue;
		if (is_json_null(&stored[i]) && !write_is_verbatim(write, column->told))
			values[i] = stored[i];
	}
}

/* *VALUE as a program sees it that knows THEN, written by NOW. */
static int seen_by(const struct cell_nested *then, const struct cell_nested *now,
		   struct value *value, struct cell_arena *arena, struct cell_error *err)
{
	return nested_finish(then, value, NESTED_SKIP, arena, err)
		       ?: nested_finish(now, value, NESTED_SKIP, arena, err);
}

int nested_keep_value(const struct cell_nested *then, const struct cell_nested *now,
		      const struct value *stored, struct value *value, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	struct value whole = *stored, seen = *stored, written = *value;
	int r;

	if (stored->kind != VALUE_TEXT || value->kind != VALUE_TEXT)
		return 0;
	r = nested_finish(now, &whole, NESTED_SKIP, &scratch, err);
	if (r == 0)
		r = seen_by(then, now, &seen, &scratch, err);
	if (r < 0 || value_equal(&whole, &seen))
		return r;
	r = nested_finish(now, &written, NESTED_SKIP, &scratch, err);
	if (r < 0)
		return r;
	if (!value_equal(&written, &seen) && !value_equal(&written, &whole))
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"%s: the write would lose members that this program was built without; declare them, and build it again",
			now->name);
	*value = *stored;
	return 0;
}

int nested_hides(const struct cell_nested *then, const struct cell_nested *now,
		 const struct value *value, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	struct value whole = *value, seen = *value;
	int r = nested_finish(now, &whole, NESTED_SKIP, &scratch, err);

	if (r == 0)
		r = seen_by(then, now, &seen, &scratch, err);
	return r < 0 ? r : !value_equal(&whole, &seen);
}

int nested_grown(const struct schema_column *column, const struct schema *now)
{
	int i = column->nested ? schema_column_by_number(now, column->told->number) : -1;

	return i >= 0 && nested_lacks(now->columns[i].told, column->told) ? i : -1;
}

int nested_keep(const struct schema *then, const struct schema *now,
		const struct value *stored, struct value *values, struct cell_error *err)
{
	for (size_t was = 0; then->has_nested && was < then->n_columns; was++) {
		int i = nested_grown(&then->columns[was], now), r;

		if (i < 0)
			continue;
		r = nested_keep_value(then->columns[was].nested, now->columns[i].nested,
				      &stored[i], &values[i], err);
		if (r < 0)
			return cell_wrap(err, r, "%s", now->told->name);
	}
	return 0;
}
