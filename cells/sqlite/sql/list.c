#include "list.h"

#include <cell/codec.h>
#include <cell/internal/table/json_text.h>
#include <cell/internal/table/sql_value.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <math.h>
#include <sodium.h>

#define BASE64 sodium_base64_VARIANT_ORIGINAL

static void base64_put(struct strbuf *json, const struct value *item)
{
	size_t size = sodium_base64_encoded_len(item->len, BASE64);
	char *text = cell_arena_alloc(json->arena, size);

	json->failed |= !text;
	if (text)
		strbuf_put(json, "\"%s\"",
			   sodium_bin2base64(text, size, item->bytes, item->len, BASE64));
}

static void item_put(struct strbuf *json, const struct value *item)
{
	if (item->kind == VALUE_BOOL)
		strbuf_put(json, "%s", item->boolean ? "true" : "false");
	else if (item->kind == VALUE_TEXT)
		json_text_put(json, (const char *)item->bytes, item->len);
	else if (item->kind == VALUE_BYTES)
		base64_put(json, item);
	else if (item->kind == VALUE_REAL && isfinite(item->real))
		strbuf_put(json, "%.17g", item->real);
	else if (item->kind == VALUE_REAL)
		strbuf_put(json, "\"%g\"", item->real);
	else if (item->kind == VALUE_UINT && item->natural > INT64_MAX)
		strbuf_put(json, "\"%" PRIu64 "\"", item->natural);
	else
		strbuf_put(json, "%" PRId64, item->integer);
}

const char *list_to_json(struct value list, enum table_column_type type,
			 struct cell_arena *arena)
{
	struct strbuf json = strbuf_new(arena);
	struct value item;

	strbuf_put(&json, "[");
	while (value_next(&list, type, &item)) {
		item_put(&json, &item);
		if (list.len)
			strbuf_put(&json, ",");
	}
	strbuf_put(&json, "]");
	return strbuf_text(&json);
}

static int string_read(struct value *ret, const struct table_column *column, const char *text,
		       struct cell_arena *arena)
{
	static const char *const not_finite[] = { "inf", "-inf", "nan", "-nan" };
	const size_t len = strlen(text);
	uint8_t *bytes;

	*ret = (struct value){ .kind = value_kind_of(column->type),
			       .bytes = (const uint8_t *)text,
			       .len = len };
	switch (ret->kind) {
	case VALUE_TEXT: return 0;
	case VALUE_BYTES:
		ret->bytes = bytes = cell_arena_alloc(arena, len + 1);
		if (!bytes)
			return -ENOMEM;
		if (sodium_base642bin(bytes, len, text, len, NULL, &ret->len, NULL, BASE64) ==
		    0)
			return 0;
		break;
	case VALUE_REAL:
		ret->real = strtod(text, NULL);
		if (strings_have(not_finite, sizeof not_finite / sizeof *not_finite, text))
			return 0;
		break;
	case VALUE_UINT:
		if (value_parse(ret, text, column, arena, NULL) == 0 &&
		    ret->kind == VALUE_UINT)
			return 0;
		break;
	default: break;
	}
	return CELL_FAILED_PRECONDITION;
}

static int item_read(struct value *ret, enum table_column_type type, const json_t *json,
		     struct cell_arena *arena)
{
	const struct table_column column = { .name = "", .type = type, .native = "" };
	struct query_value number = { .kind = QUERY_VALUE_KIND_INTEGER };

	if (json_is_string(json))
		return string_read(ret, &column, json_string_value(json), arena);
	if (json_is_integer(json))
		number.integer = json_integer_value(json);
	else if (json_is_boolean(json) && type == TABLE_COLUMN_TYPE_BOOL)
		number.integer = json_is_true(json);
	else if (json_is_real(json))
		number = (struct query_value){ .kind = QUERY_VALUE_KIND_REAL,
					       .real = json_real_value(json) };
	else
		return CELL_FAILED_PRECONDITION;
	return sql_value_take(ret, &number, &column, NULL);
}

/* In the form that value_next() reads. */
static void item_pack(struct strbuf *list, enum table_column_type type,
		      const struct value *item)
{
	const bool has_bytes = item->kind == VALUE_TEXT || item->kind == VALUE_BYTES;
	uint8_t head[16], *end;

	if (has_bytes)
		end = cell_encode_varint(head, item->len);
	else if (type == TABLE_COLUMN_TYPE_BOOL)
		end = cell_encode_bool(head, item->boolean);
	else if (type == TABLE_COLUMN_TYPE_FLOAT)
		end = cell_encode_float(head, (float)item->real);
	else if (type == TABLE_COLUMN_TYPE_DOUBLE)
		end = cell_encode_double(head, item->real);
	else
		end = cell_encode_varint(head, item->natural);
	strbuf_add(list, (const char *)head, (size_t)(end - head));
	if (has_bytes)
		strbuf_add(list, (const char *)item->bytes, item->len);
}

int list_from_json(struct value *ret, enum table_column_type type, const char *json,
		   size_t len, struct cell_arena *arena)
{
	const size_t flags = value_kind_of(type) == VALUE_REAL ? JSON_DECODE_INT_AS_REAL : 0;
	json_auto_t *array = json_loadb(json, len, flags, NULL);
	struct strbuf list = strbuf_new(arena);

	if (!json_is_array(array))
		return CELL_FAILED_PRECONDITION;
	for (size_t i = 0; i < json_array_size(array); i++) {
		struct value item;
		int r = item_read(&item, type, json_array_get(array, i), arena);

		if (r)
			return r;
		item_pack(&list, type, &item);
	}
	if (list.failed)
		return -ENOMEM;
	*ret = (struct value){ .kind = VALUE_LIST,
			       .bytes = (const uint8_t *)(list.text ?: ""),
			       .len = list.len };
	return 0;
}
