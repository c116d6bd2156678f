/* Values as they are typed and shown. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/codec.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/row.h>
#include <cell/internal/uuid.h>
#include <errno.h>
#include <sodium.h>
#include <string.h>

/* ---- reading ---- */

int db_text_parse(const struct db_table *table, const struct table_column *column,
		  const char *text, struct value *ret)
{
	size_t len = strlen(text);

	if (!cell_text_is_valid((const uint8_t *)text, len))
		return command_fail(table->command, CELL_INVALID_ARGUMENT,
				    "column '%s': this text is not UTF-8", column->name);
	*ret = (struct value){ .kind = VALUE_TEXT,
			       .bytes = (const uint8_t *)text,
			       .len = len };
	return 0;
}

bool db_uuid_parse(const struct db_table *table, const struct table_column *column,
		   const char *text, struct value *ret)
{
	static const char form[] = "00000000-0000-0000-0000-000000000000";
	uint8_t *bytes;
	size_t len;

	if (column->type != TABLE_COLUMN_TYPE_BYTES || strlen(text) != strlen(form) ||
	    (column->length != UUID_BYTES && strcmp(table_native_type(column), "uuid") != 0))
		return false;
	for (size_t i = 0; form[i]; i++)
		if ((form[i] == '-') != (text[i] == '-'))
			return false;
	bytes = db_take(table->call, UUID_BYTES, 1);
	if (sodium_hex2bin(bytes, UUID_BYTES, text, strlen(text), "-", &len, NULL) < 0)
		return false;
	*ret = (struct value){ .kind = VALUE_BYTES, .bytes = bytes, .len = len };
	return true;
}

static int parse_list(const struct db_table *table, const struct table_column *column,
		      const char *text, struct value *ret)
{
	json_error_t error;
	json_t *json = json_loads(text, JSON_REJECT_DUPLICATES, &error);
	int r;

	if (!json_is_array(json)) {
		json_decref(json);
		return command_fail(table->command, CELL_INVALID_ARGUMENT,
				    "column '%s' is a list, as in JSON: [1, 2]",
				    column->name);
	}
	r = db_value_from_json(table, column, json, ret);
	json_decref(json);
	return r;
}

int db_value_parse(const struct db_table *table, const struct table_column *column,
		   const char *text, struct value *ret)
{
	/* Of messages nothing is known here but that they are bytes. */
	struct table_column plain = *column;
	struct cell_error err = { .code = 0 };
	int r;

	if (strcmp(text, "NULL") != 0 && column->repeated)
		return parse_list(table, column, text, ret);
	if (strcmp(text, "NULL") != 0 && column->type == TABLE_COLUMN_TYPE_TEXT &&
	    text[0] != '"')
		return db_text_parse(table, column, text, ret);
	plain.nullable |= column->repeated && table->has_owner;
	if (db_uuid_parse(table, column, text, ret))
		return 0;
	if (value_kind_of(column->type) == VALUE_REAL &&
	    db_real_from_name(text, &ret->real)) {
		ret->kind = VALUE_REAL;
		return 0;
	}
	if (column->type == TABLE_COLUMN_TYPE_MESSAGE)
		plain.type = TABLE_COLUMN_TYPE_BYTES;
	r = value_parse(ret, text, &plain, cell_arena(table->call), &err);
	if (r < 0)
		return command_fail(table->command, r, "column '%s': %s", column->name,
				    err.text);
	return 0;
}

/* The end of the value at TEXT: a comma outside of quotes and brackets, or the end. */
static const char *value_end(const char *text)
{
	bool is_quoted = false;
	int depth = 0;

	for (; *text; text++) {
		if (is_quoted && *text == '\\' && text[1])
			text++;
		else if (*text == '"')
			is_quoted = !is_quoted;
		else if (!is_quoted && *text == '[')
			depth++;
		else if (!is_quoted && *text == ']')
			depth--;
		else if (!is_quoted && depth <= 0 && *text == ',')
			break;
	}
	return text;
}

int db_key_parse(const struct db_table *table, unsigned key, const char *text,
		 struct value *values, size_t *ret_n)
{
	const struct schema_key *k = &table->schema->keys[key];
	size_t n = 0;

	for (const char *end; n < k->n; text = end + 1) {
		uint16_t column = k->columns[n++];
		const char *one;
		int r;

		end = k->n == 1 ? text + strlen(text) : value_end(text);
		one = cell_arena_strndup(cell_arena(table->call), text, (size_t)(end - text));
		if (!one)
			return command_fail(table->command, -ENOMEM, "no memory for a key");
		r = db_value_parse(table, table->schema->columns[column].told, one,
				   &values[column]);
		if (r < 0)
			return r;
		if (!*end) {
			*ret_n = n;
			return 0;
		}
	}
	return command_fail(table->command, CELL_INVALID_ARGUMENT,
			    "the key has %zu column%s; '%.60s' is one value too many", k->n,
			    k->n == 1 ? "" : "s", text);
}

/* ---- showing ---- */

const char *db_value_text(const struct db_table *table, const struct table_column *column,
			  const struct value *value)
{
	const char *text;

	if (value->kind != VALUE_TEXT)
		return value_print(value, column, cell_arena(table->call));
	text = cell_arena_strndup(cell_arena(table->call), (const char *)value->bytes,
				  value->len);
	if (!text)
		return "…";
	/* Text has quotes where it needs them when it is typed. */
	return text[0] == '"' || strcmp(text, "NULL") == 0
		       ? value_print(value, column, cell_arena(table->call))
		       : text;
}

/* ---- bytes ---- */

int db_row_encode(const struct db_table *table, const struct value *values,
		  const uint8_t **ret_bytes, size_t *ret_len)
{
	uint8_t *bytes =
		cell_arena_alloc(cell_arena(table->call), row_bound(table->schema, values));

	if (!bytes)
		return command_fail(table->command, -ENOMEM, "no memory for a row");
	*ret_len = (size_t)(row_encode(table->schema, values, bytes) - bytes);
	*ret_bytes = bytes;
	return 0;
}

int db_row_decode(const struct db_table *table, const uint8_t *bytes, size_t len,
		  struct value *values)
{
	int r;

	if (table->stored)
		return db_personal_decode(table, bytes, len, values);
	r = row_decode(table->schema, bytes, len, values, cell_arena(table->call),
		       &table->command->error);
	if (r == 0)
		db_row_flags_read(table, (struct cell_bytes){ .at = bytes, .len = len },
				  values);

	/* It is the database's word, not something that was typed. */
	return r == CELL_INVALID_ARGUMENT ? table->command->error.code = CELL_INTERNAL : r;
}

int db_key_encode(const struct db_table *table, const struct value *values,
		  const uint8_t **ret_bytes, size_t *ret_len)
{
	return db_index_encode(table, 0, values, ret_bytes, ret_len);
}
