#include "secrets.h"

#include <cell/internal/array.h>
#include <cell/internal/descriptor.h>
#include <stdio.h>
#include <stdlib.h>

#define DEPTH_MAX 100

struct field {
	uint32_t number, type;
	bool is_secret;
	bool is_data; /* it may hold values of rows */
	struct part type_name;
	const struct type *message; /* or NULL */
};

/* A message. A method counts as one with two fields: what it takes, and what it gives. */
struct type {
	const char *name;
	struct field *fields;
	size_t n_fields;
	bool has_secret; /* at any depth */
};

struct secrets {
	struct cell_arena *arena;
	struct type *types; /* sorted by name */
	size_t n_types;
	const struct type *any; /* google.protobuf.Any; or NULL */
};

/* --- reading schemas -------------------------------------------------------------------- */

static const char *name_of(struct secrets *s, const char *scope, const char *separator,
			   struct part it)
{
	const struct part name = descriptor_get(it, DESCRIPTOR_NAME);

	return cell_arena_printf(s->arena, "%s%s%.*s", scope, *scope ? separator : "",
				 (int)part_len(&name), (const char *)name.at);
}

static bool type_add(struct secrets *s, const struct type *type)
{
	struct type *added = array_push(s->arena, s->types, s->n_types);

	if (added)
		*added = *type;
	return added;
}

static bool field_add(struct secrets *s, struct type *to, struct field field)
{
	struct field *added = array_push(s->arena, to->fields, to->n_fields);

	if (added)
		*added = field;
	to->has_secret |= field.is_secret;
	return added;
}

/* Rows are bytes. But a condition or a statement has literals, and a result has numbers. */
static bool is_data(const char *message, struct part field)
{
	static const struct {
		const char *message, *field;
	} others[] = {
		{ "cell.table.v1.ScanRequest", "where" },
		{ "cell.table.v1.QueryRequest", "text" },
		{ "cell.query.v1.Request", "text" },
		{ "cell.query.v1.DescribeRequest", "text" },
		{ "cell.query.v1.Description", "error" },
		{ "cell.query.v1.Result", "name" },
		{ "cell.query.v1.Value", "integer" },
		{ "cell.query.v1.Value", "real" },
	};
	const struct part name = descriptor_get(field, DESCRIPTOR_NAME);

	for (size_t i = 0; i < sizeof others / sizeof *others; i++)
		if (strcmp(message, others[i].message) == 0 &&
		    part_is(&name, others[i].field))
			return true;
	return descriptor_get(field, DESCRIPTOR_FIELD_TYPE).value == FIELD_BYTES;
}

static struct field field_read(const char *message, struct part field)
{
	return (struct field){
		.number = (uint32_t)descriptor_get(field, DESCRIPTOR_FIELD_NUMBER).value,
		.type = (uint32_t)descriptor_get(field, DESCRIPTOR_FIELD_TYPE).value,
		.is_secret = descriptor_is_secret(
			descriptor_marks(field, DESCRIPTOR_FIELD_OPTIONS)),
		.is_data = is_data(message, field),
		.type_name = descriptor_get(field, DESCRIPTOR_FIELD_TYPE_NAME),
	};
}

static bool message_read(struct secrets *s, const char *scope, struct part message,
			 unsigned depth)
{
	struct type type = { .name = name_of(s, scope, ".", message) };

	if (!type.name)
		return false;
	descriptor_walk(field, message, DESCRIPTOR_MESSAGE_FIELD)
		if (!field_add(s, &type, field_read(type.name, field)))
			return false;
	descriptor_walk(nested, message, DESCRIPTOR_MESSAGE_NESTED)
		if (depth < DEPTH_MAX && !message_read(s, type.name, nested, depth + 1))
			return false;
	return type_add(s, &type);
}

static struct field side_read(struct part method, uint32_t side)
{
	return (struct field){ .type = FIELD_MESSAGE,
			       .type_name = descriptor_get(method, side) };
}

static bool service_read(struct secrets *s, const char *scope, struct part service)
{
	const char *name = name_of(s, scope, ".", service);

	if (!name)
		return false;
	descriptor_walk(method, service, DESCRIPTOR_SERVICE_METHOD) {
		struct type type = { .name = name_of(s, name, "/", method) };

		if (!type.name ||
		    !field_add(s, &type, side_read(method, DESCRIPTOR_METHOD_INPUT)) ||
		    !field_add(s, &type, side_read(method, DESCRIPTOR_METHOD_OUTPUT)) ||
		    !type_add(s, &type))
			return false;
	}
	return true;
}

static bool file_read(struct secrets *s, struct part file)
{
	const struct part package = descriptor_get(file, DESCRIPTOR_FILE_PACKAGE);
	const char *scope =
		cell_arena_strndup(s->arena, (const char *)package.at, part_len(&package));

	if (!scope)
		return false;
	descriptor_walk(message, file, DESCRIPTOR_FILE_MESSAGE)
		if (!message_read(s, scope, message, 0))
			return false;
	descriptor_walk(service, file, DESCRIPTOR_FILE_SERVICE)
		if (!service_read(s, scope, service))
			return false;
	return true;
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct type *)a)->name, ((const struct type *)b)->name);
}

static const struct type *type_find(const struct secrets *s, const char *name)
{
	return s->n_types ? bsearch(&(struct type){ .name = name }, s->types, s->n_types,
				    sizeof *s->types, by_name)
			  : NULL;
}

/* REFERENCE is ".cell.bank.v1.Deposit", or a URL that ends in such a name. */
static const struct type *type_named(const struct secrets *s, const struct part *reference)
{
	char name[1024], *slash;

	(void)snprintf(name, sizeof name, "%.*s", (int)part_len(reference),
		       (const char *)reference->at);
	slash = strrchr(name, '/');
	return type_find(s, slash ? slash + 1 : name + (*name == '.'));
}

/* Whether more types turned out to have a secret. An Any may hold every type. */
static bool spread(struct secrets *s)
{
	bool is_more = false, is_any = false;

	for (size_t i = 0; i < s->n_types; i++)
		is_any |= s->types[i].has_secret;
	for (struct type *type = s->types; type < s->types + s->n_types; type++) {
		bool has_secret = type == s->any && is_any;

		for (size_t i = 0; i < type->n_fields; i++)
			has_secret |= type->fields[i].message &&
				      type->fields[i].message->has_secret;
		is_more |= has_secret && !type->has_secret;
		type->has_secret |= has_secret;
	}
	return is_more;
}

struct secrets *secrets_new(struct cell_arena *arena,
			    const struct cell_service *const *services, size_t n)
{
	struct secrets *s = cell_arena_calloc(arena, 1, sizeof *s);

	if (!s)
		return NULL;
	s->arena = arena;
	for (size_t i = 0; i < n; i++)
		descriptor_walk(file,
				descriptor_of(services[i]->schema, services[i]->schema_len),
				DESCRIPTOR_SET_FILE)
			if (!file_read(s, file))
				return NULL;
	if (!s->types)
		return s;
	qsort(s->types, s->n_types, sizeof *s->types, by_name);
	s->any = type_find(s, "google.protobuf.Any");
	for (struct type *type = s->types; type < s->types + s->n_types; type++)
		for (size_t i = 0; i < type->n_fields; i++)
			if (type->fields[i].type == FIELD_MESSAGE)
				type->fields[i].message =
					type_named(s, &type->fields[i].type_name);
	while (spread(s))
		continue;
	return s;
}

/* --- blanking --------------------------------------------------------------------------- */

/* A walk may blank these beside secret fields. */
enum extent { EXTENT_MARKED, EXTENT_BYTES, EXTENT_ALL };

/* Zeros are valid bytes and packed numbers. A varint becomes a zero of its length. */
static void part_blank(const struct part *part, bool is_text)
{
	uint8_t *value = (uint8_t *)(uintptr_t)part->at;

	memset(value, part->wire == 0 ? 0x80 : is_text ? '*' : 0, part_len(part));
	if (part->wire == 0)
		value[part_len(part) - 1] = 0;
}

static const struct field *field_find(const struct type *type, uint32_t number)
{
	for (size_t i = 0; i < type->n_fields; i++)
		if (type->fields[i].number == number)
			return &type->fields[i];
	return NULL;
}

static void message_blank(const struct secrets *s, const struct type *type,
			  const struct part *message, enum extent extent, unsigned depth)
{
	const uint8_t *at = message->at;
	struct part part;

	if (extent == EXTENT_MARKED && !type->has_secret)
		return;
	while (depth < DEPTH_MAX && part_next_cut(&at, message->end, &part)) {
		const struct field *field = field_find(type, part.field);
		const struct type *inner = field ? field->message : NULL;
		bool is_secret = extent == EXTENT_ALL || !field || field->is_secret;

		if (type == s->any && part.field == 2) {
			const struct part url = part_find(message, 1);

			inner = type_named(s, &url);
			is_secret |= !inner;
		}
		if (inner && part.wire == 2)
			message_blank(s, inner, &part, is_secret ? EXTENT_ALL : extent,
				      depth + 1);
		else if (is_secret || (extent == EXTENT_BYTES && field->is_data))
			part_blank(&part, field && field->type == FIELD_STRING);
	}
	/* The rest is cut short, or makes no sense. */
	part_blank(&(struct part){ .wire = 2, .at = at, .end = message->end }, false);
}

void secrets_blank(const struct secrets *secrets, const char *method, unsigned flags,
		   uint8_t *bytes, size_t len)
{
	const struct type *sides = method ? type_find(secrets, method) : NULL;
	const struct type *type = sides ? sides->fields[flags & SECRETS_REPLY].message : NULL;
	const struct part message = { .wire = 2, .at = bytes, .end = bytes + len };

	if (type && !(flags & SECRETS_OPAQUE))
		message_blank(secrets, type, &message,
			      flags & SECRETS_BYTES ? EXTENT_BYTES : EXTENT_MARKED, 0);
	else if (!method || flags & SECRETS_BYTES || (type && type->has_secret))
		part_blank(&message, false);
}
