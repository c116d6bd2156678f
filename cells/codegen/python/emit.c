/* The Python emitter: one module with messages, clients and servicers. See cell-python(7). */
#include "python.h"

#include <string.h>

#define BASE64_WIDTH 80

/* protobuf lets a field hide a method of its class, and no call works without these. */
#define NEEDED_MEMBERS                                                                       \
	"DESCRIPTOR FromString MergeFromString ParseFromString SerializeToString"

static int check_fields(struct job *job, const struct model_message *message)
{
	for (size_t i = 0; i < message->n_fields; i++)
		if (name_is_in(message->fields[i].name, NEEDED_MEMBERS))
			return job_refuse(
				job, message->file,
				"%s.%s: Python's protobuf needs this name; rename the field",
				message->full_name, message->fields[i].name);
	return 0;
}

static void put_schema(struct python_module *module)
{
	const char *encoded = blob_base64(descriptor_set(module->model, NULL));

	code_open(module->code, "%s = %s(", module->schema, python_runtime(module, "Schema"));
	code_chunks(module->code, "\"", encoded, BASE64_WIDTH, "\"");
	code_close(module->code, ")");
}

static void put_aliases(struct python_module *module)
{
	if (!module->aliases.n)
		return;
	code_blank(module->code, 2);
	code_line(module->code, "# A member of a class above hides each of these names.");
	for (size_t i = 0; i < module->aliases.n; i++) {
		const char *name = module->aliases.items[i];
		const char *alias = map_get(&module->spellings, name);

		code_line(module->code, "%s = %s", alias, name);
	}
}

/* If a cell has one service, its clients can also be found under the cell's name. */
static void put_cell_names(struct python_module *module, const struct python_service *service)
{
	const char *cell = service->model->cell;
	const char *blocking = gen_printf("%sClient", name_pascal(cell));
	const char *async = gen_printf("Async%s", blocking);

	for (size_t i = 0; i < module->model->n_services; i++)
		if (&module->services[i] != service &&
		    strcmp(module->services[i].model->cell, cell) == 0)
			return;
	if (scope_has(&module->globals, blocking) || scope_has(&module->globals, async))
		return;
	code_blank(module->code, 2);
	code_line(module->code, "%s = %s", scope_claim(&module->globals, blocking),
		  service->client[false]);
	code_line(module->code, "%s = %s", scope_claim(&module->globals, async),
		  service->client[true]);
}

static void put_body(struct python_module *module)
{
	const struct model *model = module->model;

	put_schema(module);
	for (size_t i = 0; i < model->n_files; i++)
		if (python_defines(&model->files[i]))
			python_put_types(module, &model->files[i].types);
	put_aliases(module);
	for (size_t i = 0; i < model->n_services; i++) {
		python_put_service(module, &module->services[i]);
		put_cell_names(module, &module->services[i]);
	}
}

static const char *module_doc(const struct model *model)
{
	const char *doc = "";

	for (size_t i = 0; i < model->n_files; i++)
		if (model->files[i].is_source)
			doc = code_paragraphs(doc, model->files[i].doc);
	return code_paragraphs(doc, "See cell-python(7) for how to use this module.");
}

static int emit(struct job *job)
{
	const struct model *model = job->model;
	struct code body = { .indent = job->emitter->indent }, *code;
	struct python_module module = { .model = model, .code = &body };

	for (size_t i = 0; i < model->n_messages; i++) {
		int r = check_fields(job, model->messages[i]);

		if (r < 0)
			return r;
	}
	python_names_init(&module);
	put_body(&module); /* first, as it collects the imports */

	code = job_file(job, gen_printf("%s.py", model->name));
	python_put_doc(code, module_doc(model), false);
	code_blank(code, 1);
	code_line(code, "from __future__ import annotations");
	python_put_imports(&module, code);
	code_blank(code, 1);
	code_put(code, "%s", code_text(&body));
	return 0;
}

const struct emitter python_emitter = {
	.language = "python",
	.comment = "#",
	.indent = "    ",
	.has_groups = true,
	.must_match_protoc = true,
	.emit = emit,
};
