/*
 * Unions and interfaces. Each is a marked message with one oneof, whose fields are its
 * possible types. Pure. All return as gql_api_add().
 */
#pragma once

#include "binding.h"
#include "types.h"

/* Check that SHAPE, which has the mark, has that form. */
int gql_abstract_check(const struct gql_shape *shape, struct cell_error *err);

/* Add the alternatives of SHAPE to the possible types of its object. */
int gql_abstract_fill(struct gql_types *types, const struct gql_shape *shape);

/* Give the interface SHAPE its fields. Its types have theirs, also those of the N BINDINGS.
 */
int gql_interface_fill(struct gql_types *types, const struct gql_shape *shape,
		       const struct gql_binding *bindings, size_t n);
