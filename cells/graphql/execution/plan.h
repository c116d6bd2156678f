/* The plan of an operation: its collected fields, each tied to its source. Pure. */
#pragma once

#include "../binding/binding.h"
#include "../language/document.h"

enum gql_source {
	GQL_FROM_SCALAR, /* a member that is no list or message, and always has a value */
	GQL_FROM_MEMBER, /* any other member */
	GQL_FROM_RESOLVER,
	GQL_FROM_TYPENAME,
	GQL_FROM_SCHEMA, /* introspection */
	GQL_FROM_NOWHERE /* only another cell or version has this member */
};

/*
 * One key of an object in the response. If its shape is abstract, its children are variants:
 * the same key again, once for each alternative.
 */
struct gql_node {
	enum gql_source source;
	const char *key;
	const char *prefix; /* the JSON before its value: {"key": or ,"key": */
	size_t prefix_len;
	const struct gql_type *owner;
	const struct gql_field *field;
	const struct gql_selection **selections; /* all that have this key */
	size_t n_selections;

	const struct gql_member *member; /* describes the values of a member or a resolver */
	const struct gql_shape *shape;   /* of those values, if they are objects */
	struct gql_node *children;
	size_t n_children;
	bool has_resolvers_below;
	bool has_null_condition; /* a child has @skip or @include with null */

	/* Only for a resolver. */
	size_t index;                            /* below n_resolvers */
	const struct gql_conversion *conversion; /* of its parents; NULL for a root */
};

struct gql_plan {
	struct gql_node root;
	size_t n_resolvers;
	size_t n_slots;      /* for all messages on any one path; see gql_wire_scan() */
	bool uses_variables; /* in @skip or @include, so other requests cannot share it */
	bool is_too_large;   /* past GQL_SELECTIONS_MAX; it must not run */
};

/* Plan an OPERATION of a valid DOCUMENT. NULL without memory. */
const struct gql_plan *gql_plan_make(struct cell_arena *arena,
				     const struct gql_schema *schema,
				     const struct gql_document *document,
				     const struct gql_operation *operation,
				     const json_t *variables);
