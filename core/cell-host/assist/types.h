/* The message types that the program has described. Pure. */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>

#include <excerpt.cell.h>

/* FieldDescriptorProto.Type */
enum field_type {
	FIELD_DOUBLE = 1,
	FIELD_FLOAT,
	FIELD_INT64,
	FIELD_UINT64,
	FIELD_INT32,
	FIELD_FIXED64,
	FIELD_FIXED32,
	FIELD_BOOL,
	FIELD_STRING,
	FIELD_GROUP,
	FIELD_MESSAGE,
	FIELD_BYTES,
	FIELD_UINT32,
	FIELD_ENUM,
	FIELD_SFIXED32,
	FIELD_SFIXED64,
	FIELD_SINT32,
	FIELD_SINT64
};

/* A message or an enum. */
struct type {
	const struct types *all;
	const char *name; /* the full one */
	const struct excerpt_message *message;
	const struct excerpt_enum *enumeration;
	bool is_proto3;
};

struct types {
	struct cell_bytes set; /* the FileDescriptorSet */
	struct type *at;
	size_t n;
};

/* Read SET into ARENA. Returns 0, CELL_INVALID_ARGUMENT or -ENOMEM. */
int types_read(const struct types **ret_types, struct cell_bytes set,
	       struct cell_arena *arena, struct cell_error *err);

/* NULL if there is none. NAME may begin with a dot. */
const struct type *types_find(const struct types *types, const char *name);

static inline bool field_is_repeated(const struct excerpt_field *field)
{
	return field->label == 3;
}

static inline bool field_is_secret(const struct excerpt_field *field)
{
	const struct excerpt_field_options *options = field->options;

	return options && (options->secret || options->debug_redact ||
			   (options->column && options->column->encrypted));
}
