/* libavro 1.11 trusts the lengths, counts, enumerators and depth of its input. So check them
 * first. */
#include "inside.h"

struct input {
	const uint8_t *at, *end;
	size_t n_values;
};

static bool long_take(struct input *in, int64_t *ret)
{
	struct cell_varint read;

	if (in->at == in->end)
		return false;
	read = cell_decode_varint(in->at, in->end);
	if (!read.at)
		return false;
	in->at = read.at;
	*ret = (int64_t)((read.value >> 1) ^ -(read.value & 1));
	return true;
}

static bool bytes_skip(struct input *in, int64_t len)
{
	if (len < 0 || len > in->end - in->at)
		return false;
	in->at += len;
	return true;
}

/* libavro would cut a key at its NUL. */
static bool key_skip(struct input *in)
{
	int64_t len;

	return long_take(in, &len) && bytes_skip(in, len) &&
	       !memchr(in->at - len, 0, (size_t)len);
}

static bool value_skip(struct input *in, avro_schema_t schema, unsigned depth);

/* A negative count is followed by the size of its block. */
static bool blocks_skip(struct input *in, avro_schema_t item, bool has_keys, unsigned depth)
{
	int64_t n, size;

	while (long_take(in, &n)) {
		if (n == 0)
			return true;
		if (n < -VALUES_MAX || (n < 0 && !long_take(in, &size)))
			return false;
		for (n = llabs(n); n > 0; n--)
			if ((has_keys && !key_skip(in)) || !value_skip(in, item, depth))
				return false;
	}
	return false;
}

static bool value_skip(struct input *in, avro_schema_t schema, unsigned depth)
{
	int64_t n;

	if (depth > DEPTH_MAX || ++in->n_values > VALUES_MAX)
		return false;
	switch (avro_typeof(schema)) {
	case AVRO_NULL: return true;
	case AVRO_BOOLEAN: return bytes_skip(in, 1);
	case AVRO_FLOAT: return bytes_skip(in, 4);
	case AVRO_DOUBLE: return bytes_skip(in, 8);
	case AVRO_FIXED: return bytes_skip(in, avro_schema_fixed_size(schema));
	case AVRO_INT32: return long_take(in, &n) && n == (int32_t)n;
	case AVRO_INT64: return long_take(in, &n);
	case AVRO_STRING:
	case AVRO_BYTES: return long_take(in, &n) && bytes_skip(in, n);
	case AVRO_ENUM:
		return long_take(in, &n) && n >= 0 &&
		       n < avro_schema_enum_number_of_symbols(schema);
	case AVRO_ARRAY:
		return blocks_skip(in, avro_schema_array_items(schema), false, depth + 1);
	case AVRO_MAP:
		return blocks_skip(in, avro_schema_map_values(schema), true, depth + 1);
	case AVRO_LINK: return value_skip(in, avro_schema_link_target(schema), depth);
	case AVRO_UNION:
		return long_take(in, &n) && (uint64_t)n < avro_schema_union_size(schema) &&
		       value_skip(in, avro_schema_union_branch(schema, (int)n), depth + 1);
	case AVRO_RECORD:
		for (size_t i = 0; i < avro_schema_record_size(schema); i++)
			if (!value_skip(in,
					avro_schema_record_field_get_by_index(schema, (int)i),
					depth + 1))
				return false;
		return true;
	default: return false;
	}
}

bool bytes_are_valid(avro_schema_t schema, struct cell_bytes bytes)
{
	struct input in = { .at = bytes.at, .end = bytes.at + bytes.len };

	return value_skip(&in, schema, 0) && in.at == in.end;
}
