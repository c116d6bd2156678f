#include "go.h"

#include <cell/internal/text.h>
#include <stdio.h>
#include <string.h>

#define KEYWORDS                                                                             \
	"break case chan const continue default defer else fallthrough for func go goto if " \
	"import interface map package range return select struct switch type var"
/* Go cannot use a package with one of these names. */
#define UNUSABLE      KEYWORDS " _ documentation init"
#define LITERAL_WIDTH 88

static bool file_calls_with(const struct model_file *file, const struct model_file *other)
{
	for (size_t i = 0; i < file->n_services; i++) {
		const struct model_service *service = &file->services[i];

		for (size_t j = 0; j < service->n_methods; j++)
			if (service->methods[j].in->file == other ||
			    service->methods[j].out->file == other)
				return true;
	}
	return false;
}

static void imports_emit(struct code *code, const struct go_package *package,
			 const struct model_file *file)
{
	const struct model *model = package->job->model;
	const char **paths = gen_take((model->n_files + 1) * sizeof *paths);
	bool has_methods = false;
	size_t n = 0;

	paths[n++] = GO_RUNTIME;
	for (size_t i = 0; i < model->n_files; i++) {
		if (!file_calls_with(file, &model->files[i]))
			continue;
		has_methods = true;
		if (package->homes[i].path)
			paths[n++] = package->homes[i].path;
	}
	strings_sort(paths, n);

	code_blank(code, 1);
	code_open(code, "import (");
	if (has_methods)
		code_line(code, "\"context\"");
	code_blank(code, 1);
	for (size_t i = 0; i < n; i++) {
		const char *alias = map_get(&package->aliases, paths[i]);

		if (i && strcmp(paths[i], paths[i - 1]) == 0)
			continue;
		if (alias && strcmp(paths[i], gen_printf(GO_TYPES "known/%s", alias)) != 0 &&
		    strcmp(paths[i], gen_printf(GO_TYPES "%s", alias)) != 0)
			code_put(code, "%s ", alias);
		code_line(code, "%s", code_quote(paths[i]));
	}
	code_close(code, ")");
}

/* Write BLOB as a sum of string literals. */
static void literal_emit(struct code *code, struct blob blob)
{
	for (size_t i = 0; i < blob.len;) {
		char line[LITERAL_WIDTH + sizeof "\\xff"];
		int len = 0;

		for (; i < blob.len && len < LITERAL_WIDTH; i++) {
			uint8_t byte = blob.bytes[i];

			if (byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\')
				line[len++] = (char)byte;
			else
				len += snprintf(line + len, sizeof "\\xff", "\\x%02x", byte);
		}
		code_line(code, "\"%.*s\"%s", len, line, i < blob.len ? " +" : "");
	}
}

static void services_emit(struct go_package *package, const struct model_file *file)
{
	const struct model *model = package->job->model;
	struct code *code = job_file(package->job, go_file_name(file, "cell"));
	const char *schema = scope_claim(&package->scope,
					 gen_printf("%sSchema", name_camel(file->flat_name)));

	code_line(code, "// Services of %s.\n\npackage %s", file->name, package->name);
	imports_emit(code, package, file);
	for (size_t i = 0; i < file->n_services; i++)
		go_service_emit(package, code, &file->services[i], schema);
	code_blank(code, 1);
	code_line(code, "// %s is a FileDescriptorSet of the file and its imports.", schema);
	code_open(code, "const %s = \"\" +", schema);
	literal_emit(code, descriptor_set(model, file));
	code->depth--;
}

static void registry_emit(const struct go_package *package)
{
	const struct model *model = package->job->model;
	struct code *code = job_file(package->job, "cell_package.go");
	const char *doc = "";

	for (size_t i = 0; i < model->n_files; i++)
		if (model->files[i].is_source)
			doc = code_paragraphs(doc, model->files[i].doc);
	go_comment_top(code,
		       gen_printf("Package %s has messages, clients and servers for cells.",
				  package->name),
		       doc, false);
	code_line(code, "package %s\n\nimport \"" GO_RUNTIME "\"\n", package->name);
	code_line(code, "// %s has the types of this package. It resolves them in an Any.",
		  package->registry);
	code_line(code, "var %s = new(cell.Registry)", package->registry);
}

static const char *default_package(const struct model *model)
{
	const char *name = code_replace(model->name, "_", "");

	return name_is_in(name, UNUSABLE " cell main") ? gen_printf("%spb", name) : name;
}

static int emit(struct job *job)
{
	const struct model *model = job->model;
	struct go_package package = {
		.job = job,
		.name = job->package ? job->package : default_package(model),
	};
	int r;

	if (!name_is_identifier(package.name) || name_is_in(package.name, UNUSABLE))
		return job_refuse(
			job, NULL,
			"'%s' is not a Go package name; give one word, such as '%s'",
			package.name, default_package(model));
	r = go_reuse_plan(&package);
	if (r < 0)
		return r;
	go_rename_plan(&package);
	r = go_messages_emit(&package);
	if (r < 0)
		return r;
	registry_emit(&package);
	for (size_t i = 0; i < model->n_files; i++)
		if (model->files[i].n_services)
			services_emit(&package, &model->files[i]);
	return 0;
}

const struct emitter go_emitter = {
	.language = "go",
	.comment = "//",
	.indent = "\t",
	.is_folder = true,
	.has_package = true,
	.has_reuse = true,
	.has_groups = true,
	.emit = emit,
};
