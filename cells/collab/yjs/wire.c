#include "wire.h"

enum protocol { PROTOCOL_SYNC, PROTOCOL_AWARENESS, PROTOCOL_AUTH, PROTOCOL_QUERY };

uint64_t wire_read_number(struct cell_reader *reader)
{
	uint64_t number = 0;

	for (unsigned i = 0; i < WIRE_NUMBER_SIZE; i++) {
		const uint8_t byte = cell_read_u8(reader);

		number |= (uint64_t)(byte & 0x7f) << (7 * i);
		if (reader->failed || number >> 53)
			break;
		if (byte < 0x80)
			return number;
	}
	reader->failed = true;
	return 0;
}

size_t wire_read_count(struct cell_reader *reader, size_t item_bytes)
{
	const uint64_t n = wire_read_number(reader);

	if (n * item_bytes <= (size_t)(reader->end - reader->at))
		return (size_t)n;
	reader->failed = true;
	return 0;
}

struct cell_bytes wire_read_bytes(struct cell_reader *reader)
{
	const size_t len = wire_read_count(reader, 1);

	return (struct cell_bytes){ .at = cell_read_bytes(reader, len), .len = len };
}

void wire_write_number(struct cell_writer *writer, uint64_t number)
{
	uint8_t *room = cell_write_room(writer, cell_varint_size(number));

	if (room)
		(void)cell_encode_varint(room, number);
}

void wire_write_bytes(struct cell_writer *writer, struct cell_bytes bytes)
{
	wire_write_number(writer, bytes.len);
	cell_write_bytes(writer, bytes.at, bytes.len);
}

bool wire_decode(struct cell_bytes bytes, struct wire_message *ret_message)
{
	struct cell_reader reader = cell_reader(bytes.at, bytes.len);
	uint64_t step;

	*ret_message = (struct wire_message){ .type = WIRE_UNKNOWN };
	switch (wire_read_number(&reader)) {
	case PROTOCOL_SYNC:
		step = wire_read_number(&reader);
		if (step > WIRE_UPDATE)
			return false;
		ret_message->type = (enum wire_type)step;
		break;
	case PROTOCOL_AWARENESS: ret_message->type = WIRE_PRESENCE; break;
	case PROTOCOL_QUERY: ret_message->type = WIRE_PRESENCE_QUERY; return true;
	default: return true;
	}
	ret_message->body = wire_read_bytes(&reader);
	return cell_reader_is_done(&reader);
}

struct cell_bytes wire_encode(struct cell_arena *arena, enum wire_type type,
			      struct cell_bytes body)
{
	const size_t size = 2 + WIRE_NUMBER_SIZE + body.len;
	uint8_t *bytes = cell_arena_alloc(arena, size);
	struct cell_writer writer;

	if (!bytes || !body.at)
		return (struct cell_bytes){ 0 };
	writer = cell_writer(bytes, size);
	if (type == WIRE_PRESENCE) {
		cell_write_u8(&writer, PROTOCOL_AWARENESS);
	} else if (type == WIRE_DENIED) {
		cell_write_u8(&writer, PROTOCOL_AUTH);
		cell_write_u8(&writer, 0);
	} else {
		cell_write_u8(&writer, PROTOCOL_SYNC);
		cell_write_u8(&writer, (uint8_t)type);
	}
	wire_write_bytes(&writer, body);
	return (struct cell_bytes){ .at = bytes, .len = (size_t)(writer.at - bytes) };
}
