/* Builds the model file by file: first the types, then the fields and methods that use them.
 */
#include "inside.h"

#include "../base/array.h"
#include "bundle.h"
#include "canonical.h"
#include "../base/code.h"
#include "comment.h"
#include "../base/name.h"

#include <cell/message.h>

void model_fail(struct model_builder *b, const char *format, ...)
{
	va_list args;

	if (b->error.code)
		return;
	va_start(args, format);
	(void)cell_fail(&b->error, CELL_INVALID_ARGUMENT, "%s: %s", b->file->name,
			gen_vprintf(format, args));
	va_end(args);
}

static const char *path_down(const char *path, size_t number, size_t index)
{
	return comment_path(comment_path(path, number), index);
}

static const char *doc_at(const struct model_builder *b, const char *path)
{
	const char *doc = map_get(&b->docs, path);

	return doc ? doc : "";
}

const char *model_doc(const struct model_builder *b, const char *path, size_t number,
		      size_t index)
{
	return doc_at(b, path_down(path, number, index));
}

struct model_symbol model_resolve(const struct model_builder *b, const char *reference)
{
	const struct model_symbol *symbol = NULL;

	if (reference && *reference == '.')
		symbol = map_get(&b->symbols, reference + 1);
	return symbol && b->is_visible[symbol->file->index] ? *symbol
							    : (struct model_symbol){ 0 };
}

static const char *qualified(const char *scope, const char *name)
{
	return *scope ? gen_printf("%s.%s", scope, name) : name;
}

static struct model_symbol *symbol_add(struct model_builder *b, const char *full_name)
{
	struct model_symbol *symbol = gen_take(sizeof *symbol);
	const struct model_symbol *other = map_put(&b->symbols, full_name, symbol);

	symbol->file = b->file;
	if (other && other->file == b->file)
		model_fail(b, "%s is defined twice", full_name);
	else if (other && !b->error.code)
		(void)cell_fail(&b->error, CELL_ALREADY_EXISTS, "%s and %s both define %s",
				other->file->name, b->file->name, full_name);
	return symbol;
}

/* ---- types ---- */

static void values_shorten(struct model_enum *e)
{
	const char *prefix = gen_printf("%s_", name_upper(e->name));
	size_t len = strlen(prefix);

	for (size_t i = 0; i < e->n_values; i++)
		if (strncmp(e->values[i].name, prefix, len) != 0 ||
		    !name_is_identifier(e->values[i].name + len))
			len = 0;
	for (size_t i = 0; i < e->n_values; i++)
		e->values[i].short_name = e->values[i].name + len;
}

static void values_build(struct model_builder *b, struct model_enum *e,
			 const enum_proto *proto, const char *path)
{
	struct map seen = { 0 };

	e->n_values = proto->n_value;
	e->values = gen_take(e->n_values * sizeof *e->values);
	for (size_t i = 0; i < e->n_values; i++) {
		struct model_value *value = &e->values[i];

		value->name = proto->value[i]->name;
		value->number = proto->value[i]->number;
		value->doc = model_doc(b, path, DESCRIPTOR_ENUM_VALUE, i);
		value->is_deprecated = IS_DEPRECATED(proto->value[i]);
		value->is_alias = map_put(&seen, gen_printf("%d", value->number), value);
		if (map_put(&seen, value->name, value))
			model_fail(b, "%s.%s is defined twice", e->full_name, value->name);
	}
	if (!b->file->is_proto2 && e->values[0].number != 0)
		model_fail(b, "the first value of %s is not 0", e->full_name);
	values_shorten(e);
}

static void enum_declare(struct model_builder *b, const enum_proto *proto,
			 struct model_message *outer, const char *path)
{
	struct model_types *types = outer ? &outer->nested : &b->file->types;
	struct model_enum *e = gen_take(sizeof *e);

	e->name = proto->name;
	e->local_name = qualified(outer ? outer->local_name : "", e->name);
	e->full_name = qualified(b->file->package, e->local_name);
	e->doc = doc_at(b, path);
	e->file = b->file;
	e->outer = outer;
	e->index = b->model->n_enums;
	e->is_deprecated = IS_DEPRECATED(proto);
	values_build(b, e, proto, path);
	symbol_add(b, e->full_name)->enumeration = e;
	array_add(types->enums, types->n_enums, e);
	array_add(b->model->enums, b->model->n_enums, e);
}

static void message_declare(struct model_builder *b, const message_proto *proto,
			    struct model_message *outer, const char *path)
{
	struct model_types *types = outer ? &outer->nested : &b->file->types;
	struct model_message *m = gen_take(sizeof *m);
	struct model_symbol *symbol;

	m->name = proto->name;
	m->local_name = qualified(outer ? outer->local_name : "", m->name);
	m->full_name = qualified(b->file->package, m->local_name);
	m->doc = doc_at(b, path);
	m->file = b->file;
	m->outer = outer;
	m->index = b->model->n_messages;
	m->n_fields = proto->n_field;
	m->fields = gen_take(m->n_fields * sizeof *m->fields);
	m->is_empty = strcmp(m->full_name, "cell.common.v1.Empty") == 0;
	m->is_deprecated = IS_DEPRECATED(proto);

	symbol = symbol_add(b, m->full_name);
	symbol->message = m;
	symbol->proto = proto;
	symbol->path = path;
	symbol->is_entry = proto->options && proto->options->map_entry;
	array_add(b->messages, b->n_messages, symbol);
	if (symbol->is_entry)
		return;

	array_add(types->messages, types->n_messages, m);
	array_add(b->model->messages, b->model->n_messages, m);
	for (size_t i = 0; i < proto->n_enum_type; i++)
		enum_declare(b, proto->enum_type[i], m,
			     path_down(path, DESCRIPTOR_MESSAGE_ENUM, i));
	for (size_t i = 0; i < proto->n_nested_type; i++)
		message_declare(b, proto->nested_type[i], m,
				path_down(path, DESCRIPTOR_MESSAGE_NESTED, i));
}

/* ---- services ---- */

static const struct model_message *method_type(struct model_builder *b,
					       const struct model_method *method,
					       const char *reference)
{
	struct model_symbol symbol = model_resolve(b, reference);

	if (!symbol.message || symbol.is_entry)
		model_fail(b, "%s: there is no message %s", method->full_name, reference + 1);
	return symbol.message;
}

static void method_build(struct model_builder *b, const struct model_service *service,
			 struct model_method *method, const method_proto *proto)
{
	const struct model_method *other;

	method->name = proto->name;
	method->full_name = gen_printf("%s/%s", service->full_name, proto->name);
	method->hash = cell_method_hash(method->full_name);
	method->channel = gen_package_channel(b->file->package);
	method->in = method_type(b, method, proto->input_type);
	method->out = method_type(b, method, proto->output_type);
	method->client_streams = proto->client_streaming;
	method->server_streams = proto->server_streaming;
	method->is_idempotent = proto->options && proto->options->idempotency_level;
	method->is_one_way = method->out && method->out->is_empty &&
			     !method->client_streams && !method->server_streams;
	method->is_deprecated = IS_DEPRECATED(proto);

	other = map_put(&b->methods, gen_printf("%s %x", service->cell, method->hash),
			method);
	if (other)
		model_fail(b, "%s has the same hash as %s; rename one", method->full_name,
			   other->full_name);
}

/* "my-shop" for cell.my_shop.v1. Without a package, the file names the cell. */
static const char *default_cell(const struct model_file *file)
{
	const char *noun = gen_name_package_noun(file->package);

	return code_replace(noun ? noun : name_snake(basename(file->stem)), "_", "-");
}

static void service_build(struct model_builder *b, size_t index, const char *cell)
{
	const service_proto *proto = b->file->proto->service[index];
	const char *path = path_down("", DESCRIPTOR_FILE_SERVICE, index);
	struct model_service *service = &b->file->services[index];

	service->name = proto->name;
	service->full_name = qualified(b->file->package, proto->name);
	service->cell = cell ? cell : default_cell(b->file);
	service->doc = doc_at(b, path);
	service->file = b->file;
	service->is_deprecated = IS_DEPRECATED(proto);
	service->n_methods = proto->n_method;
	service->methods = gen_take(service->n_methods * sizeof *service->methods);
	(void)symbol_add(b, service->full_name);
	for (size_t i = 0; i < service->n_methods; i++) {
		service->methods[i].doc = model_doc(b, path, DESCRIPTOR_SERVICE_METHOD, i);
		method_build(b, service, &service->methods[i], proto->method[i]);
	}
	array_add(b->model->services, b->model->n_services, service);
}

/* ---- files ---- */

const bool *model_closure(const struct model *model, const struct model_file *file)
{
	bool *is_in = gen_take(model->n_files * sizeof *is_in);

	is_in[file->index] = true;
	for (size_t i = file->index + 1; i-- > 0;)
		for (size_t k = 0; is_in[i] && k < model->files[i].n_imports; k++)
			is_in[model->files[i].imports[k]->index] = true;
	return is_in;
}

static void file_begin(struct model_builder *b, const file_proto *proto)
{
	struct model_file *file = &b->model->files[b->model->n_files];
	const char *dot = strrchr(proto->name, '.');

	file->index = b->model->n_files++;
	file->proto = proto;
	file->name = file->stem = proto->name;
	if (dot && strcmp(dot, ".proto") == 0)
		file->stem = gen_printf("%.*s", (int)(dot - file->name), file->name);
	file->package = canonical_package(proto);
	file->is_well_known = canonical_is_well_known(proto);
	file->is_proto2 = !proto->syntax;
	for (size_t i = 0; i < proto->n_dependency; i++)
		array_add(file->imports, file->n_imports,
			  map_get(&b->files, proto->dependency[i]));
	(void)map_put(&b->files, file->name, file);

	b->file = file;
	b->is_visible = model_closure(b->model, file);
	b->docs = comments_index(proto);
	b->n_messages = 0;
	file->doc = code_paragraphs(doc_at(b, comment_path("", DESCRIPTOR_FILE_SYNTAX)),
				    doc_at(b, comment_path("", DESCRIPTOR_FILE_PACKAGE)));
}

static void file_build(struct model_builder *b, const struct bundle_file *from)
{
	const file_proto *proto = from->proto;

	file_begin(b, proto);
	for (size_t i = 0; i < proto->n_enum_type; i++)
		enum_declare(b, proto->enum_type[i], NULL,
			     path_down("", DESCRIPTOR_FILE_ENUM, i));
	for (size_t i = 0; i < proto->n_message_type; i++)
		message_declare(b, proto->message_type[i], NULL,
				path_down("", DESCRIPTOR_FILE_MESSAGE, i));
	for (size_t i = 0; i < b->n_messages; i++)
		model_fields_build(b, b->messages[i]);
	if (!from->is_source)
		return;
	if (b->file->is_well_known)
		model_fail(
			b,
			"every protobuf library has this file; there is nothing to generate");
	if (!b->n_messages && !proto->n_enum_type && !proto->n_service &&
	    !proto->n_dependency)
		model_fail(b, "the file defines nothing");
	b->file->is_source = true;
	b->file->n_services = proto->n_service;
	b->file->services = gen_take(proto->n_service * sizeof *b->file->services);
	for (size_t i = 0; i < proto->n_service; i++)
		service_build(b, i, bundle_cell(from, proto->service[i]->name));
}

int model_build(struct model *ret_model, const struct bundle *bundle, struct cell_error *err)
{
	struct model model = { .files = gen_take(bundle->n_files * sizeof *model.files) };
	struct model_builder b = { .model = &model };

	for (size_t i = 0; i < bundle->n_files; i++) {
		file_build(&b, bundle->files[i]);
		if (b.error.code)
			return cell_fail(err, b.error.code, "%s", b.error.text);
	}
	model_derive(&model);
	*ret_model = model;
	return 0;
}
