#include "fileset.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/descriptor.h>
#include <google/protobuf/timestamp.cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * Messages describe themselves with names relative to their package, as they do not know
 * it: here they become absolute. What a message needs is found by walking its fields' types;
 * comments get the paths that say which element they are about.
 */

/* --- bytes that grow ------------------------------------------------------------------- */

struct bytes {
	uint8_t *at;
	size_t len, room;
	bool failed;
};

static uint8_t *bytes_room(struct bytes *bytes, size_t more)
{
	if (!bytes->failed && !array_reserve(bytes->at, bytes->room, bytes->len + more))
		bytes->failed = true;
	return bytes->failed ? NULL : bytes->at + bytes->len;
}

static void put_bytes(struct bytes *bytes, uint32_t field, const void *from, size_t len)
{
	uint8_t *out = bytes_room(bytes, len + 20);

	if (!out)
		return;
	out = cell_encode_varint(out, field << 3 | 2);
	bytes->len = (size_t)(cell_encode_bytes(out, from, len) - bytes->at);
}

static void put_text(struct bytes *bytes, uint32_t field, const char *text)
{
	put_bytes(bytes, field, text, strlen(text));
}

static void put_number(struct bytes *bytes, uint32_t field, uint64_t value)
{
	uint8_t *out = bytes_room(bytes, 20);

	if (!out)
		return;
	out = cell_encode_varint(out, field << 3);
	bytes->len = (size_t)(cell_encode_varint(out, value) - bytes->at);
}

/* PART becomes a field of BYTES, and is empty again. */
static void put_part(struct bytes *bytes, uint32_t field, struct bytes *part)
{
	put_bytes(bytes, field, part->at, part->len);
	bytes->failed |= part->failed;
	free(part->at);
	*part = (struct bytes){ .at = NULL };
}

/* --- reading what generated code says --------------------------------------------------- */

size_t fileset_append(uint8_t *set, size_t len, const uint8_t *more, size_t more_len)
{
	descriptor_walk(file, descriptor_of(more, more_len), DESCRIPTOR_SET_FILE) {
		size_t size = (size_t)(file.end - file.start);
		bool is_there = false;

		descriptor_walk(known, descriptor_of(set, len), DESCRIPTOR_SET_FILE)
			is_there |= (size_t)(known.end - known.start) == size &&
				    memcmp(known.start, file.start, size) == 0;
		if (is_there)
			continue;
		memcpy(set + len, file.start, size);
		len += size;
	}
	return len;
}

/* --- the file ----------------------------------------------------------------------------
 */

struct builder {
	const struct fileset_service *service;
	char package[256];
	char file_name[300];
	const struct cell_message_type *messages[FILESET_TYPES_MAX];
	size_t n_messages;
	const struct cell_enum_schema *enums[FILESET_TYPES_MAX];
	size_t n_enums;
	/* Of other cells: one message for each file that is imported. */
	const struct cell_message_type *imported[FILESET_TYPES_MAX];
	size_t n_imported;
	bool uses_common, uses_time;
	struct bytes info;        /* a SourceCodeInfo */
	struct bytes definitions; /* a set: the files that define marks, and imports */
	struct cell_error *err;
};

static void put_raw(struct bytes *out, const void *from, size_t len)
{
	uint8_t *to = bytes_room(out, len);

	if (to)
		memcpy(to, from, len);
	out->len += to ? len : 0;
}

static struct part part_of(const char *text)
{
	return descriptor_of(text, strlen(text));
}

static void define(struct builder *b, const struct cell_message_type *type)
{
	struct bytes *set = &b->definitions;

	if (type && type->schema && bytes_room(set, type->schema->descriptor_len))
		set->len = fileset_append(set->at, set->len, type->schema->descriptor,
					  type->schema->descriptor_len);
}

/*
 * OPTIONS and the marks of NAME and FIELD become the field NUMBER of OUT, unless there are
 * none. NAME is a message if IS_MESSAGE, else a method, or empty for the service.
 */
static void put_options(struct builder *b, struct bytes *out, uint32_t number,
			struct bytes options, bool is_message, struct part name,
			struct part field)
{
	for (size_t i = 0; i < b->service->n_marks; i++) {
		const struct cell_linked_mark *mark = b->service->marks[i];

		if (is_message != (!*mark->service && *mark->name) ||
		    !part_is(&name, mark->name) || !part_is(&field, mark->field))
			continue;
		put_raw(&options, mark->option, mark->option_len);
		define(b, mark->definition);
	}
	if (options.len || options.failed)
		put_part(out, number, &options);
}

static void put_field(struct builder *b, struct bytes *out, struct part field,
		      struct part message)
{
	struct bytes inside = { .at = NULL };

	descriptor_walk(part, field, 0) {
		char name[512];

		if (part.field != DESCRIPTOR_FIELD_TYPE_NAME || *part.at == '.') {
			put_raw(&inside, part.start, (size_t)(part.end - part.start));
			continue;
		}
		(void)snprintf(name, sizeof name, ".%s.%.*s", b->package,
			       (int)part_len(&part), (const char *)part.at);
		put_text(&inside, DESCRIPTOR_FIELD_TYPE_NAME, name);
	}
	put_options(b, &inside, DESCRIPTOR_FIELD_OPTIONS, (struct bytes){ .at = NULL }, true,
		    message, descriptor_get(field, DESCRIPTOR_NAME));
	put_part(out, DESCRIPTOR_MESSAGE_FIELD, &inside);
}

/* A DescriptorProto with absolute names. Entries of maps are one level deeper, no more is. */
static void put_message(struct builder *b, struct bytes *out, uint32_t number,
			struct part message)
{
	const bool is_nested = number == DESCRIPTOR_MESSAGE_NESTED;
	const struct part name =
		is_nested ? part_of("") : descriptor_get(message, DESCRIPTOR_NAME);
	struct bytes inside = { .at = NULL };

	descriptor_walk(part, message, 0) {
		if (part.field == DESCRIPTOR_MESSAGE_FIELD)
			put_field(b, &inside, part, name);
		else if (part.field == DESCRIPTOR_MESSAGE_NESTED && !is_nested)
			put_message(b, &inside, DESCRIPTOR_MESSAGE_NESTED, part);
		else
			put_raw(&inside, part.start, (size_t)(part.end - part.start));
	}
	put_options(b, &inside, DESCRIPTOR_MESSAGE_OPTIONS, (struct bytes){ .at = NULL },
		    true, name, part_of(""));
	put_part(out, number, &inside);
}

static bool is_common(const struct cell_message_type *type)
{
	return strncmp(type->name, "cell.common.v1.", 15) == 0;
}

/* Each file of the program describes for itself the messages and enums that it uses. */
static bool is_same(const uint8_t *a, size_t a_len, const uint8_t *b, size_t b_len)
{
	return a_len == b_len && memcmp(a, b, a_len) == 0;
}

/* The description of a message of another cell is a set: its file, and what that imports. */
static struct part set_of(const struct cell_message_type *type)
{
	return descriptor_of(type->schema->descriptor, type->schema->descriptor_len);
}

/* The name of the file that defines such a message; empty if its set lacks it. */
static struct part file_name_of(const struct cell_message_type *type)
{
	struct part message;

	descriptor_walk(file, set_of(type), DESCRIPTOR_SET_FILE) {
		const struct part alone =
			descriptor_of(file.start, (size_t)(file.end - file.start));

		if (descriptor_lookup(alone, DESCRIPTOR_FILE_MESSAGE, type->name, &message))
			return descriptor_get(file, DESCRIPTOR_NAME);
	}
	return part_of("");
}

static bool is_same_text(struct part a, struct part b)
{
	return part_len(&a) == part_len(&b) &&
	       (!part_len(&a) || memcmp(a.at, b.at, part_len(&a)) == 0);
}

static int add_import(struct builder *b, const struct cell_message_type *type)
{
	const struct part name = file_name_of(type);
	struct part file;

	if (descriptor_named(set_of(type), DESCRIPTOR_SET_FILE, b->file_name, &file))
		return cell_fail(b->err, CELL_ALREADY_EXISTS,
				 "%s: the message %s needs a file %s, as this service does; "
				 "use a message of your own in its place",
				 b->service->full_name, type->name, b->file_name);
	for (size_t i = 0; i < b->n_imported; i++)
		if (is_same_text(file_name_of(b->imported[i]), name))
			return 0;
	if (b->n_imported == FILESET_TYPES_MAX)
		return cell_fail(b->err, CELL_RESOURCE_EXHAUSTED, "%s: more than %d imports",
				 b->service->full_name, FILESET_TYPES_MAX);
	b->imported[b->n_imported++] = type;
	return 0;
}

static int add_enum(struct builder *b, const struct cell_enum_schema *one)
{
	for (size_t i = 0; i < b->n_enums; i++) {
		if (strcmp(b->enums[i]->name, one->name) != 0)
			continue;
		if (is_same(b->enums[i]->descriptor, b->enums[i]->descriptor_len,
			    one->descriptor, one->descriptor_len))
			return 0;
		return cell_fail(b->err, CELL_ALREADY_EXISTS, "%s: two enums are called '%s'",
				 b->service->full_name, one->name);
	}
	if (b->n_enums == FILESET_TYPES_MAX)
		return cell_fail(b->err, CELL_RESOURCE_EXHAUSTED, "%s: more than %d enums",
				 b->service->full_name, FILESET_TYPES_MAX);
	b->enums[b->n_enums++] = one;
	return 0;
}

/* Messages that were added bring theirs when their turn comes: no recursion. */
static int add_message(struct builder *b, const struct cell_message_type *type)
{
	if (is_common(type)) {
		b->uses_common = true;
		return 0;
	}
	if (strcmp(type->name, protobuf_timestamp_type.name) == 0) {
		b->uses_time = true;
		define(b, &protobuf_timestamp_type);
		return 0;
	}
	if (type->schema && !type->schema->n_docs && strchr(type->name, '.'))
		return add_import(b, type);
	if (!type->schema || strchr(type->name, '.'))
		return cell_fail(b->err, CELL_INVALID_ARGUMENT,
				 "%s: message '%s' is not described in this program",
				 b->service->full_name, type->name);
	for (size_t i = 0; i < b->n_messages; i++) {
		const struct cell_message_schema *known = b->messages[i]->schema;

		if (strcmp(b->messages[i]->name, type->name) != 0)
			continue;
		if (is_same(known->descriptor, known->descriptor_len,
			    type->schema->descriptor, type->schema->descriptor_len))
			return 0;
		return cell_fail(b->err, CELL_ALREADY_EXISTS,
				 "%s: two messages are called '%s'; rename one",
				 b->service->full_name, type->name);
	}
	if (b->n_messages == FILESET_TYPES_MAX)
		return cell_fail(b->err, CELL_RESOURCE_EXHAUSTED, "%s: more than %d messages",
				 b->service->full_name, FILESET_TYPES_MAX);
	b->messages[b->n_messages++] = type;
	return 0;
}

static int collect(struct builder *b)
{
	int r = 0;

	for (size_t i = 0; i < b->service->n_methods && r == 0; i++) {
		r = add_message(b, b->service->methods[i]->method.in);
		if (r == 0)
			r = add_message(b, b->service->methods[i]->method.out);
	}
	for (size_t i = 0; i < b->n_messages && r == 0; i++) {
		const struct cell_message_schema *schema = b->messages[i]->schema;

		for (size_t j = 0; j < schema->n_messages && r == 0; j++)
			r = add_message(b, schema->messages[j]);
		for (size_t j = 0; j < schema->n_enums && r == 0; j++)
			r = add_enum(b, schema->enums[j]);
	}
	return r;
}

/* DOC is about the element at PATH; protoc begins lines with the space behind "//". */
static void put_doc(struct builder *b, const uint32_t *path, size_t n, const char *doc)
{
	static const uint8_t nowhere[] = { 0, 0, 0 };
	struct bytes location = { .at = NULL };
	uint8_t packed[4 * 5], *end = packed;
	struct bytes text = { .at = NULL };

	if (!doc || !*doc)
		return;
	for (size_t i = 0; i < n; i++)
		end = cell_encode_varint(end, path[i]);
	put_bytes(&location, DESCRIPTOR_LOCATION_PATH, packed, (size_t)(end - packed));
	put_bytes(&location, DESCRIPTOR_LOCATION_SPAN, nowhere, sizeof nowhere);
	while (*doc) {
		size_t len = strcspn(doc, "\n");
		uint8_t *out = bytes_room(&text, len + 2);

		if (out) {
			*out = ' ';
			memcpy(out + 1, doc, len);
			out[len + 1] = '\n';
			text.len += len + 2;
		}
		doc += len + (doc[len] == '\n');
	}
	put_part(&location, DESCRIPTOR_LOCATION_LEADING, &text);
	put_part(&b->info, DESCRIPTOR_INFO_LOCATION, &location);
}

/* The docs of element INDEX of the file's list NUMBER, and of the elements of its list INNER. */
static void put_docs(struct builder *b, uint32_t number, uint32_t index, uint32_t inner,
		     const char *const *docs, size_t n)
{
	for (size_t i = 0; docs && i < n; i++) {
		const uint32_t path[] = { number, index, inner, (uint32_t)i - 1 };

		put_doc(b, path, i == 0 ? 2 : 4, docs[i]);
	}
}

static void put_type(struct builder *b, struct bytes *out, uint32_t field,
		     const struct cell_message_type *type)
{
	char name[512];

	if (strchr(type->name, '.'))
		(void)snprintf(name, sizeof name, ".%s", type->name);
	else
		(void)snprintf(name, sizeof name, ".%s.%s", b->package, type->name);
	put_text(out, field, name);
}

static void put_service(struct builder *b, struct bytes *file)
{
	const struct fileset_service *service = b->service;
	const uint32_t path[] = { DESCRIPTOR_FILE_SERVICE, 0 };
	struct bytes out = { .at = NULL };

	put_text(&out, DESCRIPTOR_NAME, strrchr(service->full_name, '.') + 1);
	put_doc(b, path, 2, service->doc);
	for (size_t i = 0; i < service->n_methods; i++) {
		const uint32_t down[] = { DESCRIPTOR_FILE_SERVICE, 0,
					  DESCRIPTOR_SERVICE_METHOD, (uint32_t)i };
		const struct cell_method *method = &service->methods[i]->method;
		struct bytes one = { .at = NULL }, options = { .at = NULL };

		put_text(&one, DESCRIPTOR_NAME, method->name);
		put_type(b, &one, DESCRIPTOR_METHOD_INPUT, method->in);
		put_type(b, &one, DESCRIPTOR_METHOD_OUTPUT, method->out);
		if (method->flags & CELL_METHOD_IDEMPOTENT)
			put_number(&options, MARK_IDEMPOTENCY, DESCRIPTOR_IDEMPOTENT);
		put_options(b, &one, DESCRIPTOR_METHOD_OPTIONS, options, false,
			    part_of(method->name), part_of(""));
		if (method->flags & CELL_METHOD_CLIENT_STREAM)
			put_number(&one, DESCRIPTOR_METHOD_CLIENT_STREAMS, 1);
		if (method->flags & CELL_METHOD_SERVER_STREAM)
			put_number(&one, DESCRIPTOR_METHOD_SERVER_STREAMS, 1);
		put_part(&out, DESCRIPTOR_SERVICE_METHOD, &one);
		put_doc(b, down, 4, service->methods[i]->doc);
	}
	put_options(b, &out, DESCRIPTOR_SERVICE_OPTIONS, (struct bytes){ .at = NULL }, false,
		    part_of(""), part_of(""));
	put_part(file, DESCRIPTOR_FILE_SERVICE, &out);
}

/* Find the file of SET with the name and the package of WANTED. */
static bool file_find(struct part set, struct part wanted, struct part *ret)
{
	descriptor_walk(file, set, DESCRIPTOR_SET_FILE)
		if (is_same_text(descriptor_get(file, DESCRIPTOR_NAME),
				 descriptor_get(wanted, DESCRIPTOR_NAME)) &&
		    is_same_text(descriptor_get(file, DESCRIPTOR_FILE_PACKAGE),
				 descriptor_get(wanted, DESCRIPTOR_FILE_PACKAGE))) {
			*ret = file;
			return true;
		}
	return false;
}

/* Without its services: clients and the front door must not take them for ours. */
static void put_imported_file(struct builder *b, const struct bytes *set, struct part file)
{
	const struct part served = descriptor_of(b->service->served, b->service->served_len);
	struct bytes copy = { .at = NULL };
	struct part known;

	if (file_find(descriptor_of(set->at, set->len), file, &known) ||
	    file_find(descriptor_of(b->definitions.at, b->definitions.len), file, &known))
		return;
	if (file_find(served, file, &known)) {
		put_bytes(&b->definitions, DESCRIPTOR_SET_FILE, known.at, part_len(&known));
		return;
	}
	descriptor_walk(part, file, 0)
		if (part.field != DESCRIPTOR_FILE_SERVICE)
			put_raw(&copy, part.start, (size_t)(part.end - part.start));
	put_part(&b->definitions, DESCRIPTOR_SET_FILE, &copy);
}

/* SET has the files that stand before the definitions. OWN is the service's file. */
static void put_imports(struct builder *b, const struct bytes *set, struct bytes *own)
{
	for (size_t i = 0; i < b->n_imported; i++) {
		const struct part name = file_name_of(b->imported[i]);

		put_bytes(own, DESCRIPTOR_FILE_DEPENDENCY, name.at, part_len(&name));
		descriptor_walk(file, set_of(b->imported[i]), DESCRIPTOR_SET_FILE)
			put_imported_file(b, set, file);
	}
}

/* "bank.proto" of "cell.bank.v1" */
static void file_name_make(struct builder *b)
{
	const char *dot = strchr(b->package, '.');
	const char *noun = dot ? dot + 1 : b->package;

	(void)snprintf(b->file_name, sizeof b->file_name, "%.*s.proto",
		       (int)strcspn(noun, "."), noun);
}

static void put_file(struct builder *b, struct bytes *set)
{
	struct bytes file = { .at = NULL };

	put_text(&file, DESCRIPTOR_NAME, b->file_name);
	put_text(&file, DESCRIPTOR_FILE_PACKAGE, b->package);
	if (b->uses_common)
		put_text(&file, DESCRIPTOR_FILE_DEPENDENCY, "common.proto");
	if (b->uses_time)
		put_text(&file, DESCRIPTOR_FILE_DEPENDENCY,
			 "google/protobuf/timestamp.proto");
	for (size_t i = 0; i < b->n_messages; i++) {
		const struct cell_message_schema *schema = b->messages[i]->schema;

		put_message(b, &file, DESCRIPTOR_FILE_MESSAGE,
			    descriptor_of(schema->descriptor, schema->descriptor_len));
		put_docs(b, DESCRIPTOR_FILE_MESSAGE, (uint32_t)i, DESCRIPTOR_MESSAGE_FIELD,
			 schema->docs, schema->n_docs);
	}
	for (size_t i = 0; i < b->n_enums; i++) {
		put_bytes(&file, DESCRIPTOR_FILE_ENUM, b->enums[i]->descriptor,
			  b->enums[i]->descriptor_len);
		put_docs(b, DESCRIPTOR_FILE_ENUM, (uint32_t)i, DESCRIPTOR_ENUM_VALUE,
			 b->enums[i]->docs, b->enums[i]->n_docs);
	}
	put_service(b, &file);
	put_imports(b, set, &file);
	put_part(&file, DESCRIPTOR_FILE_SOURCE_INFO, &b->info);
	put_text(&file, DESCRIPTOR_FILE_SYNTAX, "proto3");
	if (b->definitions.len)
		put_raw(set, b->definitions.at, b->definitions.len);
	set->failed |= b->definitions.failed;
	put_part(set, DESCRIPTOR_SET_FILE, &file);
}

static int name_clashes(const struct builder *b)
{
	const char *own = strrchr(b->service->full_name, '.') + 1;

	for (size_t i = 0; i < b->n_messages; i++)
		if (strcmp(b->messages[i]->name, own) == 0)
			return cell_fail(b->err, CELL_ALREADY_EXISTS,
					 "%s: the service and a message have one name; rename one",
					 b->service->full_name);
	return 0;
}

int fileset_build(const struct fileset_service *service, const uint8_t *common,
		  size_t common_len, struct cell_arena *arena, const uint8_t **ret_bytes,
		  size_t *ret_len, struct cell_error *err)
{
	struct builder *b = calloc(1, sizeof *b);
	const char *dot = strrchr(service->full_name, '.');
	struct bytes set = { .at = NULL };
	uint8_t *copy;
	int r;

	if (!b)
		return cell_fail(err, -ENOMEM, "the schema of %s", service->full_name);
	b->service = service;
	b->err = err;
	if (!dot || (size_t)(dot - service->full_name) >= sizeof b->package) {
		r = cell_fail(err, CELL_INVALID_ARGUMENT, "'%s' is not a full service name",
			      service->full_name);
	} else {
		memcpy(b->package, service->full_name, (size_t)(dot - service->full_name));
		file_name_make(b);
		r = collect(b);
	}
	if (r == 0)
		r = name_clashes(b);
	if (r == 0) {
		if (b->uses_common)
			put_bytes(&set, DESCRIPTOR_SET_FILE, common, common_len);
		put_file(b, &set);
		copy = set.failed ? NULL : cell_arena_alloc(arena, set.len);
		if (copy) {
			memcpy(copy, set.at, set.len);
			*ret_bytes = copy;
			*ret_len = set.len;
		} else {
			r = cell_fail(err, -ENOMEM, "the schema of %s", service->full_name);
		}
	}
	free(set.at);
	free(b->info.at);
	free(b->definitions.at);
	free(b);
	return r;
}
