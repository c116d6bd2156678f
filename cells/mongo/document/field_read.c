/* Fields as values. Other programs write them, too, so no type is taken for granted. */
#include "field.h"

#include "field_exact.h"
#include "nested.h"
#include "nested_type.h"

#include <cell/codec.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <float.h>
#include <math.h>
#include <sodium.h>

enum { UNFIT = 1 };

static const char *type_print(bson_type_t type)
{
	switch ((int)type) {
	case BSON_TYPE_DOUBLE: return "a double";
	case BSON_TYPE_UTF8: return "a string";
	case BSON_TYPE_DOCUMENT: return "an object";
	case BSON_TYPE_ARRAY: return "an array";
	case BSON_TYPE_BINARY: return "binary data";
	case BSON_TYPE_OID: return "an ObjectId";
	case BSON_TYPE_BOOL: return "a boolean";
	case BSON_TYPE_DATE_TIME: return "a date";
	case BSON_TYPE_NULL: return "a null";
	case BSON_TYPE_INT32:
	case BSON_TYPE_INT64: return "an integer";
	case BSON_TYPE_DECIMAL128: return "a decimal";
	default: return "a special value";
	}
}

static int unfit(const bson_iter_t *at, const struct field *field, struct cell_arena *arena,
		 struct cell_error *err)
{
	struct table_column plain = *field->column;
	const char *wanted = field_type(field);

	if (!field_is_exact(field))
		plain.native = "";
	if (field->form == FORM_PLAIN)
		wanted = schema_type_print(&plain, arena);
	if (field->form == FORM_HEX)
		wanted = "indexed bytes, which are hexadecimal text";
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "field '%s' has %s that does not fit %s%s", field->name,
			 type_print(bson_iter_type(at)), wanted,
			 BSON_ITER_HOLDS_DECIMAL128(at) &&
					 value_kind_of(plain.type) == VALUE_REAL
				 ? "; make its member a cell_decimal"
				 : "");
}

/* ---- numbers ---- */

struct whole {
	bool is_negative;
	uint64_t size;
};

static bool decimal_print(const bson_iter_t *at, char text[static BSON_DECIMAL128_STRING])
{
	bson_decimal128_t decimal;

	if (!bson_iter_decimal128(at, &decimal))
		return false;
	bson_decimal128_to_string(&decimal, text);
	return true;
}

/* Any type of number will do if it has no fraction: JavaScript writes doubles. */
static bool whole_read(const bson_iter_t *at, struct whole *ret)
{
	char text[BSON_DECIMAL128_STRING], *end;

	if (BSON_ITER_HOLDS_INT(at)) {
		int64_t n = bson_iter_as_int64(at);

		*ret = (struct whole){ .is_negative = n < 0,
				       .size = n < 0 ? -(uint64_t)n : (uint64_t)n };
		return true;
	}
	if (BSON_ITER_HOLDS_DOUBLE(at)) {
		double real = bson_iter_double(at);

		if (!(fabs(real) < 0x1p64))
			return false;
		*ret = (struct whole){ .is_negative = real < 0,
				       .size = (uint64_t)fabs(real) };
		return (double)ret->size == fabs(real);
	}
	if (!decimal_print(at, text))
		return false;
	errno = 0;
	ret->size = strtoull(text + (*text == '-'), &end, 10);
	ret->is_negative = *text == '-' && ret->size;
	if (*end == '.')
		end += 1 + strspn(end + 1, "0");
	return !errno && !*end;
}

static bool integer_read(const bson_iter_t *at, enum table_column_type type,
			 struct value *ret)
{
	bool is_narrow = type == TABLE_COLUMN_TYPE_INT32 || type == TABLE_COLUMN_TYPE_ENUM ||
			 type == TABLE_COLUMN_TYPE_UINT32;
	uint64_t max = is_narrow ? UINT32_MAX : UINT64_MAX;
	struct whole whole;

	if (!whole_read(at, &whole))
		return false;
	ret->natural = whole.is_negative ? -whole.size : whole.size;
	if (ret->kind == VALUE_UINT)
		return !whole.is_negative && whole.size <= max;
	return whole.size <= max / 2 + whole.is_negative;
}

static bool real_read(const bson_iter_t *at, enum table_column_type type, struct value *ret)
{
	char text[BSON_DECIMAL128_STRING];

	if (BSON_ITER_HOLDS_NUMBER(at))
		ret->real = bson_iter_as_double(at);
	else if (decimal_print(at, text))
		ret->real = strtod(text, NULL);
	else
		return false;
	if (BSON_ITER_HOLDS_DECIMAL128(at) && !field_decimal_is_real(text, ret->real))
		return false;
	if (field_integer_loses_digits(at, type == TABLE_COLUMN_TYPE_FLOAT))
		return false;
	if (type == TABLE_COLUMN_TYPE_DOUBLE)
		return true;
	if (isfinite(ret->real) && fabs(ret->real) > (double)FLT_MAX)
		return false;
	ret->real = (double)(float)ret->real;
	return true;
}

/* ---- text and bytes ---- */

static bool text_read(const bson_iter_t *at, struct value *ret)
{
	uint32_t len = 0;

	ret->bytes = (const uint8_t *)bson_iter_utf8(at, &len);
	ret->len = len;
	return ret->bytes && cell_text_is_valid(ret->bytes, len);
}

/* The subtype counts when MongoDB compares, so an index would not find another one. */
static bool binary_read(const bson_iter_t *at, const struct field *field, struct value *ret)
{
	bson_subtype_t subtype;
	uint32_t len = 0;

	bson_iter_binary(at, &subtype, &len, &ret->bytes);
	ret->kind = VALUE_BYTES;
	ret->len = len;
	if (field->form == FORM_UUID)
		return subtype == BSON_SUBTYPE_UUID;
	return BSON_ITER_HOLDS_BINARY(at) &&
	       (!field->is_indexed || subtype == BSON_SUBTYPE_BINARY);
}

static int hex_read(const bson_iter_t *at, struct value *ret, struct cell_arena *arena)
{
	uint32_t len = 0;
	const char *hex = bson_iter_utf8(at, &len);
	uint8_t *bytes = cell_arena_alloc(arena, len / 2 + 1);

	if (!bytes)
		return -ENOMEM;
	if (!hex || strspn(hex, "0123456789abcdef") != len ||
	    sodium_hex2bin(bytes, len / 2, hex, len, NULL, &ret->len, NULL) < 0)
		return UNFIT;
	ret->bytes = bytes;
	return 0;
}

static int object_id_read(const bson_iter_t *at, struct value *ret, struct cell_arena *arena)
{
	char text[25];

	if (!BSON_ITER_HOLDS_OID(at))
		return UNFIT;
	bson_oid_to_string(bson_iter_oid(at), text);
	ret->bytes = (const uint8_t *)cell_arena_strdup(arena, text);
	ret->len = strlen(text);
	return ret->bytes ? 0 : -ENOMEM;
}

/* ---- any value ---- */

static bool plain_read(const bson_iter_t *at, const struct field *field, struct value *ret)
{
	if (field->form == FORM_DATE)
		return BSON_ITER_HOLDS_DATE_TIME(at) &&
		       !__builtin_mul_overflow(bson_iter_date_time(at), 1000, &ret->integer);
	switch ((int)ret->kind) {
	case VALUE_BOOL: ret->boolean = bson_iter_bool(at); return BSON_ITER_HOLDS_BOOL(at);
	case VALUE_REAL: return real_read(at, field->column->type, ret);
	case VALUE_TEXT: return text_read(at, ret);
	case VALUE_BYTES: return binary_read(at, field, ret);
	default: return integer_read(at, field->column->type, ret);
	}
}

static bool length_fits(const struct table_column *column, const struct value *value)
{
	if (!column->length || (value->kind != VALUE_TEXT && value->kind != VALUE_BYTES))
		return true;
	return column->fixed ? value->len == column->length : value->len <= column->length;
}

static int item_read(const bson_iter_t *at, const struct field *field, struct value *ret,
		     struct cell_arena *arena, struct cell_error *err)
{
	int r = 0;

	*ret = (struct value){ .kind = value_kind_of(field->column->type) };
	if (field->form == FORM_HEX)
		r = hex_read(at, ret, arena);
	else if (field->form == FORM_OBJECT_ID)
		r = object_id_read(at, ret, arena);
	else if (!plain_read(at, field, ret))
		r = UNFIT;
	if (r < 0)
		return no_memory(err, "field '%s'", field->name);
	if (r == UNFIT || !length_fits(field->column, ret))
		return unfit(at, field, arena, err);
	return 0;
}

/* As value_next() reads it. */
static void item_add(struct strbuf *list, enum table_column_type type,
		     const struct value *item)
{
	bool has_bytes = item->kind == VALUE_TEXT || item->kind == VALUE_BYTES;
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
		end = cell_encode_uint64(head, item->natural);
	strbuf_add(list, (const char *)head, (size_t)(end - head));
	if (has_bytes)
		strbuf_add(list, (const char *)item->bytes, item->len);
}

static int list_read(const bson_iter_t *at, const struct field *field, struct value *ret,
		     struct cell_arena *arena, struct cell_error *err)
{
	struct strbuf list = strbuf_new(arena);
	bson_iter_t items;

	if (!BSON_ITER_HOLDS_ARRAY(at) || !bson_iter_recurse(at, &items))
		return unfit(at, field, arena, err);
	while (bson_iter_next(&items)) {
		struct value item;
		int r = item_read(&items, field, &item, arena, err);

		if (r)
			return r;
		item_add(&list, field->column->type, &item);
	}
	if (!strbuf_text(&list))
		return no_memory(err, "field '%s'", field->name);
	*ret = (struct value){ .kind = VALUE_LIST,
			       .bytes = (const uint8_t *)(list.text ?: ""),
			       .len = list.len };
	if (!list.len && field->column->nullable)
		ret->kind = VALUE_NULL;
	return 0;
}

static int exact_read(const bson_iter_t *at, const struct field *field, struct value *ret,
		      struct cell_arena *arena, struct cell_error *err)
{
	int r = field_exact_read(at, field, ret, arena);

	if (r == -ENOMEM)
		return no_memory(err, "field '%s'", field->name);
	return r ? unfit(at, field, arena, err) : 0;
}

static int nested_checked_read(const bson_iter_t *at, const struct field *field,
			       struct value *ret, struct cell_arena *arena,
			       struct cell_error *err)
{
	bson_type_t type;
	const struct cell_nested *member = nested_type_find_unfit(at, field->shape, &type);

	if (member)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "field '%s' has %s that does not fit %s",
				 nested_member_path(field, member, arena), type_print(type),
				 nested_type_wanted(member));
	if (field_nested_loses_digits(at, field->shape))
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"field '%s' has a decimal that does not fit a double, or such "
			"an integer; make that member a const char * with mongo::decimal, or an int64_t",
			field->name);
	return nested_field_read(at, field, ret, arena, err);
}

int field_read(const bson_iter_t *at, const struct field *field, struct value *ret,
	       struct cell_arena *arena, struct cell_error *err)
{
	*ret = (struct value){ .kind = VALUE_NULL };
	if (BSON_ITER_HOLDS_NULL(at))
		return 0;
	if (field->form == FORM_SEALED)
		return binary_read(at, field, ret) ? 0 : unfit(at, field, arena, err);
	if (field_is_exact(field))
		return exact_read(at, field, ret, arena, err);
	if (field->form == FORM_NESTED)
		return nested_checked_read(at, field, ret, arena, err);
	if (field->column->repeated)
		return list_read(at, field, ret, arena, err);
	return item_read(at, field, ret, arena, err);
}
