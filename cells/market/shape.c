#include "shape.h"

#define DEPTH_MAX 100

enum wire { VARINT = 0, FIXED64 = 1, DELIMITED = 2, FIXED32 = 5 };

static enum wire wire_of(uint64_t kind)
{
	switch (kind) {
	case FIELD_DOUBLE:
	case FIELD_FIXED64:
	case FIELD_SFIXED64: return FIXED64;
	case FIELD_FLOAT:
	case FIELD_FIXED32:
	case FIELD_SFIXED32: return FIXED32;
	case FIELD_STRING:
	case FIELD_BYTES:
	case FIELD_MESSAGE: return DELIMITED;
	default: return VARINT;
	}
}

static bool is_packed(const struct part *list, enum wire wire)
{
	const uint8_t *at = list->at;

	if (list->wire != DELIMITED)
		return false;
	if (wire != VARINT)
		return part_len(list) % (wire == FIXED64 ? 8 : 4) == 0;
	while (at && at < list->end)
		at = cell_decode_varint(at, list->end).at;
	return at != NULL;
}

static bool message_fits(const struct shape *shape, const struct part *message,
			 unsigned depth);

static bool field_fits(const struct shape_field *field, const struct part *value,
		       unsigned depth)
{
	if (value->wire != wire_of(field->kind))
		return field->is_repeated && is_packed(value, wire_of(field->kind));
	if (field->kind == FIELD_STRING)
		return cell_text_is_valid(value->at, part_len(value));
	if (field->kind == FIELD_MESSAGE)
		return depth < DEPTH_MAX && message_fits(field->message, value, depth + 1);
	return true;
}

static bool message_fits(const struct shape *shape, const struct part *message,
			 unsigned depth)
{
	for (const uint8_t *at = message->at; at < message->end;) {
		struct part value;

		if (!part_next(&at, message->end, &value) || !value.field)
			return false;
		for (size_t i = 0; i < shape->n_fields; i++) {
			if (shape->fields[i].number != value.field)
				continue;
			if (!field_fits(&shape->fields[i], &value, depth))
				return false;
			break;
		}
	}
	return true;
}

bool shape_fits(const struct shape *shape, struct cell_bytes bytes)
{
	const struct part message = descriptor_of(bytes.at, bytes.len);

	return message_fits(shape, &message, 0);
}
