#include "descriptor.h"

#include "model.h"

#include <cell/codec.h>
#include <sodium.h>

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
	const uint64_t inner = depth == 0   ? DESCRIPTOR_SET_FILE
			       : depth == 1 ? DESCRIPTOR_FILE_MESSAGE
					    : DESCRIPTOR_MESSAGE_NESTED;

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

set_proto *descriptor_unpack(struct blob blob)
{
	if (blob.len && !is_shallow(blob.bytes, blob.bytes + blob.len, 0))
		return NULL;
	return google__protobuf__file_descriptor_set__unpack(&gen_allocator, blob.len,
							     blob.bytes);
}

struct blob descriptor_pack(const ProtobufCMessage *message)
{
	uint8_t *bytes = gen_take(protobuf_c_message_get_packed_size(message));

	return (struct blob){ bytes, protobuf_c_message_pack(message, bytes) };
}

struct blob descriptor_set(const struct model *model, const struct model_file *file)
{
	set_proto set = GOOGLE__PROTOBUF__FILE_DESCRIPTOR_SET__INIT;
	const bool *is_wanted = file ? model_closure(model, file) : NULL;

	set.file = gen_take(model->n_files * sizeof(file_proto *));
	for (size_t i = 0; i < model->n_files; i++)
		if (!is_wanted || is_wanted[i])
			set.file[set.n_file++] = (file_proto *)model->files[i].proto;
	return descriptor_pack(&set.base);
}

struct blob descriptor_file(const struct model_file *file, bool with_comments)
{
	file_proto proto = *file->proto;

	if (!with_comments)
		proto.source_code_info = NULL;
	return descriptor_pack(&proto.base);
}

set_proto *descriptor_copy(const struct model *model)
{
	set_proto *set = descriptor_unpack(descriptor_set(model, NULL));

	for (size_t i = 0; i < set->n_file; i++) {
		file_proto *file = set->file[i];

		if (file->options)
			continue;
		file->options = gen_take(sizeof *file->options);
		google__protobuf__file_options__init(file->options);
	}
	return set;
}

char *blob_base64(struct blob blob)
{
	const int variant = sodium_base64_VARIANT_ORIGINAL;
	size_t size = sodium_base64_encoded_len(blob.len, variant);

	return sodium_bin2base64(gen_take(size), size, blob.bytes, blob.len, variant);
}
