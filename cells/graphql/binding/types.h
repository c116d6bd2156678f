/* Makes the GraphQL types of shapes and enums, and refuses two types of one name. Pure. */
#pragma once

#include "shape.h"

/* Set the first two members, and zero the rest. */
struct gql_types {
	struct gql_schema *schema;
	struct cell_error *err;
	struct gql_origin *origins; /* each use of a name */
	size_t n_origins, n_filled;
};

extern const char *const gql_root_names[GQL_OPERATION_KINDS];

/* These return as gql_api_add(). */

/* The named type of a MEMBER in CELL. A new type has no fields until gql_types_fill(). */
int gql_types_named(struct gql_types *types, const char *cell,
		    const struct gql_member *member, bool is_input,
		    const struct gql_type **ret_type);

/* The same with its list and its non-null types. */
int gql_types_whole(struct gql_types *types, const char *cell,
		    const struct gql_member *member, bool is_input,
		    const struct gql_type **ret_type);

/* Give all new types their fields, and compare them with the others of their name. */
int gql_types_fill(struct gql_types *types);

/* The name of the type FULL_NAME without its package: "Order.Item". */
const char *gql_local_name(const struct schema *schema, const char *full_name);

/* Give FIELD a COMMENT. It is deprecated if OPTIONS have the flag NUMBER. */
void gql_field_describe(struct gql_field *field, const char *comment,
			const struct schema_options *options, uint32_t number);

enum { GQL_FIELD_DEPRECATED = 3, GQL_METHOD_DEPRECATED = 33 };
