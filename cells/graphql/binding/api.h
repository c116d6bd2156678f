/*
 * An API is a GraphQL schema whose fields are bound to the methods and messages of cells.
 * Pure.
 *
 * The members of a resolver's request are its arguments, and its reply is its value. A reply
 * whose only member is a list stands for that list. With the mark `unwrap`, it stands for any
 * only member. An empty message stands for `true`.
 *
 * The request of a field's resolver is the parent, or has a member of the parent's type. If
 * that member is a list, the resolver is a batch: its reply has one list, with an item for
 * each parent. An item whose only member is a list, or is optional, stands for that member.
 *
 * Members that an http:: mark places outside a body are not part of the schema.
 */
#pragma once

#include "../language/schema.h"

#include <cell/internal/json/schema.h>

/* A marked method of one version of a cell. */
struct gql_resolver {
	const char *cell;
	const struct schema_method *method;
	const char *name; /* of its field */
	const char *of;   /* the parent, "line_item" or "LineItem"; NULL for a root */
	enum gql_operation_kind kind; /* of that root */
	uint32_t number;              /* for the caller */

	/* gql_api_finish() sets it if no resolver returns the type OF. The field is left out.
	 */
	bool is_orphan;
};

struct gql_api;

/* All of it lives in ARENA. NULL without memory. */
struct gql_api *gql_api_new(struct cell_arena *arena);

/*
 * Add RESOLVER, which must outlive API. Add the preferred version of a cell first: it answers
 * a field that several versions have.
 *
 * Both functions return 0; CELL_ALREADY_EXISTS if two types or fields have one name;
 * CELL_INVALID_ARGUMENT if a method's messages do not fit; -ENOMEM.
 */
int gql_api_add(struct gql_api *api, struct gql_resolver *resolver, struct cell_error *err);

/* Call it once, after the last resolver. Without any query, Query gets the field `_empty`. */
int gql_api_finish(struct gql_api *api, struct cell_error *err);

const struct gql_schema *gql_api_schema(const struct gql_api *api);
