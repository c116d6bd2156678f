/* Values and rows as JSON, both ways. */
#include "import.h"

#include <cell/cell.h>
#include <cell/codec.h>
#include <cell/internal/decimal_text.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/table/nested.h>
#include <cell/internal/table/value_json.h>
#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

/* ---- writing ---- */

json_t *db_row_json(const struct db_table *table, const struct value *values)
{
	json_t *row = json_object();

	db_lost_nulls_warn(table, values);
	for (size_t i = 0; i < table->schema->n_columns; i++) {
		const struct schema_column *column = &table->schema->columns[i];
		struct value value = values[i];

		if (column->nested && value.kind == VALUE_TEXT)
			db_normal_form_take(table, column, &value);
		(void)json_object_set_new(row, column->told->name,
					  value.kind == VALUE_NULL && !column->told->nullable
						  ? json_null()
						  : value_to_json(column->told, &value));
	}
	return row;
}

/* ---- reading ---- */

static int refuse(const struct db_table *table, const struct table_column *column,
		  const char *what)
{
	return command_fail(table->command, CELL_INVALID_ARGUMENT, "column '%s': %s",
			    column->name, what);
}

static const char *wanted(const struct table_column *column)
{
	switch (value_kind_of(column->type)) {
	case VALUE_BOOL: return "expected true or false";
	case VALUE_INT:
		if (column->type == TABLE_COLUMN_TYPE_TIME)
			return "expected " TIME_EXAMPLE;
		if (column->type == TABLE_COLUMN_TYPE_DATE)
			return "expected " DATE_EXAMPLE;
		return column->type == TABLE_COLUMN_TYPE_ENUM
			       ? "expected the name of an enum value"
			       : "expected a whole number";
	case VALUE_UINT: return "expected a whole number";
	case VALUE_REAL: return "expected a number";
	case VALUE_DECIMAL: return "expected a decimal in quotes, such as \"12.50\"";
	case VALUE_TEXT: return "expected a string";
	default: return "expected a base64 string";
	}
}

static int bytes_from_json(const struct db_table *table, const struct table_column *column,
			   const json_t *json, struct value *ret)
{
	size_t text_len = json_string_length(json), len;
	uint8_t *bytes = cell_arena_alloc(cell_arena(table->call), text_len + 1);
	const char *end;

	if (!bytes)
		return command_fail(table->command, -ENOMEM, "no memory for %zu bytes",
				    text_len);
	if (db_uuid_parse(table, column, json_string_value(json), ret))
		return 0;
	if (sodium_base642bin(bytes, text_len + 1, json_string_value(json), text_len, NULL,
			      &len, &end, sodium_base64_VARIANT_ORIGINAL) < 0 ||
	    end != json_string_value(json) + text_len)
		return refuse(table, column, wanted(column));
	*ret = (struct value){ .kind = VALUE_BYTES, .bytes = bytes, .len = len };
	return 0;
}

static int text_from_json(const struct db_table *table, const json_t *json, struct value *ret)
{
	size_t len = json_string_length(json);
	const char *text =
		cell_arena_strndup(cell_arena(table->call), json_string_value(json), len);

	if (!text)
		return command_fail(table->command, -ENOMEM, "no memory for %zu bytes", len);
	*ret = (struct value){ .kind = VALUE_TEXT,
			       .bytes = (const uint8_t *)text,
			       .len = len };
	return 0;
}

/* The database checks the members. */
static int nested_from_json(const struct db_table *table, const json_t *json,
			    struct value *ret)
{
	const size_t flags = JSON_COMPACT | JSON_ENCODE_ANY,
		     len = json_dumpb(json, NULL, 0, flags);
	char *text = cell_arena_alloc(cell_arena(table->call), len);

	if (!len || !text || json_dumpb(json, text, len, flags) != len)
		return command_fail(table->command, -ENOMEM, "no memory for %zu bytes", len);
	*ret = (struct value){ .kind = VALUE_TEXT,
			       .bytes = (const uint8_t *)text,
			       .len = len };
	return 0;
}

bool db_real_from_name(const char *text, double *ret)
{
	static const struct {
		const char *name;
		double value;
	} names[] = { { "NaN", NAN }, { "Infinity", INFINITY }, { "-Infinity", -INFINITY } };

	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		if (strcmp(names[i].name, text) == 0) {
			*ret = names[i].value;
			return true;
		}
	return false;
}

/* A number or a word as the literal that it is. */
static const char *literal_of(const struct db_table *table, const json_t *json)
{
	struct cell_arena *arena = cell_arena(table->call);

	switch (json_typeof(json)) {
	case JSON_TRUE: return "true";
	case JSON_FALSE: return "false";
	case JSON_INTEGER:
		return cell_arena_printf(arena, "%" JSON_INTEGER_FORMAT,
					 json_integer_value(json));
	case JSON_REAL: return cell_arena_printf(arena, "%.17g", json_real_value(json));
	case JSON_STRING: return cell_arena_strdup(arena, json_string_value(json));
	default: return NULL;
	}
}

/* Whether COLUMN takes a value that JSON calls so. */
static bool type_fits(const struct table_column *column, const json_t *json)
{
	switch (value_kind_of(column->type)) {
	case VALUE_BOOL: return json_is_boolean(json);
	/* The parser has made a double of a fraction without quotes. */
	case VALUE_DECIMAL: return json_is_string(json) || json_is_integer(json);
	case VALUE_TEXT:
	case VALUE_BYTES: return json_is_string(json);
	default: return json_is_number(json) || json_is_string(json);
	}
}

static int one_from_json(const struct db_table *table, const struct table_column *column,
			 const json_t *json, struct value *ret)
{
	struct cell_error err = { .code = 0 };
	const char *text;
	int r;

	if (column_is_nested(column) && !json_is_string(json))
		return nested_from_json(table, json, ret);
	if (!type_fits(column, json))
		return refuse(table, column, wanted(column));
	switch (value_kind_of(column->type)) {
	case VALUE_TEXT: return text_from_json(table, json, ret);
	case VALUE_BYTES: return bytes_from_json(table, column, json, ret);
	case VALUE_REAL:
		if (json_is_string(json) &&
		    db_real_from_name(json_string_value(json), &ret->real)) {
			ret->kind = VALUE_REAL;
			return 0;
		}
		break;
	default: break;
	}
	text = literal_of(table, json);
	if (!text)
		return command_fail(table->command, -ENOMEM, "no memory for a value");
	r = value_parse(ret, text, column, cell_arena(table->call), &err);
	if (r < 0)
		return refuse(table, column, err.text);
	return 0;
}

/* ---- lists: their items in wire format ---- */

uint8_t *db_item_encode(enum table_column_type type, const struct value *item, uint8_t *out)
{
	switch (item->kind) {
	case VALUE_BOOL: return cell_encode_varint(out, item->boolean);
	case VALUE_INT: return cell_encode_varint(out, (uint64_t)item->integer);
	case VALUE_UINT: return cell_encode_varint(out, item->natural);
	case VALUE_REAL:
		return type == TABLE_COLUMN_TYPE_FLOAT
			       ? cell_encode_fixed32(out, cell_float_bits((float)item->real))
			       : cell_encode_fixed64(out, cell_double_bits(item->real));
	default: return cell_encode_bytes(out, item->bytes, item->len);
	}
}

static size_t item_bound(const struct value *item)
{
	return item->kind == VALUE_TEXT || item->kind == VALUE_BYTES ? item->len + 10 : 10;
}

static int list_from_json(const struct db_table *table, const struct table_column *column,
			  const json_t *json, struct value *ret)
{
	struct cell_arena *arena = cell_arena(table->call);
	size_t n = json_array_size(json), bound = 0;
	struct value *items = cell_arena_calloc(arena, n + 1, sizeof *items);
	struct table_column one = *column;
	uint8_t *bytes, *end;

	one.repeated = false;
	one.nullable = false;
	for (size_t i = 0; items && i < n; i++) {
		int r = one_from_json(table, &one, json_array_get(json, i), &items[i]);

		if (r < 0)
			return r;
		bound += item_bound(&items[i]);
	}
	bytes = end = items ? cell_arena_alloc(arena, bound + 1) : NULL;
	if (!bytes)
		return command_fail(table->command, -ENOMEM, "no memory for a list of %zu",
				    n);
	for (size_t i = 0; i < n; i++)
		end = db_item_encode(column->type, &items[i], end);
	/* Only an owner's table tells an empty list from NULL. */
	if (!n && !table->has_owner)
		*ret = (struct value){ .kind = VALUE_NULL };
	else
		*ret = (struct value){ .kind = VALUE_LIST,
				       .bytes = bytes,
				       .len = (size_t)(end - bytes) };
	return 0;
}

int db_value_from_json(const struct db_table *table, const struct table_column *column,
		       const json_t *json, struct value *ret)
{
	if (json_is_null(json)) {
		*ret = (struct value){ .kind = VALUE_NULL };
		return 0;
	}
	if (!column->repeated)
		return one_from_json(table, column, json, ret);
	if (!json_is_array(json))
		return refuse(table, column, "expected a list");
	return list_from_json(table, column, json, ret);
}

int db_row_from_json(const struct db_table *table, const json_t *json, struct value *values)
{
	const char *name;
	json_t *member;

	if (!json_is_object(json))
		return command_fail(table->command, CELL_INVALID_ARGUMENT,
				    "a row is an object: {\"column\": value, …}");
	json_object_foreach((json_t *)json, name, member) {
		int column = schema_column_by_name(table->schema, name), r;

		if (column < 0)
			return db_extra_column(table, name);
		r = db_value_from_json(table, table->schema->columns[column].told, member,
				       &values[column]);
		if (r < 0)
			return r;
	}
	return 0;
}
