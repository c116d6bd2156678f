#include "abstract.h"

#include "graphql_marks.cell.h"

#include <cell/internal/array.h>
#include <errno.h>

#define invalid(err, ...) cell_fail(err, CELL_INVALID_ARGUMENT, __VA_ARGS__)

int gql_abstract_check(const struct gql_shape *shape, struct cell_error *err)
{
	const struct schema_message *message = shape->message;

	if (!shape->n_own || shape->n_own != message->n_fields)
		return invalid(
			err, "the GraphQL union or interface %s must have only alternatives",
			message->short_name);
	for (const struct gql_member *it = shape->members; it < shape->members + shape->n_own;
	     it++) {
		if (!it->field->oneof || it->field->oneof != message->fields->oneof)
			return invalid(
				err,
				"%s.%s must be in the one oneof of its GraphQL union or interface",
				message->short_name, it->field->name);
		if (!gql_member_is_object(it) || it->shape->abstract)
			return invalid(
				err,
				"%s.%s must be a struct with members, as GraphQL's unions and interfaces hold only objects",
				message->short_name, it->field->name);
		for (const struct gql_member *other = shape->members; other < it; other++)
			if (other->shape == it->shape)
				return invalid(
					err,
					"GraphQL cannot tell %s.%s from '%s'; give each its own struct",
					message->short_name, it->field->name,
					other->field->name);
	}
	return 0;
}

int gql_abstract_fill(struct gql_types *types, const struct gql_shape *shape)
{
	struct gql_type *abstract = shape->object;

	for (size_t i = 0; i < shape->n_members; i++) {
		const struct gql_type *type;
		int r = gql_types_named(types, shape->cell, &shape->members[i], false, &type);

		if (r < 0)
			return r;
		if (gql_type_includes(abstract, type))
			continue;
		if (!array_push(types->schema->arena, abstract->possible,
				abstract->n_possible))
			return -ENOMEM;
		abstract->possible[abstract->n_possible - 1] = type;
	}
	return 0;
}

/* ---- the fields of an interface ---- */

/* Only the version of OBJECT itself counts, so the schema stays valid when another leaves. */
static bool has_own_field(const struct gql_shape *object, const char *name,
			  const struct gql_binding *bindings, size_t n)
{
	for (const struct gql_binding *b = bindings; b < bindings + n; b++)
		if (b->request->message->schema == object->message->schema &&
		    strcmp(b->resolver->name, name) == 0 &&
		    gql_conversions_find(&b->conversions, object, b->parent))
			return true;
	return gql_member_own(object, name);
}

static bool types_are_equal(const struct gql_type *a, const struct gql_type *b)
{
	while (a->of && a->kind == b->kind) {
		a = a->of;
		b = b->of;
	}
	return a == b;
}

static bool fields_are_alike(const struct gql_field *a, const struct gql_field *b)
{
	for (size_t i = 0; i < a->arguments.n; i++) {
		const struct gql_field *mine = a->arguments.items[i];
		const struct gql_field *other = gql_field_find(&b->arguments, mine->name);

		if (!other || !types_are_equal(mine->type, other->type))
			return false;
	}
	return a->arguments.n == b->arguments.n && types_are_equal(a->type, b->type);
}

/* A type of another version or cell may lack the field. The interface then lacks it, too. */
static int field_add(struct gql_types *types, struct gql_type *interface, const char *name)
{
	const struct gql_field *first = gql_field_find(&interface->possible[0]->fields, name);
	struct gql_field common, *field;

	if (!first || gql_field_find(&interface->fields, name))
		return 0;
	common = *first;
	common.binding = NULL;
	for (size_t i = 1; i < interface->n_possible; i++) {
		const struct gql_type *type = interface->possible[i];
		const struct gql_field *other = gql_field_find(&type->fields, name);

		if (!other)
			return 0;
		if (!fields_are_alike(first, other))
			return invalid(
				types->err,
				"the GraphQL interface %s needs the same type and arguments for %s.%s and %s.%s",
				interface->name, interface->possible[0]->name, name,
				type->name, name);
		common.has_resolver |= other->has_resolver;
		common.deprecation = common.deprecation ?: other->deprecation;
		if (strcmp(common.description ?: "", other->description ?: "") != 0)
			common.description = NULL;
	}
	field = gql_field_add(types->schema, interface, name, common.type);
	if (!field)
		return -ENOMEM;
	*field = common;
	return 0;
}

int gql_interface_fill(struct gql_types *types, const struct gql_shape *shape,
		       const struct gql_binding *bindings, size_t n)
{
	for (size_t i = 0; i < shape->abstract->n_fields; i++) {
		const char *name = shape->abstract->fields[i];
		int r;

		for (size_t k = 0; k < shape->n_own; k++) {
			const struct gql_shape *object = shape->members[k].shape;

			if (!has_own_field(object, name, bindings, n))
				return invalid(
					types->err,
					"the GraphQL interface %s has the field '%s', but the cell '%s' gives %s no member or resolver of that name",
					shape->object->name, name, shape->cell,
					object->object->name);
		}
		r = field_add(types, shape->object, name);
		if (r < 0)
			return r;
	}
	return 0;
}
