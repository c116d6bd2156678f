#include <cell/internal/table/value_json.h>

#include <cell/date.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/table/float_member.h>
#include <cell/internal/table/schema.h>
#include <inttypes.h>
#include <math.h>
#include <sodium.h>
#include <stdlib.h>

/* Integers up to here a double holds exactly, and so does every reader of JSON. */
#define EXACT_MAX (INT64_C(1) << 53)

static json_t *integer_json(int64_t integer)
{
	char text[24];

	if (integer <= EXACT_MAX && integer >= -EXACT_MAX)
		return json_integer(integer);
	(void)snprintf(text, sizeof text, "%" PRId64, integer);
	return json_string(text);
}

static json_t *natural_json(uint64_t natural)
{
	char text[24];

	if (natural <= (uint64_t)EXACT_MAX)
		return json_integer((json_int_t)natural);
	(void)snprintf(text, sizeof text, "%" PRIu64, natural);
	return json_string(text);
}

static json_t *real_json(double real, bool is_float)
{
	if (isnan(real))
		return json_string("NaN");
	if (isinf(real))
		return json_string(real < 0 ? "-Infinity" : "Infinity");
	return json_real(is_float ? float_as_printed(real) : real);
}

static json_t *enum_json(const struct table_column *column, int64_t number)
{
	for (size_t i = 0; i < column->n_values; i++)
		if (column->values[i].number == number)
			return json_string(column->values[i].name);
	return json_integer(number);
}

static json_t *bytes_json(const struct value *value)
{
	size_t size = sodium_base64_ENCODED_LEN(value->len, sodium_base64_VARIANT_ORIGINAL);
	char *text = malloc(size);
	json_t *json;

	if (!text)
		return NULL;
	json = json_string(sodium_bin2base64(text, size, value->bytes, value->len,
					     sodium_base64_VARIANT_ORIGINAL));
	free(text);
	return json;
}

static json_t *text_json(const struct table_column *column, const struct value *value)
{
	const char *text = (const char *)value->bytes;
	json_t *nested =
		column_is_nested(column) ? json_loadb(text, value->len, 0, NULL) : NULL;

	return nested ?: json_stringn(text, value->len);
}

static json_t *list_json(const struct table_column *column, struct value list)
{
	struct table_column one = *column;
	json_t *items = json_array();
	struct value item;

	one.repeated = false;
	while (value_next(&list, column->type, &item))
		(void)json_array_append_new(items, value_to_json(&one, &item));
	return items;
}

json_t *value_to_json(const struct table_column *column, const struct value *value)
{
	switch (value->kind) {
	case VALUE_NULL: return column->repeated ? json_array() : json_null();
	case VALUE_BOOL: return json_boolean(value->boolean);
	case VALUE_INT:
		if (column->type == TABLE_COLUMN_TYPE_TIME)
			return json_string(
				time_print((char[TEXT_TIME_SIZE]){ 0 }, value->integer));
		if (column->type == TABLE_COLUMN_TYPE_DATE)
			return json_string(
				cell_date_format((cell_date)value->integer,
						 (char[CELL_DATE_TEXT_SIZE]){ 0 }));
		return column->type == TABLE_COLUMN_TYPE_ENUM
			       ? enum_json(column, value->integer)
			       : integer_json(value->integer);
	case VALUE_UINT: return natural_json(value->natural);
	case VALUE_REAL:
		return real_json(value->real, column->type == TABLE_COLUMN_TYPE_FLOAT);
	case VALUE_DECIMAL: return json_stringn((const char *)value->bytes, value->len);
	case VALUE_TEXT: return text_json(column, value);
	case VALUE_BYTES: return bytes_json(value);
	case VALUE_LIST: return list_json(column, *value);
	}
	return json_null();
}
