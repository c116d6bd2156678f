/* Ties a field to the request and the reply of its resolver. Other fields have no binding. */
#pragma once

#include "parent.h"

struct gql_binding {
	struct gql_resolver *resolver;
	struct gql_shape *request, *reply;
	const struct gql_binding *next_version; /* of the same method; or NULL */

	const struct gql_shape *parent;          /* the resolver's copy; NULL for a root */
	const struct schema_field *parent_field; /* NULL if the whole request is the parent */
	struct gql_conversions conversions;      /* from each shape of the parent's type */

	/* A result is the reply, or an item of this list if the resolver is a batch. */
	const struct schema_field *batch;
	/* The result is one VALUE. But with a WRAPPER, it is a message with the member VALUE.
	 */
	const struct gql_shape *wrapper;
	struct gql_member value;
	const struct gql_type *type;
	bool unwraps; /* its mark asks for a WRAPPER */
};
