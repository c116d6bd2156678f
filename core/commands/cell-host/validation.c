#include "validation.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>

struct search {
	struct validation *validation;
	const struct types *types;
	cell_invoke_fn *invoke;
	struct cell_arena *arena;
	struct cell_error *err;
};

/* The methods of SERVICE are in the order of their descriptors. */
static int service_search(const struct search *search, struct cell_service *service)
{
	const struct part files =
		descriptor_of(search->types->set.at, search->types->set.len);
	struct validation *validation = search->validation;
	cell_invoke_fn **invoke = arena_copy(search->arena, service->invoke,
					     (service->n_methods + 1) * sizeof *invoke);
	struct part described, method;

	if (!invoke)
		return no_memory(search->err, "the methods of %s", service->name);
	if (!descriptor_lookup(files, DESCRIPTOR_FILE_SERVICE, service->name, &described))
		return 0;
	service->invoke = invoke;
	for (size_t i = 0; i < service->n_methods &&
			   descriptor_next(&described, DESCRIPTOR_SERVICE_METHOD, &method);
	     i++) {
		const struct type *request;
		const char *name;
		int r = descriptor_text(method, DESCRIPTOR_METHOD_INPUT, search->arena, &name,
					search->err);

		if (r < 0)
			return r;
		request = types_find(search->types, name);
		if (!type_has_rules(request))
			continue;
		if (!array_push(search->arena, validation->at, validation->n))
			return no_memory(search->err, "the methods of %s", service->name);
		validation->at[validation->n - 1] =
			(struct checked_method){ .method = &service->methods[i],
						 .request = request };
		invoke[i] = search->invoke;
	}
	return 0;
}

int validation_init(struct validation *validation, const struct services *services,
		    struct cell_bytes set, cell_invoke_fn *invoke, struct cell_arena *arena,
		    struct cell_error *err)
{
	const struct cell_arena_mark mark = cell_arena_mark(arena);
	struct search search = {
		.validation = validation, .invoke = invoke, .arena = arena, .err = err
	};
	int r = types_read(&search.types, set, arena, err);

	if (r < 0)
		return r;
	if (!search.types->has_rules) {
		cell_arena_rewind(arena, mark);
		return 0;
	}
	for (size_t i = 0; r == 0 && i < services->n; i++)
		r = service_search(&search, &services->all[i]);
	return r;
}

const struct type *validation_find(const struct validation *validation,
				   const struct cell_method *method)
{
	for (size_t i = 0; i < validation->n; i++)
		if (validation->at[i].method == method)
			return validation->at[i].request;
	return NULL;
}
