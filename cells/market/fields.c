#include "fields.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/personal_numbers.h>
#include <cell/internal/text.h>

#define ENUM_VALUE_NUMBER 2

/* The arguments for "%.*s". */
#define TEXT(part) (int)part_len(&(part)), (const char *)(part).at

static const char *const scalars[] = {
	[FIELD_DOUBLE] = "double",     [FIELD_FLOAT] = "float",
	[FIELD_INT64] = "int64",       [FIELD_UINT64] = "uint64",
	[FIELD_INT32] = "int32",       [FIELD_FIXED64] = "fixed64",
	[FIELD_FIXED32] = "fixed32",   [FIELD_BOOL] = "bool",
	[FIELD_STRING] = "string",     [FIELD_BYTES] = "bytes",
	[FIELD_UINT32] = "uint32",     [FIELD_SFIXED32] = "sfixed32",
	[FIELD_SFIXED64] = "sfixed64", [FIELD_SINT32] = "sint32",
	[FIELD_SINT64] = "sint64",
};

struct type {
	const char *label; /* without the package, which a C struct does not have */
	struct part descriptor;
	bool is_enum;
	struct shape *shape; /* type_add() sets it */
};

struct reader {
	struct part set, method; /* without a method, both are the set */
	struct cell_arena *arena;
	struct cell_error *err;
	struct type *types;
	const char **lines;
	size_t n_types, n_lines;
};

/* ---- types ---- */

static bool file_find(const struct reader *it, struct part file, struct type *type)
{
	const char *name = type->label, *dot = strrchr(name, '.');
	struct part outer;

	if (!type->is_enum)
		return descriptor_named(file, DESCRIPTOR_FILE_MESSAGE, name,
					&type->descriptor);
	if (!dot)
		return descriptor_named(file, DESCRIPTOR_FILE_ENUM, name, &type->descriptor);
	name = cell_arena_strndup(it->arena, name, (size_t)(dot - name));
	return name && descriptor_named(file, DESCRIPTOR_FILE_MESSAGE, name, &outer) &&
	       descriptor_named(outer, DESCRIPTOR_MESSAGE_ENUM, dot + 1, &type->descriptor);
}

/* NULL if NAME is in another package than FILE. */
static const char *name_in_file(struct part file, const char *name)
{
	const struct part package = descriptor_get(file, DESCRIPTOR_FILE_PACKAGE);
	const size_t len = part_len(&package);

	if (!len)
		return name;
	if (strlen(name) <= len || memcmp(name, package.at, len) != 0 || name[len] != '.')
		return NULL;
	return name + len + 1;
}

/* NAME is full, or else it is in the file of the element FROM. */
static int type_find(const struct reader *it, const char *name, struct part from,
		     struct type *type)
{
	name += *name == '.';
	/* These never change, and a C program may have no descriptors of them. */
	if (starts_with(name, "google.protobuf.") ||
	    strcmp(name, "cell.common.v1.Empty") == 0) {
		*type = (struct type){ .label = name, .descriptor = descriptor_of(NULL, 0) };
		return 0;
	}
	descriptor_walk(file, it->set, DESCRIPTOR_SET_FILE) {
		type->label = name_in_file(file, name);
		if (!type->label && file.at <= from.at && from.at < file.end)
			type->label = name;
		if (type->label && file_find(it, file, type))
			return 0;
	}
	return cell_fail(it->err, CELL_INVALID_ARGUMENT, "the schema has no type '%.100s'",
			 name);
}

static int type_add(struct reader *it, struct type *type)
{
	struct type *slot;

	for (size_t i = 0; i < it->n_types; i++)
		if (it->types[i].descriptor.at == type->descriptor.at &&
		    strcmp(it->types[i].label, type->label) == 0) {
			*type = it->types[i];
			return 0;
		}
	type->shape = cell_arena_calloc(it->arena, 1, sizeof *type->shape);
	slot = array_push(it->arena, it->types, it->n_types);
	if (!slot || !type->shape)
		return no_memory(it->err, "a type");
	*slot = *type;
	return 0;
}

/* ---- lines ---- */

static int line_add(struct reader *it, const char *line)
{
	const char **slot = array_push(it->arena, it->lines, it->n_lines);

	if (!line || !slot)
		return no_memory(it->err, "a field");
	*slot = line;
	return 0;
}

static int field_type_read(struct reader *it, struct part field, struct type *ret_type)
{
	const uint64_t kind = descriptor_get(field, DESCRIPTOR_FIELD_TYPE).value;
	const char *name;
	int r;

	*ret_type = (struct type){ .is_enum = kind == FIELD_ENUM };
	if (kind <= FIELD_SINT64 && scalars[kind]) {
		ret_type->label = scalars[kind];
		return 0;
	}
	r = descriptor_text(field, DESCRIPTOR_FIELD_TYPE_NAME, it->arena, &name, it->err);
	if (r < 0)
		return r;
	return type_find(it, name, field, ret_type) ?: type_add(it, ret_type);
}

static const char *field_prefix(struct part field)
{
	if (descriptor_get(field, DESCRIPTOR_FIELD_LABEL).value == DESCRIPTOR_REPEATED)
		return "repeated ";
	return descriptor_get(field, DESCRIPTOR_FIELD_PROTO3_OPTIONAL).value ? "optional "
									     : "";
}

static int shape_add(struct reader *it, struct shape *outer, struct part field,
		     const struct shape *inner)
{
	struct shape_field *slot = array_push(it->arena, outer->fields, outer->n_fields);

	if (!slot)
		return no_memory(it->err, "a field");
	*slot = (struct shape_field){
		.number = descriptor_get(field, DESCRIPTOR_FIELD_NUMBER).value,
		.kind = descriptor_get(field, DESCRIPTOR_FIELD_TYPE).value,
		.is_repeated = descriptor_get(field, DESCRIPTOR_FIELD_LABEL).value ==
			       DESCRIPTOR_REPEATED,
		.message = inner,
	};
	return 0;
}

static int field_read(struct reader *it, struct type outer, struct part field)
{
	const struct part name = descriptor_get(field, DESCRIPTOR_NAME);
	const int number = (int)descriptor_get(field, DESCRIPTOR_FIELD_NUMBER).value;
	struct type type;
	int r;

	if (descriptor_mark(descriptor_marks(field, DESCRIPTOR_FIELD_OPTIONS), MARK_PII)
		    .field)
		return cell_fail(it->err, CELL_FAILED_PRECONDITION,
				 "%s.%.*s has personal data, which another mesh would see",
				 outer.label, TEXT(name));
	r = field_type_read(it, field, &type)
		    ?: shape_add(it, outer.shape, field, type.shape);
	if (r < 0)
		return r;
	return line_add(it, cell_arena_printf(it->arena, "%s.%.*s = %d (%s%s)", outer.label,
					      TEXT(name), number, field_prefix(field),
					      type.label));
}

static int value_read(struct reader *it, const char *outer, struct part value)
{
	const struct part name = descriptor_get(value, DESCRIPTOR_NAME);
	const int number = (int)descriptor_get(value, ENUM_VALUE_NUMBER).value;

	return line_add(it, cell_arena_printf(it->arena, "%s.%.*s = %d", outer, TEXT(name),
					      number));
}

static int type_read(struct reader *it, struct type type)
{
	/* DESCRIPTOR_ENUM_VALUE is the same number. */
	descriptor_walk(member, type.descriptor, DESCRIPTOR_MESSAGE_FIELD) {
		const int r = type.is_enum ? value_read(it, type.label, member)
					   : field_read(it, type, member);

		if (r < 0)
			return r;
	}
	return 0;
}

static int root_add(struct reader *it, const char *name, const char *label)
{
	struct type type = { 0 };
	const int r = type_find(it, name, it->method, &type);

	type.label = label;
	return r ?: type_add(it, &type);
}

static int roots_read(struct reader *it, const char *input, const char *output,
		      struct fields *ret_fields)
{
	int r;

	if (!descriptor_is_valid(it->set))
		return cell_fail(it->err, CELL_INVALID_ARGUMENT,
				 "the schema is no FileDescriptorSet");
	r = root_add(it, input, "request") ?: root_add(it, output, "reply");
	/* The list grows meanwhile. */
	for (size_t i = 0; r == 0 && i < it->n_types; i++)
		r = type_read(it, it->types[i]);
	if (r < 0)
		return r;
	strings_sort(it->lines, it->n_lines);
	*ret_fields = (struct fields){ .lines = it->lines,
				       .n = it->n_lines,
				       .reply = it->types[1].shape };
	return 0;
}

int fields_read(struct part set, const char *input, const char *output,
		struct cell_arena *arena, struct fields *ret_fields, struct cell_error *err)
{
	struct reader it = { .set = set, .method = set, .arena = arena, .err = err };

	return roots_read(&it, input, output, ret_fields);
}

int fields_of_method(struct part set, struct part method, struct cell_arena *arena,
		     struct fields *ret_fields, struct cell_error *err)
{
	struct reader it = { .set = set, .method = method, .arena = arena, .err = err };
	const char *input = "", *output = "";
	const int r = descriptor_text(method, DESCRIPTOR_METHOD_INPUT, arena, &input, err)
			      ?: descriptor_text(method, DESCRIPTOR_METHOD_OUTPUT, arena,
						 &output, err);

	return r ?: roots_read(&it, input, output, ret_fields);
}

const char *fields_find_missing(struct fields offered, struct fields wanted)
{
	for (size_t i = 0; i < wanted.n; i++)
		if (!offered.n || !bsearch(&wanted.lines[i], offered.lines, offered.n,
					   sizeof *offered.lines, strings_compare))
			return wanted.lines[i];
	return NULL;
}
