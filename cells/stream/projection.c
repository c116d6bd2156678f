#include "projection.h"

#include <cell/cell.h>
#include <cell/internal/descriptor_numbers.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <string.h>

#define TYPE_NAME      "Projection"
#define NAME_MAX_BYTES 128
/* Of a field's descriptor, beside its name. */
#define FIELD_BYTES    16
#define LABEL_OPTIONAL 1

/* 0 if a projection cannot have KIND. */
static enum field_type type_of(const char *kind)
{
	static const char *const kinds[] = {
		[FIELD_BOOL] = "bool",     [FIELD_INT32] = "int32",
		[FIELD_INT64] = "int64",   [FIELD_UINT32] = "uint32",
		[FIELD_UINT64] = "uint64", [FIELD_STRING] = "string",
		[FIELD_BYTES] = "bytes",
	};

	for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
		if (kinds[i] && strcmp(kinds[i], kind) == 0)
			return (enum field_type)i;
	return 0;
}

static uint8_t *number_put(uint8_t *out, unsigned member, uint64_t value)
{
	return cell_encode_varint(cell_encode_varint(out, member << 3), value);
}

static uint8_t *name_put(uint8_t *out, const char *name)
{
	return cell_encode_string(cell_encode_varint(out, DESCRIPTOR_NAME << 3 | 2), name);
}

static uint8_t *field_put(uint8_t *out, const struct stream_field *field, size_t number)
{
	uint8_t bytes[NAME_MAX_BYTES + FIELD_BYTES], *end = name_put(bytes, field->path);

	end = number_put(end, DESCRIPTOR_FIELD_NUMBER, number);
	end = number_put(end, DESCRIPTOR_FIELD_LABEL, LABEL_OPTIONAL);
	end = number_put(end, DESCRIPTOR_FIELD_TYPE, type_of(field->kind));
	out = cell_encode_varint(out, DESCRIPTOR_MESSAGE_FIELD << 3 | 2);
	return cell_encode_bytes(out, bytes, (size_t)(end - bytes));
}

static int fields_check(struct cell_call *call, struct fields fields)
{
	if (fields.n > PROJECTION_FIELDS_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "%zu fields, limit %d",
				   fields.n, PROJECTION_FIELDS_MAX);
	for (const struct stream_field *it = fields.items; it < fields.items + fields.n; it++)
		if (!type_of(it->kind) || strchr(it->path, '.') ||
		    strlen(it->path) > NAME_MAX_BYTES)
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "the field '%.60s' (%.30s) cannot be followed",
					   it->path, it->kind);
	return 0;
}

int projection_make(struct cell_call *call, struct fields fields, struct schema **ret_schema,
		    const struct schema_message **ret_type)
{
	struct cell_bytes message, set;
	const struct stream_schema_file file = { .name = "projection.proto",
						 .n_messages = 1,
						 .messages = &message,
						 .syntax = "proto3" };
	uint8_t *bytes, *end;
	int r = fields_check(call, fields);

	if (r < 0)
		return r;
	bytes = cell_arena_calloc(cell_arena(call), fields.n + 1,
				  NAME_MAX_BYTES + FIELD_BYTES);
	if (!bytes)
		return no_memory(cell_error_slot(call), "%zu fields", fields.n);
	end = name_put(bytes, TYPE_NAME);
	for (size_t i = 0; i < fields.n; i++)
		end = field_put(end, &fields.items[i], i + 1);
	message = (struct cell_bytes){ .len = (size_t)(end - bytes), .at = bytes };
	set = message_encode(cell_arena(call), &stream_schema_type,
			     &(struct stream_schema){ .n_files = 1, .files = &file });
	if (!set.at)
		return no_memory(cell_error_slot(call), "%zu fields", fields.n);
	r = schema_parse(ret_schema, set.at, set.len, NULL, 0, cell_error_slot(call));
	if (r == 0)
		*ret_type = schema_message(*ret_schema, TYPE_NAME);
	return r;
}
