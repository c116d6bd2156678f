/* The scalar types of an API, and the values that they accept. Pure. */
#pragma once

#include "../language/document.h"
#include "shape.h"

#include <jansson.h>

struct gql_scalar_spec {
	const char *name;
	const char *description; /* NULL for those of GraphQL itself */
	enum field_type type;    /* FIELD_MESSAGE: only ACCEPTS decides */
	bool (*accepts)(
		const json_t *value); /* NULL: all that protobuf's JSON takes for TYPE */
};

/* The scalar for a MEMBER that is no object and no enum. */
const struct gql_scalar_spec *gql_scalar_of(const struct gql_member *member);

bool gql_scalar_accepts(const struct gql_type *type, const json_t *value);
bool gql_scalar_accepts_literal(const struct gql_type *type, const struct gql_value *literal);

/*
 * LITERAL as a new JSON value. VARIABLES is an object or NULL. An absent variable is left out
 * of an object, and is null elsewhere. NULL without memory, or for a number beyond a double.
 */
json_t *gql_literal_json(const struct gql_value *literal, const json_t *variables);
