/* JSON as Avro. The functions that return bool say whether the JSON fits the value's type. */
#include "inside.h"

#include <cell/internal/text.h>
#include <math.h>
#include <stdio.h>
#include <strings.h>

struct encoder {
	const struct codec *codec;
	struct cell_arena *arena;
	struct cell_error *err;
	size_t n_values;
	unsigned depth;
	bool is_default; /* the JSON is from the schema, which has a character for each byte
			  */
};

/* A number as text, in ROOM or in JSON; "" if it is none. Protobuf's JSON has many as
 * strings. */
static const char *number_text(const json_t *json, char room[static TEXT_NUMBER_SIZE])
{
	if (json_is_integer(json))
		return text_integer_write(room, (uint64_t)json_integer_value(json), true);
	if (json_is_big(json))
		return json_string_value(json) + 1;
	if (!json_is_real(json))
		return json_string_value(json) ?: "";
	text_double_write(room, json_real_value(json));
	return room;
}

/* JSON times 10 to the SCALE, if that is an integer of at most PRECISION digits. */
static bool scaled_read(const json_t *json, int scale, json_int_t precision, int128 *ret)
{
	char room[TEXT_NUMBER_SIZE], *end;
	const char *text = number_text(json, room), *at = text + (*text == '-');
	const char *digits_end = at + strspn(at, "0123456789.");
	long n_wanted = (long)strspn(at, "0123456789"), exponent = 0;
	int128 number = 0;

	if (!n_wanted || strchr(at, '.') != strrchr(at, '.'))
		return false;
	if (*digits_end) {
		exponent = strtol(digits_end + 1, &end, 10);
		if (!strchr("eE", *digits_end) || *end || exponent < -400 || exponent > 400)
			return false;
	}
	if (precision > DECIMAL_DIGITS)
		precision = DECIMAL_DIGITS;
	for (n_wanted += scale + exponent; n_wanted > 0; n_wanted--) {
		int digit = 0;

		at += *at == '.';
		if (at < digits_end)
			digit = *at++ - '0';
		if ((number || digit) && precision-- <= 0)
			return false;
		number = 10 * number + digit;
	}
	*ret = *text == '-' ? -number : number;
	return at + strspn(at, "0.") == digits_end;
}

static bool integer_set(avro_value_t *value, const json_t *node, const json_t *json)
{
	int64_t ticks;
	int128 number;

	if (node_time_digits(node) >= 0 && json_is_text(json) &&
	    text_ticks_read(&ticks, json_string_value(json), node_time_digits(node),
			    TIME_COMMON))
		number = ticks;
	else if (!scaled_read(json, 0, DECIMAL_DIGITS, &number))
		return false;
	if (avro_value_get_type(value) == AVRO_INT32)
		return number == (int32_t)number &&
		       avro_value_set_int(value, (int32_t)number) == 0;
	return number == (int64_t)number && avro_value_set_long(value, (int64_t)number) == 0;
}

static bool real_set(avro_value_t *value, const json_t *json)
{
	char room[TEXT_NUMBER_SIZE], *end;
	const char *text = number_text(json, room);
	const double number = strtod(text, &end);

	if (end == text || *end)
		return false;
	if (avro_value_get_type(value) == AVRO_FLOAT)
		return (isfinite((float)number) || !isfinite(number)) &&
		       avro_value_set_float(value, (float)number) == 0;
	return avro_value_set_double(value, number) == 0;
}

static bool raw_set(avro_value_t *value, uint8_t *bytes, size_t len)
{
	if (avro_value_get_type(value) == AVRO_FIXED)
		return avro_value_set_fixed(value, bytes, len) == 0;
	return avro_value_set_bytes(value, bytes, len) == 0;
}

static bool decimal_set(avro_value_t *value, const json_t *node, const json_t *json)
{
	const json_int_t fixed_len = json_integer_value(json_object_get(node, "size"));
	uint8_t bytes[2 * DECIMAL_BYTES];
	size_t len = 0;
	int128 number;

	if (!scaled_read(json, node_decimal_scale(node),
			 json_integer_value(json_object_get(node, "precision")), &number))
		return false;
	for (bool is_last = false; !is_last && len < sizeof bytes; number >>= 8) {
		bytes[sizeof bytes - ++len] = (uint8_t)number;
		is_last = number >= INT8_MIN && number <= INT8_MAX &&
			  (json_int_t)len >= fixed_len;
	}
	return raw_set(value, bytes + sizeof bytes - len, len);
}

static bool bytes_set(struct encoder *it, avro_value_t *value, const json_t *node,
		      const json_t *json)
{
	const char *text = json_string_value(json);
	const size_t text_len = json_string_length(json);
	uint8_t *bytes = cell_arena_alloc(it->arena, text_len + 3);
	size_t len = 0;

	if (!it->is_default && node_decimal_scale(node) >= 0)
		return decimal_set(value, node, json);
	if (!text || !bytes)
		return false;
	if (!it->is_default)
		return text_base64_decode(bytes, &len, text, text_len) &&
		       raw_set(value, bytes, len);
	for (size_t at = 0, n; at < text_len; at += n) {
		uint32_t code;

		n = utf8_read(text + at, text_len - at, &code);
		if (!n || code > UINT8_MAX)
			return false;
		bytes[len++] = (uint8_t)code;
	}
	return raw_set(value, bytes, len);
}

/* Enumerators of C have prefixes. So STATE_PAID of the enum State is also its symbol PAID. */
static bool enum_set(avro_value_t *value, const char *name)
{
	avro_schema_t schema = avro_value_get_schema(value);
	const char *type = avro_schema_name(schema);
	int index = avro_schema_enum_get_by_name(schema, name);

	for (; index < 0 && *name; name++) {
		if (*type && strncasecmp(name, type, 1) == 0)
			type++;
		else if (*name != '_')
			return false;
		else if (!*type)
			index = avro_schema_enum_get_by_name(schema, name + 1);
	}
	return index >= 0 && avro_value_set_enum(value, index) == 0;
}

static bool scalar_set(struct encoder *it, avro_value_t *value, const json_t *node,
		       const json_t *json)
{
	switch (avro_value_get_type(value)) {
	case AVRO_NULL: return json_is_null(json);
	case AVRO_BOOLEAN:
		return json_is_boolean(json) &&
		       avro_value_set_boolean(value, json_is_true(json)) == 0;
	case AVRO_INT32:
	case AVRO_INT64: return integer_set(value, node, json);
	case AVRO_FLOAT:
	case AVRO_DOUBLE: return real_set(value, json);
	case AVRO_BYTES:
	case AVRO_FIXED: return bytes_set(it, value, node, json);
	case AVRO_ENUM: return json_is_text(json) && enum_set(value, json_string_value(json));
	case AVRO_STRING:
		return json_is_text(json) &&
		       avro_value_set_string_len(value, json_string_value(json),
						 json_string_length(json) + 1) == 0;
	default: return false;
	}
}

static int value_set(struct encoder *it, avro_value_t *value, const json_t *node,
		     json_t *json);

static int record_set(struct encoder *it, avro_value_t *value, const json_t *node,
		      json_t *json)
{
	avro_schema_t schema = avro_value_get_schema(value);
	const bool was_default = it->is_default;
	const char *name;
	json_t *member;

	json_object_foreach(json, name, member) {
		if (avro_schema_record_field_get_index(schema, name) < 0)
			return cell_fail(it->err, CELL_INVALID_ARGUMENT,
					 "the schema has no field '%.60s'", name);
	}
	for (size_t i = 0; i < avro_schema_record_size(schema); i++) {
		avro_value_t field;
		int r;

		if (avro_value_get_by_index(value, i, &field, &name) != 0)
			return no_memory(it->err, "a field");
		member = json_object_get(json, name);
		if (!member) {
			member = node_field(node, i, "default") ?: json_null();
			it->is_default = true;
		}
		r = value_set(it, &field, node_field(node, i, "type"), member);
		it->is_default = was_default;
		if (r < 0)
			return cell_wrap(it->err, r, "%s", name);
	}
	return 0;
}

static int array_set(struct encoder *it, avro_value_t *value, const json_t *node,
		     json_t *json)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < json_array_size(json); i++) {
		avro_value_t item;

		if (avro_value_append(value, &item, NULL) != 0)
			return no_memory(it->err, "an array");
		r = value_set(it, &item, json_object_get(node, "items"),
			      json_array_get(json, i));
	}
	return r;
}

static int map_set(struct encoder *it, avro_value_t *value, const json_t *node, json_t *json)
{
	const char *key;
	json_t *member;

	json_object_foreach(json, key, member) {
		avro_value_t item;
		int r;

		if (avro_value_add(value, key, &item, NULL, NULL) != 0)
			return no_memory(it->err, "a map");
		r = value_set(it, &item, json_object_get(node, "values"), member);
		if (r < 0)
			return r;
	}
	return 0;
}

/* The branch that keeps JSON as it is, or else the first. "007" would also fit a long. */
static size_t branch_prefer(const avro_value_t *value, const json_t *json)
{
	const char *name = "long";
	int index = 0;

	if (json_is_text(json))
		name = "string";
	else if (json_is_real(json))
		name = "double";
	else if (!json_is_integer(json) && !json_is_big(json))
		return 0;
	(void)avro_schema_union_branch_by_name(avro_value_get_schema(value), &index, name);
	return (size_t)index;
}

static int union_set(struct encoder *it, avro_value_t *value, const json_t *node,
		     json_t *json)
{
	const size_t n = json_array_size(node);
	const size_t first = it->is_default ? 0 : branch_prefer(value, json);
	int r = CELL_INVALID_ARGUMENT;

	for (size_t k = 0; r == CELL_INVALID_ARGUMENT && k < n; k++) {
		const size_t i = (first + k) % n;
		avro_value_t branch;

		if (avro_value_set_branch(value, (int)i, &branch) != 0)
			return no_memory(it->err, "a union");
		r = value_set(it, &branch, json_array_get(node, i), json);
	}
	return r;
}

static int value_set(struct encoder *it, avro_value_t *value, const json_t *node,
		     json_t *json)
{
	const avro_type_t type = avro_value_get_type(value);
	int r = 0;

	if (it->depth > DEPTH_MAX || ++it->n_values > VALUES_MAX)
		return cell_fail(it->err, CELL_INVALID_ARGUMENT,
				 "it is too large or too deep");
	node = node_resolve(it->codec, value, node);
	it->depth++;
	if (type == AVRO_UNION && json_array_size(node))
		r = union_set(it, value, node, json);
	else if (type == AVRO_RECORD && json_is_object(json))
		r = record_set(it, value, node, json);
	else if (type == AVRO_MAP && json_is_object(json))
		r = map_set(it, value, node, json);
	else if (type == AVRO_ARRAY && json_is_array(json))
		r = array_set(it, value, node, json);
	else if (!scalar_set(it, value, node, json))
		r = cell_fail(it->err, CELL_INVALID_ARGUMENT, "%s fit the Avro type %s",
			      json_is_null(json) ? "a missing value does not"
						 : "the value does not",
			      avro_schema_type_name(avro_value_get_schema(value)));
	it->depth--;
	return r;
}

static int value_write(struct encoder *it, avro_value_t *value, struct cell_bytes *ret_bytes)
{
	avro_writer_t writer = NULL;
	char *bytes = NULL;
	size_t len;
	int r;

	if (avro_value_sizeof(value, &len) == 0)
		bytes = cell_arena_alloc(it->arena, len + 1);
	if (bytes)
		writer = avro_writer_memory(bytes, (int64_t)len);
	if (!writer)
		return no_memory(it->err, "an Avro value");
	r = avro_value_write(writer, value);
	*ret_bytes = (struct cell_bytes){ .at = (uint8_t *)bytes,
					  .len = (size_t)avro_writer_tell(writer) };
	avro_writer_free(writer);
	return r == 0 ? 0 : cell_fail(it->err, CELL_INVALID_ARGUMENT, "%s", avro_strerror());
}

int codec_encode(const struct codec *codec, json_t *json, struct cell_arena *arena,
		 struct cell_bytes *ret_bytes, struct cell_error *err)
{
	struct encoder encoder = { .codec = codec, .arena = arena, .err = err };
	avro_value_t value;
	int r;

	if (avro_generic_value_new(codec->class, &value) != 0)
		return no_memory(err, "an Avro value");
	r = value_set(&encoder, &value, codec->node, json)
		    ?: value_write(&encoder, &value, ret_bytes);
	avro_value_decref(&value);
	return r;
}
