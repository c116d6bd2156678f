/* Scalars and enums, from the wire to JSON. */
#include "writer.h"

#include <cell/internal/json/parts.h>
#include <cell/internal/json/text.h>
#include <math.h>

static bool real_write(struct gql_writer *w, const struct gql_path *path,
		       const struct schema_field *field, uint64_t bits)
{
	const uint32_t low = (uint32_t)bits;
	char text[TEXT_NUMBER_SIZE];
	double number;
	float single;

	memcpy(&number, &bits, sizeof number);
	memcpy(&single, &low, sizeof single);
	if (field->type == FIELD_FLOAT)
		number = text_float_as_double(single);
	if (!isfinite(number))
		return gql_writer_refuse(w, path, "the number is not finite");
	text_double_write(text, number);
	gql_write_word(w, text);
	return true;
}

static bool bytes_write(struct gql_writer *w, struct gql_piece value)
{
	enum { CHUNK_BYTES = 3 * 64 };
	char text[TEXT_BASE64_SIZE(CHUNK_BYTES)];

	gql_write_word(w, "\"");
	for (size_t i = 0; i < value.bits; i += CHUNK_BYTES) {
		const size_t left = value.bits - i;

		text_base64_encode(text, value.at + i,
				   left < CHUNK_BYTES ? left : CHUNK_BYTES);
		gql_write_word(w, text);
	}
	gql_write_word(w, "\"");
	return true;
}

static bool enum_write(struct gql_writer *w, const struct gql_path *path,
		       const struct schema_enum *type, int32_t number)
{
	const struct schema_value *value = gql_enum_numbered(type, number);

	if (value)
		return json_out_string(&w->out, value->name, strlen(value->name));
	return gql_writer_refuse(w, path, "the enum has no value with this number");
}

/* JavaScript's numbers do not hold 64 bits, so this writes a string. */
static bool wide_write(struct gql_writer *w, const struct gql_path *path, uint64_t value,
		       bool is_signed)
{
	const int digits = path->node->member->time_digits;
	char text[TEXT_TIME_SIZE];

	if (digits < 0) {
		json_out_integer(&w->out, value, is_signed, true);
		return true;
	}
	if (!text_ticks_write(text, (int64_t)value, digits))
		return gql_writer_refuse(w, path, "the time is out of range");
	return json_out_string(&w->out, text, strlen(text));
}

static bool scalar_write(struct gql_writer *w, const struct gql_path *path,
			 const struct schema_field *field, struct gql_piece value);

static bool message_write(struct gql_writer *w, const struct gql_path *path,
			  const struct schema_message *type, struct gql_piece message)
{
	static const struct json_style style;
	struct gql_piece value = { 0 };
	struct gql_items items;

	if (type->special == SCHEMA_ORDINARY) {
		gql_write_word(w, "true");
		return true;
	}
	if (type->special != SCHEMA_WRAPPER) {
		if (json_text_from_bytes(&w->data, type, false, message.at, message.bits,
					 &style, NULL) < 0)
			return gql_writer_fail(w, path, &gql_broken_reply);
		return true;
	}
	gql_items_init(&items, type->fields, message);
	while (gql_items_next(&items, &value))
		continue;
	if (items.is_broken)
		return gql_writer_fail(w, path, &gql_broken_reply);
	return scalar_write(w, path, type->fields, value);
}

static bool scalar_write(struct gql_writer *w, const struct gql_path *path,
			 const struct schema_field *field, struct gql_piece value)
{
	switch (field->type) {
	case FIELD_STRING:
		return json_out_string(&w->out, (const char *)value.at ?: "", value.bits) ||
		       gql_writer_refuse(w, path, "the text is not UTF-8");
	case FIELD_BOOL: gql_write_word(w, value.bits ? "true" : "false"); return true;
	case FIELD_BYTES: return bytes_write(w, value);
	case FIELD_DOUBLE:
	case FIELD_FLOAT: return real_write(w, path, field, value.bits);
	case FIELD_ENUM:
		return enum_write(w, path, path->node->member->enumeration,
				  (int32_t)value.bits);
	case FIELD_MESSAGE: return message_write(w, path, field->message, value);
	case FIELD_INT64:
	case FIELD_SINT64:
	case FIELD_SFIXED64:
		return wide_write(w, path, json_integer_of(field, value.bits), true);
	case FIELD_UINT64:
	case FIELD_FIXED64: return wide_write(w, path, value.bits, false);
	default:
		json_out_integer(&w->out, json_integer_of(field, value.bits), true,
				 path->node->member->is_id);
		return true;
	}
}

bool gql_leaf_write(struct gql_writer *w, const struct gql_path *path, struct gql_piece value)
{
	return scalar_write(w, path, path->node->member->field, value);
}
