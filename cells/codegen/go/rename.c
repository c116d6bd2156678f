/*
 * All files go into one Go package, but protoc-gen-go ignores the protobuf package when it
 * names a type. So we show it a schema in which the types that clash have other names.
 */
#include "go.h"

#include <string.h>

struct plan {
	struct go_package *package;
	struct scope scope;         /* the Go names that are taken */
	struct map clashing;        /* those that several types want */
};

typedef void visit_fn(struct plan *plan, const char *name, const char *full_name,
		      const char *flat_name);

static void top_level_visit(struct plan *plan, visit_fn *visit)
{
	const struct model *model = plan->package->job->model;
	const struct go_home *homes = plan->package->homes;

	for (size_t i = 0; i < model->n_messages; i++) {
		const struct model_message *type = model->messages[i];

		if (!type->outer && !homes[type->file->index].is_reused)
			visit(plan, go_name(type->name), type->full_name, type->flat_name);
	}
	for (size_t i = 0; i < model->n_enums; i++) {
		const struct model_enum *type = model->enums[i];

		if (!type->outer && !homes[type->file->index].is_reused)
			visit(plan, go_name(type->name), type->full_name, type->flat_name);
	}
}

static void clash_find(struct plan *plan, const char *name, const char *full_name,
		       const char *)
{
	if (scope_has(&plan->scope, name))
		(void)map_put(&plan->clashing, name, full_name);
	scope_reserve(&plan->scope, name);
}

/* Flat names are unique, so at most one of the types keeps its name. */
static void clash_resolve(struct plan *plan, const char *name, const char *full_name,
			  const char *flat_name)
{
	if (map_get(&plan->clashing, name) && strcmp(name, go_name(flat_name)) != 0)
		(void)map_put(&plan->package->renamed, full_name,
			      scope_claim(&plan->scope, go_name(flat_name)));
}

void go_rename_plan(struct go_package *package)
{
	struct plan plan = { .package = package };

	top_level_visit(&plan, clash_find);
	top_level_visit(&plan, clash_resolve);
}

const char *go_renamed(const struct go_package *package, const char *full_name)
{
	for (int start = 0, end;; start = end + 1) {
		const char *name;

		end = start + (int)strcspn(full_name + start, ".");
		name = map_get(&package->renamed, gen_printf("%.*s", end, full_name));
		if (name)
			return gen_printf("%.*s%s%s", start, full_name, name,
					  full_name + end);
		if (!full_name[end])
			return full_name;
	}
}

static void reference_rename(const struct go_package *package, char **reference)
{
	if (*reference && **reference == '.')
		*reference = gen_printf(".%s", go_renamed(package, *reference + 1));
}

static void service_rename(const struct go_package *package, service_proto *service)
{
	for (size_t i = 0; i < service->n_method; i++) {
		reference_rename(package, &service->method[i]->input_type);
		reference_rename(package, &service->method[i]->output_type);
	}
}

static void declaration_rename(const struct go_package *package, const file_proto *file,
			       char **name)
{
	bool has_package = file->package && *file->package;
	char *renamed =
		map_get(&package->renamed,
			has_package ? gen_printf("%s.%s", file->package, *name) : *name);

	if (renamed)
		*name = renamed;
}

static void file_rename(const struct go_package *package, file_proto *file)
{
	struct descriptor_fields fields = descriptor_fields(file);

	for (size_t i = 0; i < file->n_message_type; i++)
		declaration_rename(package, file, &file->message_type[i]->name);
	for (size_t i = 0; i < file->n_enum_type; i++)
		declaration_rename(package, file, &file->enum_type[i]->name);
	for (size_t i = 0; i < file->n_service; i++)
		service_rename(package, file->service[i]);
	for (size_t i = 0; i < fields.n; i++) {
		reference_rename(package, &fields.items[i]->type_name);
		reference_rename(package, &fields.items[i]->extendee);
	}
}

void go_rename_apply(const struct go_package *package, set_proto *set)
{
	for (size_t i = 0; i < set->n_file; i++)
		file_rename(package, set->file[i]);
}
