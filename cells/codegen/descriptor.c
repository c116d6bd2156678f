#include "descriptor.h"

#include "model.h"

#include <sodium.h>

set_proto *descriptor_unpack(struct blob blob)
{
	return gen_set_unpack(blob.bytes, blob.len);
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
