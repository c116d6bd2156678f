#include "migrate_exact.h"

#include <cell/internal/table/migrate.h>
#include <cell/internal/table/value_decimal.h>
#include <string.h>

static bool is_integer(const struct table_column *column)
{
	return column->type >= TABLE_COLUMN_TYPE_INT32 &&
	       column->type <= TABLE_COLUMN_TYPE_UINT64;
}

/* A double is not among these: nobody knows which decimal it stood for. */
static bool goes_with(const struct table_column *exact, const struct table_column *other)
{
	if (other->type == TABLE_COLUMN_TYPE_TEXT)
		return !column_is_nested(other);
	if (exact->type == TABLE_COLUMN_TYPE_DATE)
		return other->type == TABLE_COLUMN_TYPE_INT32;
	return is_integer(other);
}

bool exact_may_fit(const struct table_column *before, const struct table_column *after)
{
	return column_is_exact(before) ? goes_with(before, after) : goes_with(after, before);
}

static bool to_date(const struct value *value, struct value *ret)
{
	cell_date date = (cell_date)value->integer;

	if (value->kind != VALUE_INT && date_text_read(value->bytes, value->len, &date) < 0)
		return false;
	*ret = (struct value){ .kind = VALUE_INT, .integer = date };
	return cell_date_is_valid(date);
}

static bool to_decimal(const struct value *value, struct value *ret, struct cell_arena *arena)
{
	if (value->kind >= VALUE_TEXT)
		return value_decimal_read(ret, value->bytes, value->len, arena) == 0;
	return value_decimal_make(ret, value_decimal_of(value), arena);
}

static bool to_text(const struct table_column *before, const struct table_column *after,
		    const struct value *value, struct value *ret, struct cell_arena *arena)
{
	const char *text = value_print(value, before, arena);

	*ret = (struct value){ .kind = VALUE_TEXT,
			       .bytes = (const uint8_t *)text,
			       .len = strlen(text) };
	return !after->length || ret->len <= after->length;
}

static bool to_integer(const struct table_column *after, const struct value *value,
		       struct value *ret)
{
	static const struct table_column wide = { .type = TABLE_COLUMN_TYPE_INT64 };
	struct value whole = { .kind = VALUE_INT };

	if (value->kind == VALUE_INT)
		whole = *value;
	else if (cell_decimal_to_units(value_decimal_of(value), 0, &whole.integer) < 0)
		return false;
	return migration_convert(&wide, after, &whole, ret, NULL);
}

bool exact_convert(const struct table_column *before, const struct table_column *after,
		   const struct value *value, struct value *ret, struct cell_arena *arena)
{
	if (after->type == TABLE_COLUMN_TYPE_DECIMAL)
		return to_decimal(value, ret, arena);
	if (after->type == TABLE_COLUMN_TYPE_DATE)
		return to_date(value, ret);
	if (after->type == TABLE_COLUMN_TYPE_TEXT)
		return to_text(before, after, value, ret, arena);
	return to_integer(after, value, ret);
}
