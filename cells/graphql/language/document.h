/*
 * The syntax tree of a GraphQL request. Lists are linked by `next`, in the order of the text.
 * gql_validate() fills in the members that are marked "resolved". Pure.
 */
#pragma once

#include "errors.h"
#include "schema.h"

enum gql_value_kind {
	GQL_VALUE_NULL,
	GQL_VALUE_BOOLEAN,
	GQL_VALUE_INT,
	GQL_VALUE_FLOAT,
	GQL_VALUE_STRING,
	GQL_VALUE_ENUM,
	GQL_VALUE_VARIABLE,
	GQL_VALUE_LIST,
	GQL_VALUE_OBJECT,
};

/* A value. One with a name is an argument, or a field of an object. */
struct gql_value {
	struct gql_value *next;
	const char *name;
	const struct gql_field
		*definition; /* of the name; resolved, but not in a custom scalar */
	struct gql_location name_location, location;

	enum gql_value_kind kind;
	bool boolean;
	/* As written, but a string is decoded and a variable has no "$". Ends with a NUL. */
	const char *text;
	size_t len;              /* a string may contain NULs */
	struct gql_value *items; /* of a list or an object */
};

/* A valid document has only @skip and @include, each with its one argument. */
struct gql_directive {
	struct gql_directive *next;
	const char *name;
	struct gql_location location;
	struct gql_value *arguments;
};

/* A type as a document spells it. */
struct gql_type_name {
	const char *name;           /* NULL for a list */
	struct gql_type_name *item; /* of a list */
	bool is_non_null;
	struct gql_location location;
};

enum gql_selection_kind { GQL_FIELD, GQL_FRAGMENT_SPREAD, GQL_INLINE_FRAGMENT };

struct gql_selection {
	struct gql_selection *next;
	enum gql_selection_kind kind;
	struct gql_location location;
	const char *name; /* of the field, or of the fragment that is spread */
	struct gql_directive *directives;
	struct gql_selection *selections; /* of a spread: those of its fragment; resolved */

	/* Resolved: the type that has the field, or that to which the fragment applies. */
	const struct gql_type *on;

	const char *key; /* of a field in the response: its alias, or else its name */
	struct gql_value *arguments;
	const struct gql_field *field; /* resolved */

	struct gql_type_name *condition; /* of an inline fragment, or NULL */
	struct gql_fragment *fragment;   /* of a spread; resolved */
};

struct gql_fragment {
	struct gql_fragment *next;
	const char *name;
	size_t index; /* below n_fragments */
	struct gql_location location;
	size_t size_bytes; /* of its text */
	struct gql_type_name *condition;
	struct gql_directive *directives;
	struct gql_selection *selections;
};

struct gql_variable {
	struct gql_variable *next;
	const char *name;
	size_t index; /* below n_variables */
	struct gql_location location;
	struct gql_type_name *type_name;
	const struct gql_type *type;     /* resolved */
	struct gql_value *default_value; /* or NULL */
	struct gql_directive *directives;
};

/* Operations share fragments, so a value refers to its variable only by name. */
struct gql_operation {
	struct gql_operation *next;
	enum gql_operation_kind kind;
	const char *name; /* or NULL */
	struct gql_location location;
	size_t size_bytes; /* of its text */
	struct gql_variable *variables;
	size_t n_variables;
	struct gql_directive *directives;
	struct gql_selection *selections;
};

struct gql_document {
	struct gql_operation *operations;
	struct gql_fragment *fragments;
	size_t n_operations, n_fragments;
};

/*
 * Parse LEN bytes of TEXT. The document lives in ARENA, and does not point into TEXT.
 *
 * Returns 0 or -ENOMEM. Or it adds to ERRORS, and returns CELL_INVALID_ARGUMENT, or
 * CELL_RESOURCE_EXHAUSTED for a limit of limit.h.
 */
int gql_parse(struct cell_arena *arena, const char *text, size_t len,
	      struct gql_document **ret_document, struct gql_errors *errors);

/*
 * Check all operations of DOCUMENT against SCHEMA and the limits, and resolve its names.
 * ARENA is the document's, which then points into SCHEMA. ERRORS is empty. Returns as
 * gql_parse().
 */
int gql_validate(struct cell_arena *arena, const struct gql_schema *schema,
		 struct gql_document *document, struct gql_errors *errors);
