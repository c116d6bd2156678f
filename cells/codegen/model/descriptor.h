/*
 * The model's files as protobuf descriptors. They are canonical: equal schemas give equal
 * bytes. All results belong to the current gen_run().
 */
#pragma once

#include <cell/internal/descriptor_numbers.h>
#include <cell/internal/gen.h>

struct model;
struct model_file;

typedef Google__Protobuf__FileDescriptorSet set_proto;
typedef Google__Protobuf__FileDescriptorProto file_proto;
typedef Google__Protobuf__DescriptorProto message_proto;
typedef Google__Protobuf__FieldDescriptorProto field_proto;
typedef Google__Protobuf__EnumDescriptorProto enum_proto;
typedef Google__Protobuf__ServiceDescriptorProto service_proto;
typedef Google__Protobuf__MethodDescriptorProto method_proto;

struct blob {
	const uint8_t *bytes;
	size_t len;
};

/*
 * A FileDescriptorSet of FILE and all its imports, with comments: a server's answer to
 * Ops/Schema. A NULL FILE means all files.
 */
struct blob descriptor_set(const struct model *model, const struct model_file *file);

/* A deep copy of all files, which you may change. Each file has `options`. */
set_proto *descriptor_copy(const struct model *model);

struct descriptor_fields {
	field_proto **items;
	size_t n;
};

/* All fields and extensions of FILE, at any depth. */
struct descriptor_fields descriptor_fields(const file_proto *file);

/* Encode any protobuf-c message: descriptor_pack(&set->base). */
struct blob descriptor_pack(const ProtobufCMessage *message);

/* Decode an untrusted FileDescriptorSet. NULL if it is malformed or nests too deeply. */
set_proto *descriptor_unpack(struct blob blob);

/* Standard base64 with padding, on one line. */
char *blob_base64(struct blob blob);
