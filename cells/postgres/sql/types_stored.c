/* Refuses the values that a column would store changed. */
#include "type_name.h"
#include "types.h"

#include <cell/internal/table/time_unit.h>
#include <cell/internal/table/value_decimal.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>

static int decimal_check(const struct type *type, const struct table_column *column,
			 const struct value *value, struct cell_error *err)
{
	cell_decimal number;
	int precision, scale;

	if (!type_name_digits(type_base(type), &precision, &scale))
		return 0;
	number = decimal_reduced(value_decimal_of(value));
	if (!decimal_digit_count(&number) ||
	    (number.scale <= scale &&
	     decimal_digit_count(&number) - number.scale <= precision - scale))
		return 0;
	return cell_fail(err, CELL_OUT_OF_RANGE, "%.60s: the number does not fit %.60s%s",
			 column->name, type_base(type),
			 number.scale > scale ? "; round it first" : "");
}

/* The server cuts off spaces in silence. It refuses other text that is too long. */
static bool loses_spaces(const struct type *type, const struct value *value)
{
	const uint8_t *text = value->bytes;
	size_t n_characters = 0;
	int length;

	if (!value->len || text[value->len - 1] != ' ' ||
	    sscanf(type_base(type), "character varying(%d)", &length) != 1)
		return false;
	for (size_t i = 0; i < value->len; i++)
		n_characters += (text[i] & 0xc0) != 0x80;
	return n_characters > (size_t)length;
}

/* Whether the server keeps the meaning of the point or comma at MARK. */
static bool money_mark_is_kept(const struct money_format *format, const uint8_t *mark,
			       const uint8_t *end)
{
	size_t n = 0, n_significant = 0;

	while (mark + 1 + n < end && isdigit(mark[1 + n]))
		if (mark[++n] != '0')
			n_significant = n;
	if (*mark != format->separator)
		return n_significant <= format->digits;
	/* The server skips a separator anywhere, so it would read 1,5 as 15. */
	if (n != format->group)
		return n == 0;
	/* A program that writes 1.239 means a fraction. The server writes 1.239,00. */
	return *mark == ',' || !format->digits ||
	       (mark + 1 + n < end && (mark[1 + n] == '.' || mark[1 + n] == ','));
}

static int money_check(const struct type *type, const struct table_column *column,
		       const struct value *value, struct cell_error *err)
{
	const bool is_array = value->len && *value->bytes == '{';
	bool is_quoted = false;

	for (size_t i = 0; i < value->len; i++) {
		const uint8_t *at = value->bytes + i, before = i ? at[-1] : ' ';

		is_quoted ^= *at == '"';
		if (*at != '.' && *at != ',')
			continue;
		if (*at == ',' && is_array && !is_quoted && before != '\\')
			continue;
		/* It ends the name of a currency: Bs.12,50. */
		if (*at == '.' && (isalpha(before) || before == '/'))
			continue;
		if (!money_mark_is_kept(&type->money, at, value->bytes + value->len))
			return cell_fail(
				err, CELL_OUT_OF_RANGE,
				"%.60s: the server would round or misread this money; "
				"give it %u digits behind the decimal mark of lc_monetary",
				column->name, type->money.digits);
	}
	return 0;
}

static int text_check(const struct type *type, const struct table_column *column,
		      const struct value *value, struct cell_error *err)
{
	if (strcmp(type_base(type), "money") == 0 || strcmp(type_base(type), "money[]") == 0)
		return money_check(type, column, value, err);
	if ((type->codec == TYPE_AS_TEXT || type->codec == TYPE_NUMERIC) &&
	    type_name_rounds(type_base(type), value->bytes, value->len))
		return cell_fail(err, CELL_OUT_OF_RANGE,
				 "%.60s: a fraction does not fit %.60s; round it first",
				 column->name, type_base(type));
	if (loses_spaces(type, value))
		return cell_fail(err, CELL_OUT_OF_RANGE, "%.60s: the text does not fit %.60s",
				 column->name, type_base(type));
	return 0;
}

int32_t type_time_unit(const struct type *type)
{
	int32_t unit_us = 1;

	for (int digits = type_name_precision(type_base(type)); digits < 6; digits++)
		unit_us *= 10;
	return unit_us;
}

static int time_check(const struct type *type, const struct table_column *column,
		      int64_t time_us, struct cell_error *err)
{
	if (type->round_us || time_unit_floor(type_time_unit(type), time_us) == time_us)
		return 0;
	return cell_fail(
		err, CELL_OUT_OF_RANGE,
		"%.60s: the time names a row, and is finer than %.60s; round it first",
		column->name, type_base(type));
}

static int scalar_check(const struct type *type, const struct table_column *column,
			const struct value *value, struct cell_error *err)
{
	if (value->kind == VALUE_DECIMAL)
		return decimal_check(type, column, value, err);
	if (value->kind == VALUE_TEXT)
		return text_check(type, column, value, err);
	if (value->kind == VALUE_INT && type->codec == TYPE_TIMESTAMP)
		return time_check(type, column, value->integer, err);
	return 0;
}

int type_check_stored(const struct type *type, const struct table_column *column,
		      const struct value *value, struct cell_error *err)
{
	struct value list = *value, item;
	int r = 0;

	if (value->kind != VALUE_LIST)
		return scalar_check(type, column, value, err);
	while (!r && value_next(&list, column->type, &item))
		r = scalar_check(type, column, &item, err);
	return r;
}
