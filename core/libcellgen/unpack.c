/* Decodes a descriptor set that another process has sent. */
#include "origin.h"

#include <cell/codec.h>

/* protoc allows 32 levels of messages. The set and the file are two more. */
#define DEPTH_MAX 34

enum { WIRE_VARINT = 0, WIRE_FIXED64 = 1, WIRE_BYTES = 2, WIRE_FIXED32 = 5 };

/* The start and the length of the value at AT. A varint is skipped. No start: malformed. */
static struct cell_varint value_find(const uint8_t *at, const uint8_t *end, uint64_t wire)
{
	switch (wire) {
	case WIRE_VARINT: return (struct cell_varint){ cell_decode_varint(at, end).at, 0 };
	case WIRE_FIXED64: return (struct cell_varint){ at, 8 };
	case WIRE_BYTES: return cell_decode_varint(at, end);
	case WIRE_FIXED32: return (struct cell_varint){ at, 4 };
	default: return (struct cell_varint){ NULL, 0 };
	}
}

/* protobuf-c recurses without a limit. Only nested messages let a descriptor grow deep. */
static bool is_shallow(const uint8_t *at, const uint8_t *end, unsigned depth)
{
	const uint64_t inner = depth == 0   ? GEN_SET_FILE
			       : depth == 1 ? GEN_FILE_MESSAGE
					    : GEN_MESSAGE_NESTED;

	if (depth > DEPTH_MAX)
		return false;
	while (at < end) {
		struct cell_varint tag = cell_decode_varint(at, end), span;

		if (!tag.at || tag.value > UINT32_MAX)
			return false;
		span = value_find(tag.at, end, tag.value & 7);
		if (!span.at || span.value > (size_t)(end - span.at))
			return false;
		at = span.at + span.value;
		if (tag.value >> 3 == inner && !is_shallow(span.at, at, depth + 1))
			return false;
	}
	return true;
}

Google__Protobuf__FileDescriptorSet *gen_set_unpack(const uint8_t *bytes, size_t len)
{
	if (len && !is_shallow(bytes, bytes + len, 0))
		return NULL;
	return google__protobuf__file_descriptor_set__unpack(&gen_allocator, len, bytes);
}
