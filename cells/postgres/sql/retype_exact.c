#include "retype_exact.h"

#include "type_name.h"

#include <cell/internal/decimal_text.h>
#include <cell/internal/table/schema.h>
#include <cell/internal/text.h>
#include <string.h>

#define DECIMAL_PATTERN "'^[-+]?([0-9]+[.]?[0-9]*|[.][0-9]+)([eE][-+]?[0-9]{1,3})?$'"
#define DATE_PATTERN    "'^(?!0000)[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$'"

static bool is_text(const struct table_column *column)
{
	return column->type == TABLE_COLUMN_TYPE_TEXT &&
	       (!*column->native || starts_with(column->native, "varchar"));
}

static bool is_days(const struct table_column *column)
{
	return column->type == TABLE_COLUMN_TYPE_INT32 && !*column->native;
}

static bool is_date(const struct table_column *column)
{
	return strcmp(column->native, "date") == 0;
}

static bool is_numeric(const struct table_column *column)
{
	return column->type == TABLE_COLUMN_TYPE_DECIMAL ||
	       starts_with(column->native, "numeric");
}

enum retype retype_exact_of(const struct table_column *before,
			    const struct table_column *after)
{
	bool may_fit;

	if (before->type == after->type && strcmp(before->native, after->native) == 0)
		return RETYPE_ALWAYS;
	if (after->type == TABLE_COLUMN_TYPE_DECIMAL)
		may_fit = is_numeric(before) || is_text(before) || retype_is_integer(before);
	else if (after->type == TABLE_COLUMN_TYPE_DATE)
		may_fit = is_date(before) || is_text(before) || is_days(before);
	else if (is_text(after))
		return RETYPE_LENGTH;
	else if (before->type == TABLE_COLUMN_TYPE_DECIMAL)
		may_fit = is_numeric(after) || retype_is_integer(after);
	else
		may_fit = is_date(after) || is_days(after);
	return may_fit ? RETYPE_EXACT : RETYPE_NEVER;
}

/* A cast fails for text that is no number, so CASE looks at the text first. */
static void put_unfit_number(struct strbuf *sql, const struct table_column *after,
			     const char *name)
{
	const char *number = cell_arena_printf(sql->arena, "%s::numeric", name);
	int precision, scale;

	sql->failed |= !number;
	if (!number)
		return;
	strbuf_put(sql,
		   "CASE WHEN %s::text !~ " DECIMAL_PATTERN " THEN true "
		   "ELSE length(ltrim(translate(%s::text, '-.', ''), '0')) > %d",
		   name, number, CELL_DECIMAL_DIGITS);
	if (type_name_digits(after->native, &precision, &scale))
		strbuf_put(sql, " OR %s <> round(%s, %d) OR abs(%s) >= 1e%d", number, number,
			   scale, number, precision - scale);
	if (retype_is_integer(after)) {
		strbuf_put(sql, " OR %s <> round(%s) OR ", number, number);
		retype_put_range(sql, after, number);
	}
	strbuf_put(sql, " END");
}

void retype_exact_put_unfit(struct strbuf *sql, const struct table_column *before,
			    const struct table_column *after, const char *name)
{
	if (!is_date(before) && !is_date(after))
		put_unfit_number(sql, after, name);
	else if (is_date(before))
		strbuf_put(sql, "%s NOT BETWEEN '0001-01-01' AND '9999-12-31'", name);
	else if (is_days(before))
		strbuf_put(sql, "%s NOT BETWEEN %d AND %d", name, CELL_DATE_MIN,
			   CELL_DATE_MAX);
	else
		/* A day that its month lacks lies in the next month. */
		strbuf_put(
			sql,
			"CASE WHEN %s !~ " DATE_PATTERN " THEN true ELSE "
			"extract(day FROM (left(%s, 8) || '01')::date + (right(%s, 2)::int - 1)) "
			"<> right(%s, 2)::int END",
			name, name, name, name);
}

void retype_exact_put_value(struct strbuf *sql, const struct table_column *before,
			    const struct table_column *after, const char *name)
{
	if (is_date(after) && is_days(before))
		strbuf_put(sql, "(DATE '1970-01-01' + %s)", name);
	else if (is_date(before) && is_days(after))
		strbuf_put(sql, "(%s - DATE '1970-01-01')", name);
	else
		strbuf_put(sql, "%s::%s", name, type_declared(after, sql->arena));
}
