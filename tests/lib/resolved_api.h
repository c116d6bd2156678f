/* GraphQL resolvers from methods that are named TYPE_FIELD, as in resolved.proto. */
#pragma once

#include "graphql/binding/types.h"
#include "graphql/execution/execute.h"
#include "resolved.cell.h"

#include <cell/cell.h>
#include <cell/internal/json/json.h>

/* Add the methods of the service Resolved in SCHEMA. Returns as gql_api_add(). */
static inline int resolved_add(struct gql_api *api, const char *cell,
			       const struct schema *schema, struct cell_error *err)
{
	struct cell_arena *arena = gql_api_schema(api)->arena;
	struct schema_type_ref found;
	int r = schema_find_type(schema, "Resolved", &found, err);

	for (size_t i = 0; r == 0 && i < found.service->n_methods; i++) {
		struct gql_resolver *resolver = cell_arena_alloc(arena, sizeof *resolver);
		const struct schema_method *method = &found.service->methods[i];
		char *name = cell_arena_strdup(arena, method->name);
		const char *type = strsep(&name, "_");

		*resolver = (struct gql_resolver){
			.cell = cell, .method = method, .name = name, .of = type
		};
		for (enum gql_operation_kind kind = 0; kind < GQL_OPERATION_KINDS; kind++) {
			if (strcmp(type, gql_root_names[kind]) != 0)
				continue;
			resolver->of = NULL;
			resolver->kind = kind;
		}
		r = gql_api_add(api, resolver, err);
	}
	return r;
}

/* The finished API of resolved.proto. */
static inline struct gql_api *resolved_api(struct cell_arena *arena)
{
	struct gql_api *api = gql_api_new(arena);
	const struct schema *schema;

	cell_assert(json_schema_of(resolved_service.schema, resolved_service.schema_len,
				   &schema, NULL) == 0);
	cell_assert(resolved_add(api, "resolved", schema, NULL) == 0);
	cell_assert(gql_api_finish(api, NULL) == 0);
	return api;
}
