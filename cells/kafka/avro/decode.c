/* Avro as JSON. Each function returns a new value, or NULL if JSON cannot hold it. */
#include "inside.h"

#include <math.h>

static json_t *real_of(double number)
{
	if (isnan(number))
		return json_string("NaN");
	if (isinf(number))
		return json_string(number < 0 ? "-Infinity" : "Infinity");
	return json_real(number);
}

static json_t *long_of(int64_t number, const json_t *node)
{
	char text[TEXT_TIME_SIZE];

	if (node_time_digits(node) < 0)
		return json_integer(number);
	return text_ticks_write(text, number, node_time_digits(node)) ? json_string(text)
								      : NULL;
}

/* BYTES are a two's complement, the highest first. As text it suits integers, floats and
 * strings. */
static json_t *decimal_of(const uint8_t *bytes, size_t len, int scale)
{
	const bool is_negative = len && bytes[0] >= 0x80;
	char text[2 * DECIMAL_DIGITS] = "", *at = text + sizeof text - 1;
	uint128 magnitude = 0;

	for (size_t i = 0; i < len; i++) {
		if (magnitude >> 119)
			return NULL;
		magnitude = magnitude << 8 | (uint8_t)(is_negative ? ~bytes[i] : bytes[i]);
	}
	magnitude += is_negative;
	for (int i = 0; magnitude || i <= scale; i++, magnitude /= 10) {
		if (i && i == scale)
			*--at = '.';
		*--at = (char)('0' + magnitude % 10);
	}
	if (is_negative)
		*--at = '-';
	return json_string(at);
}

static json_t *bytes_of(const void *bytes, size_t len, const json_t *node)
{
	json_t *json;
	char *text;

	if (node_decimal_scale(node) >= 0)
		return decimal_of(bytes, len, node_decimal_scale(node));
	text = malloc(TEXT_BASE64_SIZE(len));
	if (!text)
		return NULL;
	text_base64_encode(text, bytes, len);
	json = json_string(text);
	free(text);
	return json;
}

/* A getter fails only for a value of another type. */
static json_t *scalar_of(const avro_value_t *value, const json_t *node)
{
	const void *bytes;
	const char *text;
	int64_t integer;
	double number;
	float single;
	size_t size;
	int small;

	if (avro_value_get_long(value, &integer) == 0)
		return long_of(integer, node);
	if (avro_value_get_string(value, &text, &size) == 0)
		return json_stringn(text, size - 1);
	if (avro_value_get_int(value, &small) == 0)
		return json_integer(small);
	if (avro_value_get_boolean(value, &small) == 0)
		return json_boolean(small);
	if (avro_value_get_double(value, &number) == 0)
		return real_of(number);
	if (avro_value_get_float(value, &single) == 0)
		return real_of(single);
	if (avro_value_get_enum(value, &small) == 0)
		return json_string(avro_schema_enum_get(avro_value_get_schema(value), small));
	if (avro_value_get_bytes(value, &bytes, &size) == 0 ||
	    avro_value_get_fixed(value, &bytes, &size) == 0)
		return bytes_of(bytes, size, node);
	return json_null();
}

static json_t *value_of(const struct codec *codec, const avro_value_t *value,
			const json_t *node, struct cell_error *err);

/* An array, a map or a record. */
static json_t *children_of(const struct codec *codec, const avro_value_t *value,
			   const json_t *node, struct cell_error *err)
{
	const avro_type_t type = avro_value_get_type(value);
	const json_t *inner = json_object_get(node, type == AVRO_ARRAY ? "items" : "values");
	json_auto_t *all = type == AVRO_ARRAY ? json_array() : json_object();
	size_t n = 0;

	(void)avro_value_get_size(value, &n);
	for (size_t i = 0; i < n; i++) {
		const char *name = NULL;
		avro_value_t child;
		json_t *item;

		if (type == AVRO_RECORD)
			inner = node_field(node, i, "type");
		if (avro_value_get_by_index(value, i, &child, &name) != 0)
			return NULL;
		item = value_of(codec, &child, inner, err);
		if (!item && type == AVRO_RECORD)
			(void)cell_wrap(err, CELL_INVALID_ARGUMENT, "%s", name);
		if (name ? json_object_set_new(all, name, item)
			 : json_array_append_new(all, item))
			return NULL;
	}
	return json_incref(all);
}

static json_t *value_of(const struct codec *codec, const avro_value_t *value,
			const json_t *node, struct cell_error *err)
{
	avro_value_t branch;
	int index;

	node = node_resolve(codec, value, node);
	switch (avro_value_get_type(value)) {
	case AVRO_ARRAY:
	case AVRO_MAP:
	case AVRO_RECORD: return children_of(codec, value, node, err);
	case AVRO_UNION:
		if (avro_value_get_discriminant(value, &index) != 0 ||
		    avro_value_get_current_branch(value, &branch) != 0)
			return NULL;
		return value_of(codec, &branch, json_array_get(node, (size_t)index), err);
	default: return scalar_of(value, node);
	}
}

int codec_decode(const struct codec *codec, struct cell_bytes bytes, json_t **ret_json,
		 struct cell_error *err)
{
	struct cell_error why = { .code = CELL_INVALID_ARGUMENT,
				  .text = "it is out of range, or not UTF-8" };
	avro_reader_t reader;
	avro_value_t value;
	json_t *json = NULL;

	if (!bytes_are_valid(codec->schema, bytes))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the bytes do not fit the schema");
	if (avro_generic_value_new(codec->class, &value) != 0)
		return no_memory(err, "an Avro value");
	reader = avro_reader_memory((const char *)bytes.at, (int64_t)bytes.len);
	if (reader && avro_value_read(reader, &value) == 0)
		json = value_of(codec, &value, codec->node, &why);
	else
		(void)cell_fail(&why, CELL_INVALID_ARGUMENT, "%s", avro_strerror());
	if (reader)
		avro_reader_free(reader);
	avro_value_decref(&value);
	if (!json)
		return cell_fail(err, why.code, "%s", why.text);
	*ret_json = json;
	return 0;
}
