/* Runs protoc-gen-go, and edits its output so that any schema fits into one package. */
#include "go.h"

#include <string.h>

/* Places in the output of protoc-gen-go. No comment or string can look like one. */
#define PACKAGE_CLAUSE   "\npackage "
#define FILE_BUILDER     "\n\t\tFile: protoimpl.DescBuilder{\n"
#define TYPE_BUILDER_END "\n\t}.Build()\n"

/* protoc-gen-go puts only "//" before a line. A blank keeps it from being a directive. */
static void comment_prepare(char **comment)
{
	const char *text;

	if (!*comment || !**comment)
		return;
	text = gen_printf("\n%s", go_comment_text(*comment));
	text = code_replace(code_replace(text, "\n ", "\n"), "\n", "\n ") + 1;
	*comment = gen_printf("%s", text);
	for (char *end = *comment + strlen(text); end > *comment && end[-1] == ' ';)
		*--end = '\0';
}

static void comments_prepare(Google__Protobuf__SourceCodeInfo *info)
{
	for (size_t i = 0; info && i < info->n_location; i++) {
		comment_prepare(&info->location[i]->leading_comments);
		comment_prepare(&info->location[i]->trailing_comments);
		info->location[i]->n_leading_detached_comments = 0;
	}
}

static set_proto *set_prepare(const struct go_package *package)
{
	const struct model *model = package->job->model;
	set_proto *set = descriptor_copy(model);

	for (size_t i = 0; i < set->n_file; i++) {
		const char *path = package->homes[i].path;

		set->file[i]->options->go_package =
			path ? gen_printf("%s", path) : gen_printf("./;%s", package->name);
		comments_prepare(set->file[i]->source_code_info);
	}
	return set;
}

/* Run protoc-gen-go on SET. Its files go into TEXTS, by their paths, and not into the job. */
static int stock_run(struct job *job, const set_proto *set, struct map *texts)
{
	const struct stock stock = { .name = "go",
				     .parameter = "paths=source_relative",
				     .set = set };
	const struct job_file *before = job->files;
	int r = job_stock(job, &stock);

	for (; job->files != before; job->files = job->files->next)
		(void)map_put(texts, job->files->path, code_text(&job->files->code));
	return r;
}

/* FILE's code from its package clause on, or NULL. The header names versions, so it goes. */
static const char *text_find(const struct map *texts, const struct model_file *file)
{
	const char *text = map_get(texts, gen_printf("%s.pb.go", file->stem));

	if (!text || !strstr(text, FILE_BUILDER) || !strstr(text, TYPE_BUILDER_END))
		return NULL;
	return strstr(text, PACKAGE_CLAUSE);
}

/* The declaration of the encoded descriptor in TEXT, or NULL. It follows File_NAME. */
static const char *descriptor_find(const char *text)
{
	const char *file = text ? strstr(text, "\nvar File_") : NULL;
	const char *start = file ? strstr(file, "_rawDesc = ") : NULL;
	const char *end = start ? strstr(start, "\n\n") : NULL;

	return end ? gen_printf("%.*s", (int)(end - start), start) : NULL;
}

/* TEXT with the descriptor of ORIGINAL, or NULL. Reflection and Any need the true names. */
static const char *descriptor_restore(const char *text, const char *original)
{
	const char *from = descriptor_find(text), *to = descriptor_find(original);

	return from && to ? code_replace(text, from, to) : NULL;
}

/* An enum's value "name" or "value" clashes with a map beside the enum. The map gets a '_'.
 */
static const char *enum_maps_rename(const struct go_package *package,
				    const struct model_enum *type, const char *text)
{
	const char *renamed = map_get(&package->renamed, type->full_name);

	for (size_t i = 0; i < type->n_values; i++) {
		const char *map;

		if (!name_is_in(type->values[i].name, "name value"))
			continue;
		map = gen_printf("\n\t%s_%s", go_name(renamed ? renamed : type->name),
				 type->values[i].name);
		text = code_replace(text, gen_printf("%s = map[", map),
				    gen_printf("%s_ = map[", map));
	}
	return text;
}

/* The name that LINE declares at package level, or NULL. IN_GROUP: within "const (…)". */
static const char *declared_name(const char *line, bool in_group)
{
	const char *name = in_group && *line == '\t' ? line + 1 : NULL;

	if (strncmp(line, "type ", strlen("type ")) == 0 ||
	    strncmp(line, "var ", strlen("var ")) == 0)
		name = line + strcspn(line, " ") + 1;
	if (!name || *name < 'A' || *name > 'Z')
		return NULL;
	return gen_printf("%.*s", (int)strcspn(name, " \n"), name);
}

/* Reserve the exported names of TEXT. protoc-gen-go does not notice when they clash. */
static int names_reserve(struct go_package *package, const struct model_file *file,
			 const char *text)
{
	bool in_group = false;

	if (strstr(text, "\n\tProtoReflect "))
		return job_refuse(
			package->job, file,
			"a field has the Go name ProtoReflect, which is a method; rename it");
	for (const char *line = text, *end; (end = strchr(line, '\n')); line = end + 1) {
		const char *name = declared_name(line, in_group);

		if (line < end && *line != '\t')
			in_group = *line != '/' && end[-1] == '(';
		if (name && scope_has(&package->scope, name))
			return job_refuse(package->job, file,
					  "two declarations have the Go name %s; rename one",
					  name);
		if (name)
			scope_reserve(&package->scope, name);
	}
	return 0;
}

/* Write TEXT, with the package's registry in place of the global ones. */
static void file_emit(const struct go_package *package, const struct model_file *file,
		      const char *text)
{
	struct code *code = job_file(package->job, go_file_name(file, "pb"));

	text = code_replace(text, FILE_BUILDER,
			    gen_printf(FILE_BUILDER "\t\t\tFileRegistry:  %s,\n",
				       package->registry));
	text = code_replace(text, TYPE_BUILDER_END,
			    gen_printf("\n\t\tTypeRegistry:      %s," TYPE_BUILDER_END,
				       package->registry));
	code_put(code, "// Messages of %s, by protoc-gen-go.\n%s", file->name, text);
}

/* Fill TEXTS with the code of each file of this package. */
static int texts_make(struct go_package *package, const char **texts)
{
	struct job *job = package->job;
	struct map original = { 0 }, renamed = { 0 };
	set_proto *set = set_prepare(package);
	int r = stock_run(job, set, &original);

	if (r == 0 && package->renamed.n) {
		go_rename_apply(package, set);
		r = stock_run(job, set, &renamed);
	}
	for (size_t i = 0; r == 0 && i < job->model->n_files; i++) {
		const struct model_file *file = &job->model->files[i];

		if (package->homes[i].path)
			continue;
		texts[i] = text_find(&original, file);
		if (package->renamed.n)
			texts[i] = descriptor_restore(text_find(&renamed, file), texts[i]);
		if (!texts[i])
			return job_refuse(
				job, file,
				"protoc-gen-go wrote code in an unknown form; use a version from 1.28 to 1.36");
		for (size_t j = 0; j < file->types.n_enums; j++)
			texts[i] = enum_maps_rename(package, file->types.enums[j], texts[i]);
		r = names_reserve(package, file, texts[i]);
	}
	return r;
}

int go_messages_emit(struct go_package *package)
{
	const struct model *model = package->job->model;
	const char **texts = gen_take(model->n_files * sizeof *texts);
	int r = texts_make(package, texts);

	if (r < 0)
		return r;
	package->registry = scope_claim(&package->scope, "Registry");
	for (size_t i = 0; i < model->n_files; i++)
		if (!package->homes[i].is_reused)
			file_emit(package, &model->files[i], texts[i]);
	return 0;
}
