#include "field_exact.h"

#include "nested_type.h"

#include <cell/internal/decimal_real.h>
#include <cell/internal/table/float_member.h>
#include <cell/internal/table/nested_json.h>
#include <cell/internal/table/time_form.h>
#include <cell/internal/table/value_decimal.h>
#include <errno.h>
#include <math.h>

#define DAY_MS INT64_C(86400000)

bool field_is_exact(const struct field *field)
{
	return field->form == FORM_PLAIN &&
	       (column_is_exact(field->column) || time_form_of(field->column));
}

const char *field_exact_type(const struct field *field)
{
	const struct time_form *form = time_form_of(field->column);

	if (form && !form->per_unit)
		return "string";
	return field->column->type == TABLE_COLUMN_TYPE_DATE ? "date" : "number";
}

/* The library may drop zeros at the end, which changes only the scale. */
static bool decimal_append(bson_t *doc, const char *key, const struct value *value)
{
	const cell_decimal number = value_decimal_of(value);
	char ours[CELL_DECIMAL_TEXT_SIZE], theirs[BSON_DECIMAL128_STRING];
	bson_decimal128_t decimal;
	cell_decimal stored;

	if (!bson_decimal128_from_string(cell_decimal_format(number, ours), &decimal) &&
	    !bson_decimal128_from_string(cell_decimal_format(decimal_reduced(number), ours),
					 &decimal))
		return false;
	bson_decimal128_to_string(&decimal, theirs);
	return cell_decimal_parse(theirs, &stored) == 0 &&
	       cell_decimal_compare(stored, number) == 0 &&
	       BSON_APPEND_DECIMAL128(doc, key, &decimal);
}

static bool time_append(bson_t *doc, const char *key, const struct time_form *form,
			cell_time at)
{
	char text[TEXT_TIME_SIZE];
	int64_t number;

	if (form->per_unit)
		return time_form_number(form, at, &number) &&
		       BSON_APPEND_INT64(doc, key, number);
	return time_form_text(form, at, text) && BSON_APPEND_UTF8(doc, key, text);
}

bool field_exact_append(bson_t *doc, const char *key, const struct field *field,
			const struct value *value)
{
	if (value->kind == VALUE_DECIMAL)
		return decimal_append(doc, key, value);
	if (field->column->type == TABLE_COLUMN_TYPE_DATE)
		return BSON_APPEND_DATE_TIME(doc, key, value->integer * DAY_MS);
	return time_append(doc, key, time_form_of(field->column), value->integer);
}

/* A double is refused: MongoDB finds the double 0.1 unequal to the decimal 0.1. */
static int decimal_read(const bson_iter_t *at, struct value *ret, struct cell_arena *arena)
{
	char text[BSON_DECIMAL128_STRING] = "";
	bson_decimal128_t decimal;
	cell_decimal number;

	if (bson_iter_decimal128(at, &decimal))
		bson_decimal128_to_string(&decimal, text);
	if (BSON_ITER_HOLDS_INT(at))
		number = cell_decimal_from_units(bson_iter_as_int64(at), 0);
	else if (cell_decimal_parse(text, &number) < 0)
		return CELL_FAILED_PRECONDITION;
	return value_decimal_make(ret, number, arena) ? 0 : -ENOMEM;
}

static bool date_read(const bson_iter_t *at, int64_t *ret)
{
	if (!BSON_ITER_HOLDS_DATE_TIME(at) || bson_iter_date_time(at) % DAY_MS)
		return false;
	*ret = bson_iter_date_time(at) / DAY_MS;
	return cell_date_is_valid(*ret);
}

/* JavaScript writes whole numbers as doubles. */
static bool time_read(const bson_iter_t *at, const struct time_form *form, cell_time *ret)
{
	uint32_t len = 0;
	const char *text = bson_iter_utf8(at, &len);
	const double real = bson_iter_double(at);

	if (!form->per_unit)
		return text && time_form_from_text(form, text, len, ret);
	if (BSON_ITER_HOLDS_DOUBLE(at))
		return fabs(real) < 0x1p63 && real == (double)(int64_t)real &&
		       time_form_from_number(form, (int64_t)real, ret);
	return BSON_ITER_HOLDS_INT(at) &&
	       time_form_from_number(form, bson_iter_as_int64(at), ret);
}

int field_exact_read(const bson_iter_t *at, const struct field *field, struct value *ret,
		     struct cell_arena *arena)
{
	const struct time_form *form = time_form_of(field->column);

	if (field->column->type == TABLE_COLUMN_TYPE_DECIMAL)
		return decimal_read(at, ret, arena);
	*ret = (struct value){ .kind = VALUE_INT };
	if (form ? time_read(at, form, &ret->integer) : date_read(at, &ret->integer))
		return 0;
	return CELL_FAILED_PRECONDITION;
}

bool field_decimal_is_real(const char *text, double real)
{
	cell_decimal stored, shown;

	/* NaN and the infinities are doubles, too. */
	if (cell_decimal_parse(text, &stored) < 0)
		return true;
	return decimal_from_real(real, &shown) == 0 &&
	       cell_decimal_compare(stored, shown) == 0;
}

bool field_integer_loses_digits(const bson_iter_t *at, bool is_float)
{
	const int64_t whole = bson_iter_as_int64(at);
	const double real = is_float ? (double)(float)whole : (double)whole;

	return BSON_ITER_HOLDS_INT(at) && (real >= 0x1p63 || (int64_t)real != whole);
}

bool field_nested_loses_digits(const bson_iter_t *at, const struct cell_nested *member)
{
	char text[BSON_DECIMAL128_STRING];
	bson_decimal128_t decimal;
	bson_iter_t inner;

	if (bson_iter_decimal128(at, &decimal)) {
		bson_decimal128_to_string(&decimal, text);
		return (member->kind == CELL_COLUMN_DOUBLE ||
			member->kind == CELL_COLUMN_FLOAT) &&
		       !field_decimal_is_real(text, strtod(text, NULL));
	}
	if (BSON_ITER_HOLDS_INT(at))
		return (member->kind == CELL_COLUMN_DOUBLE ||
			member->kind == CELL_COLUMN_FLOAT) &&
		       field_integer_loses_digits(at, member->kind == CELL_COLUMN_FLOAT);
	if (!bson_iter_recurse(at, &inner))
		return false;
	while (bson_iter_next(&inner)) {
		const struct cell_nested *below = nested_member_below(at, &inner, member);

		if (below && field_nested_loses_digits(&inner, below))
			return true;
	}
	return false;
}

/* The double or decimal at AT; or else 0, which each float holds. */
static double real_of(const bson_iter_t *at)
{
	char text[BSON_DECIMAL128_STRING];
	bson_decimal128_t decimal;

	if (BSON_ITER_HOLDS_DOUBLE(at))
		return bson_iter_double(at);
	if (!bson_iter_decimal128(at, &decimal))
		return 0;
	bson_decimal128_to_string(&decimal, text);
	return strtod(text, NULL);
}

static bool nested_float_rounds(const bson_iter_t *at, const struct cell_nested *member)
{
	bson_iter_t inner;

	if (!bson_iter_recurse(at, &inner))
		return member->kind == CELL_COLUMN_FLOAT && !float_holds(real_of(at)) &&
		       !float_shows(real_of(at));
	while (bson_iter_next(&inner)) {
		const struct cell_nested *below = nested_member_below(at, &inner, member);

		if (below && nested_float_rounds(&inner, below))
			return true;
	}
	return false;
}

bool field_float_rounds(const bson_iter_t *at, const struct field *field)
{
	bson_iter_t item;

	if (field->form == FORM_NESTED)
		return nested_float_rounds(at, field->shape);
	if (field->column->type != TABLE_COLUMN_TYPE_FLOAT)
		return false;
	if (!bson_iter_recurse(at, &item))
		return !float_holds(real_of(at));
	while (bson_iter_next(&item))
		if (!float_holds(real_of(&item)))
			return true;
	return false;
}
