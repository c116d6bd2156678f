/*
 * The type system of GraphQL, as far as protobuf messages need it: no interface implements
 * another. Each schema has the built-in scalars, directives and introspection types.
 * Pure.
 *
 *	struct gql_schema *schema = gql_schema_new(arena);
 *	struct gql_type *query = gql_type_add(schema, GQL_OBJECT, "Query");
 *	struct gql_field *hello = gql_field_add(schema, query, "hello", schema->string);
 *
 *	gql_argument_add(schema, hello, "times", schema->integer->non_null);
 *	schema->roots[GQL_QUERY] = query;
 *	return gql_schema_finish(schema, err);
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>

/* The executor defines this. It ties a field to protobuf. */
struct gql_binding;

enum gql_kind {
	GQL_SCALAR,
	GQL_OBJECT,
	GQL_INTERFACE,
	GQL_UNION,
	GQL_ENUM,
	GQL_INPUT_OBJECT,
	GQL_LIST,
	GQL_NON_NULL
};

/* Validation lets any literal pass as a custom scalar, unless the type has `accepts`. */
enum gql_scalar { GQL_CUSTOM, GQL_INT, GQL_FLOAT, GQL_STRING, GQL_BOOLEAN, GQL_ID };

enum gql_operation_kind { GQL_QUERY, GQL_MUTATION, GQL_SUBSCRIPTION, GQL_OPERATION_KINDS };

struct gql_value;

/* In the order of their addition. */
struct gql_fields {
	struct gql_field **items;
	size_t n;
};

/* A field of an object or of an input object, an argument, or a value of an enum. */
struct gql_field {
	const char *name;
	const char *description;     /* or NULL */
	const char *deprecation;     /* the reason, or NULL */
	const struct gql_type *type; /* NULL for a value of an enum */
	struct gql_fields arguments;
	const char *default_text; /* of an input: its default as GraphQL text, or NULL */
	bool has_resolver;        /* so it costs more; see limit.h */
	const struct gql_binding *binding;
};

struct gql_type {
	enum gql_kind kind;
	const char *name;          /* NULL for a list and a non-null type */
	const char *description;   /* or NULL */
	const struct gql_type *of; /* the type inside a list or a non-null type */
	const struct gql_type
		*non_null;        /* this type with "!"; a non-null type names itself */
	struct gql_fields fields; /* or the values of an enum */
	const struct gql_type **possible; /* the objects of an interface or a union */
	size_t n_possible;
	bool is_built_in;

	enum gql_scalar scalar;
	bool (*accepts)(const struct gql_type *type, const struct gql_value *literal);
};

struct gql_directive_type {
	const char *name, *description;
	const char *const *locations; /* values of __DirectiveLocation; ends with NULL */
	struct gql_fields arguments;
};

struct gql_schema {
	struct cell_arena *arena;
	bool failed; /* memory ran out */

	const struct gql_type
		*roots[GQL_OPERATION_KINDS]; /* only that of queries is required */
	struct gql_type **types; /* the named ones; gql_schema_finish() sorts them by name */
	size_t n_types;
	struct gql_directive_type *directives;
	size_t n_directives;

	const struct gql_type *integer, *real, *string, *boolean, *id;
	/* __typename, __schema and __type. No type lists them among its fields. */
	struct gql_field *typename_field, *schema_field, *type_field;
};

/* ---- building ---- */

/*
 * Everything lives in ARENA and never moves. Names and other texts are not copied. These
 * return NULL without memory, or if they are given NULL for a TYPE or FIELD to add to.
 * gql_schema_finish() then fails, too.
 */
struct gql_schema *gql_schema_new(struct cell_arena *arena);
struct gql_type *gql_type_add(struct gql_schema *schema, enum gql_kind kind,
			      const char *name);
struct gql_field *gql_field_add(struct gql_schema *schema, struct gql_type *type,
				const char *name, const struct gql_type *field_type);
struct gql_field *gql_argument_add(struct gql_schema *schema, struct gql_field *field,
				   const char *name, const struct gql_type *argument_type);

/* A list of ITEM. NULL without memory, or if ITEM is NULL. */
const struct gql_type *gql_list_of(struct cell_arena *arena, const struct gql_type *item);

/*
 * Check SCHEMA, sort its types, and drop the built-in scalars that it does not use.
 *
 * Returns 0, -ENOMEM, or CELL_INVALID_ARGUMENT: a name is invalid or taken twice, a type has
 * no fields, an input has an output's type or the reverse, or there is no root for queries.
 */
int gql_schema_finish(struct gql_schema *schema, struct cell_error *err);

/* ---- reading ---- */

/* These return NULL if nothing has NAME. They work while a schema is built, too. */
struct gql_type *gql_type_find(const struct gql_schema *schema, const char *name);
struct gql_field *gql_field_find(const struct gql_fields *fields, const char *name);

/* TYPE as GraphQL spells it, such as "[Int!]!". "?" without memory. */
const char *gql_type_text(struct cell_arena *arena, const struct gql_type *type);

/* Whether TYPE is OBJECT, or has it as a possible type. */
bool gql_type_includes(const struct gql_type *type, const struct gql_type *object);

/* Whether TYPE is an interface of OBJECT. */
static inline bool gql_type_is_interface_of(const struct gql_type *type,
					    const struct gql_type *object)
{
	return type->kind == GQL_INTERFACE && type != object &&
	       gql_type_includes(type, object);
}

/* Whether a field of TYPE needs a selection. */
static inline bool gql_type_is_composite(const struct gql_type *type)
{
	return type->kind == GQL_OBJECT || type->kind == GQL_INTERFACE ||
	       type->kind == GQL_UNION;
}

/* "query", "mutation" or "subscription". */
const char *gql_operation_word(enum gql_operation_kind kind);

static inline const struct gql_type *gql_type_nullable(const struct gql_type *type)
{
	return type->kind == GQL_NON_NULL ? type->of : type;
}

/* The named type inside all lists and non-null types. */
static inline const struct gql_type *gql_type_named(const struct gql_type *type)
{
	while (type->of)
		type = type->of;
	return type;
}

/* Whether a client must give this argument, or this field of an input object. */
static inline bool gql_field_is_required(const struct gql_field *field)
{
	return field->type->kind == GQL_NON_NULL && !field->default_text;
}
