/* A message as the JSON that encode.c takes. */
#include "inside.h"

#include <cell/internal/part.h>

/* The conversion to JSON skips unknown fields. */
static int fields_check(const struct schema_message *type, const uint8_t *at,
			const uint8_t *end, unsigned depth, struct cell_error *err)
{
	struct part part;
	int r = 0;

	while (r == 0 && at < end) {
		const struct schema_field *field;

		if (depth > DEPTH_MAX || !part_next(&at, end, &part))
			return cell_fail(err, CELL_INVALID_ARGUMENT, "it is no valid %s",
					 type->short_name);
		field = schema_field(type, part.field);
		if (!field)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"the topic's %s has no field %u, so Avro would lose it; restart the publisher",
				type->short_name, part.field);
		if (field->message && part.wire == 2)
			r = fields_check(field->message, part.at, part.end, depth + 1, err);
	}
	return r;
}

int codec_read_message(const struct schema_message *type, struct cell_bytes bytes,
		       struct cell_arena *arena, json_t **ret_json, struct cell_error *err)
{
	/* Integers stay numbers, so that a union can tell them from text. */
	const struct json_style style = { .flags = CELL_JSON_DEFAULTS | CELL_JSON_PROTO_NAMES,
					  .has_numbers = true };
	struct strbuf text = strbuf_new(arena);
	int r = 0;

	if (bytes.len)
		r = fields_check(type, bytes.at, bytes.at + bytes.len, 0, err);
	if (r == 0)
		r = json_text_from_bytes(&text, type, false, bytes.at, bytes.len, &style,
					 err);
	return r ?: json_parse(ret_json, text.text, text.len, type->short_name, err);
}
