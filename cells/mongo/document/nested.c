/* libbson's own JSON is of no use here: it gives keys such as "$date" a meaning. */
#include "nested.h"

#include "convert.h"
#include "nested_type.h"
#include "path.h"

#include <cell/internal/memory.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/table/merge.h>
#include <jansson.h>
#include <math.h>
#include <sodium.h>

/* ---- to BSON ---- */

/* Where a JSON value belongs. */
struct place {
	const struct field *field;
	const struct cell_nested *member; /* NULL if the shape has none */
};

static bool json_append(bson_t *doc, const char *key, json_t *json, struct place place);

static struct place place_below(struct place place, const char *name)
{
	if (place.member)
		place.member =
			nested_find(place.member,
				    place.member->form == CELL_NESTED_MAP ? "value" : name);
	return place;
}

static bool members_append(bson_t *doc, const char *key, json_t *json, struct place place)
{
	cell_cleanup(doc_freep) bson_t *inner = bson_new();
	const char *name;
	json_t *member;
	size_t i;

	if (json_is_array(json)) {
		json_array_foreach(json, i, member) {
			if (!json_append(inner, DOC_INDEX(i), member, place))
				return false;
		}
		return BSON_APPEND_ARRAY(doc, key, inner);
	}
	json_object_foreach(json, name, member) {
		if (!json_append(inner, name, member, place_below(place, name)))
			return false;
	}
	return BSON_APPEND_DOCUMENT(doc, key, inner);
}

/* The type of a new value of MEMBER in an owner's collection; BSON_TYPE_EOD: that of JSON. */
static bson_type_t owners_type(const struct cell_nested *member, json_t *json)
{
	switch (member->kind) {
	case CELL_COLUMN_INT32: return BSON_TYPE_INT32;
	case CELL_COLUMN_UINT64:
		return json_is_string(json) ? BSON_TYPE_DECIMAL128 : BSON_TYPE_EOD;
	case CELL_COLUMN_FLOAT:
	case CELL_COLUMN_DOUBLE: return BSON_TYPE_DOUBLE;
	case CELL_COLUMN_BYTES:
	case CELL_COLUMN_BLOCK: return BSON_TYPE_BINARY;
	case CELL_NESTED_TIME: return BSON_TYPE_DATE_TIME;
	default: return BSON_TYPE_EOD;
	}
}

static bson_type_t type_at(struct place place, json_t *json)
{
	if (!place.member)
		return BSON_TYPE_EOD;
	if (nested_native_of(place.member) == NESTED_NATIVE_OBJECT_ID)
		return BSON_TYPE_OID;
	if (nested_native_of(place.member) == NESTED_NATIVE_DECIMAL)
		return BSON_TYPE_DECIMAL128;
	if (place.member->kind == CELL_NESTED_TIME && place.field->keeps_time_text)
		return BSON_TYPE_EOD;
	return place.field->is_owners ? owners_type(place.member, json) : BSON_TYPE_EOD;
}

static bool scalar_append(bson_t *doc, const char *key, bson_value_t value, bson_type_t type)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };

	/* It reads as the same number, also above 2^53. */
	if (value.value_type == BSON_TYPE_INT64 && type == BSON_TYPE_DOUBLE)
		return BSON_APPEND_DOUBLE(doc, key, (double)value.value.v_int64);
	value = convert_value(&value, &(bson_value_t){ .value_type = type }, &scratch);
	return BSON_APPEND_VALUE(doc, key, &value);
}

static bool json_append(bson_t *doc, const char *key, json_t *json, struct place place)
{
	bson_value_t value = { 0 };

	switch (json_typeof(json)) {
	case JSON_OBJECT:
	case JSON_ARRAY: return members_append(doc, key, json, place);
	case JSON_TRUE:
	case JSON_FALSE: return BSON_APPEND_BOOL(doc, key, json_is_true(json));
	case JSON_NULL: return BSON_APPEND_NULL(doc, key);
	case JSON_REAL: return BSON_APPEND_DOUBLE(doc, key, json_real_value(json));
	case JSON_INTEGER:
		value.value_type = BSON_TYPE_INT64;
		value.value.v_int64 = json_integer_value(json);
		break;
	case JSON_STRING:
		value.value_type = BSON_TYPE_UTF8;
		value.value.v_utf8.str = (char *)json_string_value(json);
		value.value.v_utf8.len = (uint32_t)json_string_length(json);
		break;
	}
	return scalar_append(doc, key, value, type_at(place, json));
}

bool nested_append(bson_t *doc, const char *key, const struct field *field,
		   const struct value *value)
{
	json_auto_t *json =
		json_loadb((const char *)value->bytes, value->len, JSON_DECODE_ANY, NULL);

	return json && json_append(doc, key, json,
				   (struct place){ .field = field, .member = field->shape });
}

int nested_write_check(const bson_t *doc, const struct field *field, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const struct cell_nested *member = NULL;
	bson_type_t type;
	bson_iter_t at;

	if (field->form == FORM_NESTED && doc_find(doc, field->name, &at))
		member = nested_type_find_unfit(&at, field->shape, &type);
	if (!member)
		return 0;
	return cell_fail(err, CELL_INVALID_ARGUMENT, "%s: %s",
			 nested_member_path(field, member, &scratch),
			 nested_native_of(member) == NESTED_NATIVE_OBJECT_ID
				 ? "an ObjectId is 24 hexadecimal digits in lower case"
				 : "expected a number with at most 34 digits");
}

/* ---- from BSON ---- */

static json_t *json_of(const bson_iter_t *at, unsigned depth);

static json_t *members_of(const bson_iter_t *at, unsigned depth)
{
	json_auto_t *json = BSON_ITER_HOLDS_ARRAY(at) ? json_array() : json_object();
	bson_iter_t member;
	int r = 0;

	if (!bson_iter_recurse(at, &member))
		return NULL;
	while (!r && depth < MERGE_DEPTH_MAX && bson_iter_next(&member)) {
		json_t *item = json_of(&member, depth + 1);

		if (json_is_array(json))
			r = json_array_append_new(json, item);
		else
			r = json_object_set_new(json, bson_iter_key(&member), item);
	}
	return r ? NULL : json_incref(json);
}

static json_t *base64_of(const bson_iter_t *at)
{
	const uint8_t *bytes;
	json_t *json;
	uint32_t len;
	size_t size;
	char *text;

	bson_iter_binary(at, NULL, &len, &bytes);
	size = sodium_base64_encoded_len(len, sodium_base64_VARIANT_ORIGINAL);
	text = sodium_bin2base64(bson_malloc(size), size, bytes, len,
				 sodium_base64_VARIANT_ORIGINAL);
	json = json_string(text);
	bson_free(text);
	return json;
}

static json_t *real_of(double real)
{
	if (isfinite(real))
		return json_real(real);
	if (isnan(real))
		return json_string("NaN");
	return json_string(real < 0 ? "-Infinity" : "Infinity");
}

static json_t *json_of(const bson_iter_t *at, unsigned depth)
{
	char text[TEXT_TIME_SIZE];
	bson_decimal128_t decimal;
	const char *string;
	uint32_t len;

	switch ((int)bson_iter_type(at)) {
	case BSON_TYPE_DOCUMENT:
	case BSON_TYPE_ARRAY: return members_of(at, depth);
	case BSON_TYPE_NULL: return json_null();
	case BSON_TYPE_BOOL: return json_boolean(bson_iter_bool(at));
	case BSON_TYPE_INT32:
	case BSON_TYPE_INT64: return json_integer(bson_iter_as_int64(at));
	case BSON_TYPE_DOUBLE: return real_of(bson_iter_double(at));
	case BSON_TYPE_BINARY: return base64_of(at);
	case BSON_TYPE_UTF8:
		string = bson_iter_utf8(at, &len);
		return json_stringn(string, len);
	case BSON_TYPE_OID:
		bson_oid_to_string(bson_iter_oid(at), text);
		return json_string(text);
	case BSON_TYPE_DECIMAL128:
		(void)bson_iter_decimal128(at, &decimal);
		bson_decimal128_to_string(&decimal, text);
		return json_string(text);
	case BSON_TYPE_DATE_TIME:
		if (text_ticks_write(text, bson_iter_date_time(at), 3))
			return json_string(text);
		break;
	default: break;
	}
	/* No member has this form, so it is an error only if the struct has that name. */
	return json_pack("[[]]");
}

int nested_field_read(const bson_iter_t *at, const struct field *field, struct value *ret,
		      struct cell_arena *arena, struct cell_error *err)
{
	json_auto_t *json = json_of(at, 0);
	char *text;
	int r;

	if (!json)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "field '%s' is not valid BSON", field->name);
	text = json_dumps(json, JSON_COMPACT | JSON_ENCODE_ANY);
	if (!text)
		return no_memory(err, "field '%s'", field->name);
	*ret = (struct value){ .kind = VALUE_TEXT,
			       .bytes = (uint8_t *)text,
			       .len = strlen(text) };
	r = nested_finish(field->shape, ret, NESTED_SKIP, arena, err);
	free(text);
	if (r == CELL_INVALID_ARGUMENT)
		return cell_wrap(err, CELL_FAILED_PRECONDITION, "field '%s'", field->name);
	return r;
}
