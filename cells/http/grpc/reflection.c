#include "reflection.h"

#include "google/protobuf/descriptor.pb-c.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/json/schema.h>
#include <cell/internal/text.h>

typedef Google__Protobuf__FileDescriptorProto FileProto;
typedef Google__Protobuf__ServiceDescriptorProto ServiceProto;

/* The shown parts of all cells' files that have one name and package. */
struct shown_file {
	FileProto proto;
	const struct schema_file *first;
};

/* A service, or a type that is in no message. Types in a message are shown with it. */
struct shown_symbol {
	const char *name;
	struct shown_file *file;
	const struct schema_message *message; /* or NULL */
	ServiceProto *service;                /* or NULL */
};

#define append(reflection, items, n, item)                                                   \
	do {                                                                                 \
		if (array_push((reflection)->arena, items, n))                               \
			(items)[(n)-1] = (item);                                             \
		else                                                                         \
			(reflection)->failed = true;                                         \
	} while (0)

/* Whether NAME is OUTER, or something in it. */
static bool is_within(const char *name, const char *outer)
{
	const char *rest = text_after(name, outer);

	return rest && (!*rest || *rest == '.');
}

static const struct shown_symbol *symbol_find(const struct reflection *r, const char *name)
{
	for (size_t i = 0; i < r->n_symbols; i++)
		if (is_within(name, r->symbols[i].name))
			return &r->symbols[i];
	return NULL;
}

static struct shown_file *file_find(const struct reflection *r, const char *name)
{
	for (size_t i = 0; i < r->n_files; i++)
		if (strcmp(r->files[i]->proto.name, name) == 0)
			return r->files[i];
	return NULL;
}

/* NULL without memory. */
static struct shown_file *file_show(struct reflection *r, const struct schema_file *source)
{
	const FileProto *proto = source->descriptor;
	struct shown_file *file;
	char *name;

	for (size_t i = 0; i < r->n_files; i++)
		if (strcmp(r->files[i]->first->name, source->name) == 0 &&
		    strcmp(r->files[i]->first->package, source->package) == 0)
			return r->files[i];
	/* Two cells may each have a common.proto. */
	name = file_find(r, source->name)
		       ? cell_arena_printf(r->arena, "%s/%s", source->package, source->name)
		       : cell_arena_strdup(r->arena, source->name);
	file = name ? cell_arena_alloc(r->arena, sizeof *file) : NULL;
	r->failed |= !file;
	if (!file)
		return NULL;
	*file = (struct shown_file){ GOOGLE__PROTOBUF__FILE_DESCRIPTOR_PROTO__INIT, source };
	file->proto.name = name;
	file->proto.package = proto->package;
	file->proto.syntax = proto->syntax;
	append(r, r->files, r->n_files, file);
	return file;
}

/* Show the type of SOURCE that has NAME, or has it inside. NULL if there is none. */
static struct shown_file *type_show(struct reflection *r, const struct schema_file *source,
				    const char *name)
{
	const FileProto *proto = source->descriptor;
	struct shown_symbol symbol = { 0 };
	size_t m = 0, e = 0;

	while (m < source->n_messages && !is_within(name, source->messages[m].name))
		m++;
	while (e < source->n_enums && strcmp(name, source->enums[e].name) != 0)
		e++;
	if ((m == source->n_messages && e == source->n_enums) ||
	    !(symbol.file = file_show(r, source)))
		return NULL;
	if (m < source->n_messages) {
		symbol.message = &source->messages[m];
		append(r, symbol.file->proto.message_type, symbol.file->proto.n_message_type,
		       proto->message_type[m]);
	} else {
		append(r, symbol.file->proto.enum_type, symbol.file->proto.n_enum_type,
		       proto->enum_type[e]);
	}
	symbol.name = symbol.message ? symbol.message->name : source->enums[e].name;
	append(r, r->symbols, r->n_symbols, symbol);
	return symbol.file;
}

/* Show the type NAME of SCHEMA, and let USER import its file. */
static void type_use(struct reflection *r, struct shown_file *user,
		     const struct schema *schema, const char *name)
{
	const struct shown_symbol *symbol = symbol_find(r, name);
	struct shown_file *file = symbol ? symbol->file : NULL;

	for (size_t i = 0; !file && i < schema->n_files; i++)
		file = type_show(r, &schema->files[i], name);
	if (file && file != user &&
	    !strings_have((const char *const *)user->proto.dependency,
			  user->proto.n_dependency, file->proto.name))
		append(r, user->proto.dependency, user->proto.n_dependency, file->proto.name);
}

static void message_walk(struct reflection *r, struct shown_file *file,
			 const struct schema_message *message)
{
	for (size_t i = 0; i < message->n_fields; i++) {
		const struct schema_field *field = &message->fields[i];

		if (field->message || field->enumeration)
			type_use(r, file, message->schema, schema_type_name(field));
	}
	for (size_t i = 0; i < message->n_nested; i++)
		message_walk(r, file, &message->nested[i]);
}

/* Without its options, and still without methods. */
static void service_show(struct reflection *r, const struct schema_file *source,
			 const ServiceProto *proto, const char *name)
{
	struct shown_symbol symbol = { name, file_show(r, source), NULL,
				       cell_arena_alloc(r->arena, sizeof *proto) };

	r->failed |= !symbol.service;
	if (r->failed)
		return;
	*symbol.service = (ServiceProto)GOOGLE__PROTOBUF__SERVICE_DESCRIPTOR_PROTO__INIT;
	symbol.service->name = proto->name;
	append(r, symbol.file->proto.service, symbol.file->proto.n_service, symbol.service);
	append(r, r->symbols, r->n_symbols, symbol);
}

void reflection_add(struct reflection *r, const struct schema_method *method)
{
	const struct schema_service *service = method->service;
	const struct schema *schema = method->in->schema;
	const struct schema_file *source = service->file;
	const FileProto *file = source->descriptor;
	const ServiceProto *proto = file->service[service - source->services];
	const struct shown_symbol *found;
	struct shown_symbol shown;

	if (!symbol_find(r, service->name))
		service_show(r, source, proto, service->name);
	found = symbol_find(r, service->name);
	if (!found || !found->service)
		return;
	shown = *found;
	append(r, shown.service->method, shown.service->n_method,
	       proto->method[method - service->methods]);
	type_use(r, shown.file, schema, method->in->name);
	type_use(r, shown.file, schema, method->out->name);
	/* No recursion: a chain of types may be longer than the stack. */
	for (; r->n_walked < r->n_symbols; r->n_walked++)
		if (r->symbols[r->n_walked].message)
			message_walk(r, r->symbols[r->n_walked].file,
				     r->symbols[r->n_walked].message);
}

/* FILE and all that it imports. False without memory. */
static bool files_pack(const struct reflection *r, const struct shown_file *file,
		       struct cell_arena *arena, struct reflection_response_files *files)
{
	const char **names = cell_arena_calloc(arena, r->n_files, sizeof *names);
	struct cell_bytes *packed = cell_arena_calloc(arena, r->n_files, sizeof *packed);
	size_t n = 0;

	if (!names || !packed)
		return false;
	names[n++] = file->proto.name;
	for (size_t i = 0; i < n; i++) {
		const FileProto *proto = &file_find(r, names[i])->proto;
		uint8_t *bytes =
			cell_arena_alloc(arena,
					 protobuf_c_message_get_packed_size(&proto->base));

		if (!bytes)
			return false;
		packed[i] = (struct cell_bytes){ protobuf_c_message_pack(&proto->base, bytes),
						 bytes };
		for (size_t k = 0; k < proto->n_dependency; k++)
			if (!strings_have(names, n, proto->dependency[k]))
				names[n++] = proto->dependency[k];
	}
	*files = (struct reflection_response_files){ n, packed };
	return true;
}

struct cell_bytes reflection_answer(const struct reflection *r,
				    const struct reflection_request *request,
				    struct cell_arena *arena)
{
	struct reflection_response_name *names =
		cell_arena_calloc(arena, r->n_symbols, sizeof *names);
	struct reflection_response out = { .valid_host = request->host,
					   .original_request = request };
	struct reflection_response_services services = { 0, names };
	struct reflection_response_extensions none = {
		request->all_extension_numbers_of_type
	};
	struct reflection_response_files files;
	const struct reflection_response_error absent = {
		(int32_t)cell_status_to_wire(CELL_NOT_FOUND),
		"no method marked http::rpc has or uses that"
	};
	const struct shown_symbol *symbol =
		request->has_file_containing_symbol
			? symbol_find(r, request->file_containing_symbol)
			: NULL;
	const struct shown_file *file = symbol ? symbol->file : NULL;

	if (request->has_file_by_filename)
		file = file_find(r, request->file_by_filename);
	if (r->failed || !names || (file && !files_pack(r, file, arena, &files)))
		return (struct cell_bytes){ 0 };
	for (size_t i = 0; i < r->n_symbols; i++)
		if (r->symbols[i].service)
			names[services.n_service++].name = r->symbols[i].name;
	if (file)
		out.file_descriptor_response = &files;
	else if (request->has_list_services)
		out.list_services_response = &services;
	else if (request->has_all_extension_numbers_of_type &&
		 symbol_find(r, none.base_type_name))
		out.all_extension_numbers_response = &none;
	else
		out.error_response = &absent;
	return message_encode(arena, &reflection_response_type, &out);
}
