#include "mark.h"

#include <cell/cell.h>
#include <cell/internal/descriptor.h>
#include <cell/internal/encode.h>
#include <cell/internal/http/port.h>

/* Bytes of a tag and a length. */
#define FIELD_HEAD_MAX 16

static void field_add(struct buffer *out, uint32_t number, struct cell_bytes value)
{
	uint8_t head[FIELD_HEAD_MAX];
	const uint8_t *end =
		cell_encode_varint(cell_encode_varint(head, (uint64_t)number << 3 | 2),
				   value.len);

	buffer_add(out, head, (size_t)(end - head));
	buffer_add(out, value.at, value.len);
}

/* Add INNER as the field NUMBER, and free it. */
static void field_move(struct buffer *out, uint32_t number, struct buffer *inner)
{
	field_add(out, number, port_bytes_of(inner));
	out->failed |= inner->failed;
	buffer_clear(inner);
}

/* Only our own file has a service. */
static void file_add(struct buffer *set, struct part file, struct cell_bytes mark)
{
	struct buffer copy = { 0 }, service = { 0 }, options = { 0 };

	descriptor_walk(field, file, 0) {
		if (field.field != DESCRIPTOR_FILE_SERVICE) {
			buffer_add(&copy, field.start, (size_t)(field.end - field.start));
			continue;
		}
		buffer_add(&service, field.at, part_len(&field));
		field_add(&options, MARK_PORT, mark);
		field_move(&service, DESCRIPTOR_SERVICE_OPTIONS, &options);
		field_move(&copy, DESCRIPTOR_FILE_SERVICE, &service);
	}
	field_move(set, DESCRIPTOR_SET_FILE, &copy);
}

bool mark_service(struct cell_service *ret_service, const struct http_port_mark *mark,
		  struct cell_arena *arena)
{
	const struct cell_bytes encoded = message_encode(arena, &http_port_mark_type, mark);
	const struct part plain =
		descriptor_of(http_port_service.schema, http_port_service.schema_len);
	cell_cleanup(buffer_clear) struct buffer set = { 0 };
	uint8_t *schema;

	if (!encoded.at)
		return false;
	descriptor_walk(file, plain, DESCRIPTOR_SET_FILE)
		file_add(&set, file, encoded);
	schema = set.failed ? NULL : cell_arena_alloc(arena, buffer_len(&set));
	if (!schema)
		return false;
	*ret_service = http_port_service;
	ret_service->schema = memcpy(schema, buffer_front(&set), buffer_len(&set));
	ret_service->schema_len = buffer_len(&set);
	return true;
}
