#include "schema.h"

#include "lexer.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>

/* ---- reading ---- */

struct gql_type *gql_type_find(const struct gql_schema *schema, const char *name)
{
	for (size_t i = 0; i < schema->n_types; i++)
		if (strcmp(schema->types[i]->name, name) == 0)
			return schema->types[i];
	return NULL;
}

struct gql_field *gql_field_find(const struct gql_fields *fields, const char *name)
{
	for (size_t i = 0; i < fields->n; i++)
		if (strcmp(fields->items[i]->name, name) == 0)
			return fields->items[i];
	return NULL;
}

const char *gql_type_text(struct cell_arena *arena, const struct gql_type *type)
{
	if (type->kind == GQL_LIST)
		return cell_arena_printf(arena, "[%s]", gql_type_text(arena, type->of))
			       ?: "?";
	if (type->kind == GQL_NON_NULL)
		return cell_arena_printf(arena, "%s!", gql_type_text(arena, type->of)) ?: "?";
	return type->name;
}

bool gql_type_includes(const struct gql_type *type, const struct gql_type *object)
{
	for (size_t i = 0; i < type->n_possible; i++)
		if (type->possible[i] == object)
			return true;
	return type == object;
}

const char *gql_operation_word(enum gql_operation_kind kind)
{
	static const char *const words[] = {
		[GQL_QUERY] = "query",
		[GQL_MUTATION] = "mutation",
		[GQL_SUBSCRIPTION] = "subscription",
	};

	return words[kind];
}

/* ---- building ---- */

static void *out_of_memory(struct gql_schema *schema)
{
	schema->failed = true;
	return NULL;
}

/* A type, with its non-null form behind it. */
static struct gql_type *type_new(struct cell_arena *arena, enum gql_kind kind)
{
	struct gql_type *pair = cell_arena_calloc(arena, 2, sizeof *pair);

	if (!pair)
		return NULL;
	pair[0] = (struct gql_type){ .kind = kind, .non_null = &pair[1] };
	pair[1] = (struct gql_type){ .kind = GQL_NON_NULL, .of = pair, .non_null = &pair[1] };
	return pair;
}

const struct gql_type *gql_list_of(struct cell_arena *arena, const struct gql_type *item)
{
	struct gql_type *list = item ? type_new(arena, GQL_LIST) : NULL;

	if (list)
		list->of = item;
	return list;
}

struct gql_type *gql_type_add(struct gql_schema *schema, enum gql_kind kind, const char *name)
{
	struct gql_type *type = type_new(schema->arena, kind);

	if (!type || !name || !array_push(schema->arena, schema->types, schema->n_types))
		return out_of_memory(schema);
	type->name = name;
	schema->types[schema->n_types - 1] = type;
	return type;
}

static struct gql_field *fields_add(struct gql_schema *schema, struct gql_fields *fields,
				    const char *name, const struct gql_type *type)
{
	struct gql_field *field = cell_arena_alloc(schema->arena, sizeof *field);

	if (!field || !name || !array_push(schema->arena, fields->items, fields->n))
		return out_of_memory(schema);
	*field = (struct gql_field){ .name = name, .type = type };
	fields->items[fields->n - 1] = field;
	return field;
}

struct gql_field *gql_field_add(struct gql_schema *schema, struct gql_type *type,
				const char *name, const struct gql_type *field_type)
{
	if (!type || (!field_type && type->kind != GQL_ENUM))
		return out_of_memory(schema);
	return fields_add(schema, &type->fields, name, field_type);
}

struct gql_field *gql_argument_add(struct gql_schema *schema, struct gql_field *field,
				   const char *name, const struct gql_type *argument_type)
{
	if (!field || !argument_type)
		return out_of_memory(schema);
	return fields_add(schema, &field->arguments, name, argument_type);
}

/* ---- finishing ---- */

#define invalid(err, ...) cell_fail(err, CELL_INVALID_ARGUMENT, __VA_ARGS__)

static int check_name(const char *name, struct cell_error *err)
{
	if (!*name || name[gql_name_len(name, strlen(name))] || starts_with(name, "__"))
		return invalid(err, "GraphQL does not allow the name '%s'", name);
	return 0;
}

static int check_fields(const char *owner, const struct gql_fields *fields,
			enum gql_kind kind, struct cell_error *err);

/* KIND is that of the field's owner. An argument counts as a field of an input object. */
static int check_field(const struct gql_field *field, enum gql_kind kind,
		       struct cell_error *err)
{
	static const char *const keywords[] = { "true", "false", "null" };
	const struct gql_type *type;

	if (kind == GQL_ENUM) {
		if (strings_have(keywords, sizeof keywords / sizeof *keywords, field->name))
			return invalid(err, "GraphQL does not allow the value '%s'",
				       field->name);
		return 0;
	}
	type = gql_type_named(field->type);
	if (kind != GQL_INPUT_OBJECT && type->kind == GQL_INPUT_OBJECT)
		return invalid(err, "the output '%s' has the input type %s", field->name,
			       type->name);
	if (kind == GQL_INPUT_OBJECT && gql_type_is_composite(type))
		return invalid(err, "the input '%s' has the output type %s", field->name,
			       type->name);
	if (kind == GQL_INPUT_OBJECT && field->deprecation && gql_field_is_required(field))
		return invalid(err, "the input '%s' is both required and deprecated",
			       field->name);
	return check_fields(field->name, &field->arguments, GQL_INPUT_OBJECT, err);
}

static int check_fields(const char *owner, const struct gql_fields *fields,
			enum gql_kind kind, struct cell_error *err)
{
	for (size_t i = 0; i < fields->n; i++) {
		const struct gql_field *field = fields->items[i];
		int r = check_name(field->name, err) ?: check_field(field, kind, err);

		if (r < 0)
			return cell_wrap(err, r, "%s", owner);
		if (gql_field_find(fields, field->name) != field)
			return invalid(err, "%s has '%s' twice", owner, field->name);
	}
	return 0;
}

static int check_type(const struct gql_schema *schema, const struct gql_type *type,
		      struct cell_error *err)
{
	if (type->is_built_in)
		return 0;
	if (gql_type_find(schema, type->name) != type)
		return invalid(err, "two GraphQL types have the name %s", type->name);
	if (type->kind != GQL_SCALAR && type->kind != GQL_UNION && !type->fields.n)
		return invalid(err, "the GraphQL type %s is empty", type->name);
	return check_name(type->name, err)
		       ?: check_fields(type->name, &type->fields, type->kind, err);
}

static bool fields_use(const struct gql_fields *fields, const struct gql_type *type)
{
	for (size_t i = 0; i < fields->n; i++) {
		const struct gql_field *field = fields->items[i];

		if ((field->type && gql_type_named(field->type) == type) ||
		    fields_use(&field->arguments, type))
			return true;
	}
	return false;
}

static void drop_if_unused(struct gql_schema *schema, const struct gql_type *type)
{
	for (size_t i = 0; i < schema->n_types; i++)
		if (fields_use(&schema->types[i]->fields, type))
			return;
	for (size_t i = 0; i < schema->n_types; i++)
		if (schema->types[i] == type)
			schema->types[i] = schema->types[--schema->n_types];
}

static int compare_types(const void *left, const void *right)
{
	const struct gql_type *const *a = left, *const *b = right;

	return strcmp((*a)->name, (*b)->name);
}

int gql_schema_finish(struct gql_schema *schema, struct cell_error *err)
{
	if (!schema || schema->failed)
		return no_memory(err, "the GraphQL schema");
	if (!schema->roots[GQL_QUERY])
		return invalid(err, "a GraphQL schema needs a query");
	for (size_t i = 0; i < schema->n_types; i++) {
		int r = check_type(schema, schema->types[i], err);

		if (r < 0)
			return r;
	}
	/* Introspection always uses String and Boolean. */
	drop_if_unused(schema, schema->integer);
	drop_if_unused(schema, schema->real);
	drop_if_unused(schema, schema->id);
	qsort(schema->types, schema->n_types, sizeof(struct gql_type *), compare_types);
	return 0;
}
