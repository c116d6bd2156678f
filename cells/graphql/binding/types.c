#include "types.h"

#include "abstract.h"
#include "graphql_marks.cell.h"
#include "scalar.h"

#include <cell/internal/array.h>
#include <cell/internal/descriptor.h>
#include <cell/internal/text.h>
#include <errno.h>

/* One definition of a type. It has a shape, an enum, or neither for a scalar. */
struct gql_origin {
	const char *cell;
	const char *full_name;
	struct gql_shape *shape;
	const struct schema_enum *enumeration;
	struct gql_type *type;
};

const char *const gql_root_names[] = { "Query", "Mutation", "Subscription" };

const char *gql_local_name(const struct schema *schema, const char *full_name)
{
	const char *name = full_name;

	for (size_t i = 0; i < schema->n_files; i++) {
		const char *rest = text_after(full_name, schema->files[i].package);

		if (rest && *rest == '.' && rest > name)
			name = rest + 1;
	}
	return name;
}

static const char *description_of(const char *comment)
{
	return comment && *comment ? comment : NULL;
}

void gql_field_describe(struct gql_field *field, const char *comment,
			const struct schema_options *options, uint32_t number)
{
	field->description = description_of(comment);
	if (descriptor_get(descriptor_of(options->bytes, options->len), number).value)
		field->deprecation = "No longer supported";
}

/* ---- names ---- */

static const char *type_name(struct gql_types *types, const struct gql_member *member,
			     const char *suffix)
{
	const char *local = gql_local_name(member->schema, schema_type_name(member->field));
	char *name = cell_arena_printf(types->schema->arena, "%s%s", local, suffix);

	for (char *at = name; at && *at; at++)
		if (*at == '.')
			*at = '_';
	return name;
}

static int clash(struct gql_types *types, const struct gql_origin *first, const char *cell,
		 const char *difference)
{
	return cell_fail(
		types->err, CELL_ALREADY_EXISTS,
		"the cells '%s' and '%s' have two GraphQL types named %s, which differ in %s; rename one, or let one only add optional members",
		first->cell, cell, first->type->name, difference);
}

/* Note ORIGIN, and set its type: the one called NAME, which may be new. */
static int origin_add(struct gql_types *types, struct gql_origin *origin, enum gql_kind kind,
		      const char *name, const char *comment)
{
	struct gql_type *type;

	if (!name)
		return -ENOMEM;
	type = gql_type_find(types->schema, name) ?: gql_type_add(types->schema, kind, name);
	if (!type)
		return -ENOMEM;
	if (type->is_built_in || strings_have(gql_root_names, GQL_OPERATION_KINDS, name))
		return cell_fail(
			types->err, CELL_ALREADY_EXISTS,
			"the cell '%s' has a type named %s, as GraphQL itself has; rename it",
			origin->cell, name);
	origin->type = type;
	type->description = type->description ?: description_of(comment);
	for (size_t i = 0; i < types->n_origins; i++) {
		const struct gql_origin *other = &types->origins[i];

		if (other->type != type)
			continue;
		if (type->kind != kind)
			return clash(types, other, origin->cell, "their kind");
		if (other->shape == origin->shape &&
		    other->enumeration == origin->enumeration)
			return 0;
	}
	if (!array_push(types->schema->arena, types->origins, types->n_origins))
		return -ENOMEM;
	types->origins[types->n_origins - 1] = *origin;
	return 0;
}

static enum gql_kind kind_of(const struct gql_shape *shape, bool is_input)
{
	if (is_input)
		return GQL_INPUT_OBJECT;
	if (!shape->abstract)
		return GQL_OBJECT;
	return shape->abstract->n_fields ? GQL_INTERFACE : GQL_UNION;
}

static int object_name(struct gql_types *types, struct gql_origin *origin,
		       const struct gql_member *member, bool is_input)
{
	struct gql_shape *shape = member->shape;
	struct gql_type **type = is_input ? &shape->input : &shape->object;
	int r;

	origin->shape = shape;
	origin->type = *type;
	if (*type)
		return 0;
	r = origin_add(types, origin, kind_of(shape, is_input),
		       type_name(types, member, is_input ? "Input" : ""),
		       shape->message->comment);
	*type = origin->type;
	return r;
}

static int scalar_name(struct gql_types *types, struct gql_origin *origin,
		       const struct gql_scalar_spec *spec)
{
	int r;

	if (!spec->description) {
		origin->type = gql_type_find(types->schema, spec->name);
		return 0;
	}
	r = origin_add(types, origin, GQL_SCALAR, spec->name, spec->description);
	if (r == 0)
		origin->type->accepts = gql_scalar_accepts_literal;
	return r;
}

int gql_types_named(struct gql_types *types, const char *cell,
		    const struct gql_member *member, bool is_input,
		    const struct gql_type **ret_type)
{
	struct gql_origin origin = { .cell = cell,
				     .full_name = schema_type_name(member->field),
				     .enumeration = member->field->enumeration };
	int r;

	if (gql_member_is_object(member))
		r = object_name(types, &origin, member, is_input);
	else if (origin.enumeration)
		r = origin_add(types, &origin, GQL_ENUM, type_name(types, member, ""),
			       origin.enumeration->comment);
	else
		r = scalar_name(types, &origin, gql_scalar_of(member));
	if (r == 0)
		*ret_type = origin.type;
	return r;
}

int gql_types_whole(struct gql_types *types, const char *cell,
		    const struct gql_member *member, bool is_input,
		    const struct gql_type **ret_type)
{
	const struct schema_field *field = member->field;
	const bool is_nullable = !is_input && member->is_nullable;
	const struct gql_type *type;
	int r = gql_types_named(types, cell, member, is_input, &type);

	if (r < 0)
		return r;
	if (field->is_repeated) {
		const bool has_nulls =
			is_nullable ||
			(field->message && field->message->special == SCHEMA_VALUE);

		type = gql_list_of(types->schema->arena, has_nulls ? type : type->non_null);
		if (!type)
			return -ENOMEM;
	}
	if (is_input)
		*ret_type = member->is_required ? type->non_null : type;
	else
		*ret_type = is_nullable || field->has_presence ? type : type->non_null;
	return 0;
}

/* ---- two definitions of one type ---- */

static const char *member_type_name(const struct gql_member *member)
{
	if (gql_member_is_object(member) || member->field->enumeration)
		return gql_local_name(member->schema, schema_type_name(member->field));
	return gql_scalar_of(member)->name;
}

/* NULL if LARGE only adds optional members to SMALL. Otherwise the name of a member. */
static const char *shapes_differ(const struct gql_shape *small, const struct gql_shape *large)
{
	for (size_t i = 0; i < small->n_own; i++) {
		const struct gql_member *a = &small->members[i],
					*b = gql_member_own(large, a->name);

		if (!b || a->field->is_repeated != b->field->is_repeated ||
		    a->field->has_presence != b->field->has_presence ||
		    a->is_required != b->is_required || a->is_nullable != b->is_nullable ||
		    strcmp(member_type_name(a), member_type_name(b)) != 0)
			return a->name;
	}
	for (size_t i = 0; i < large->n_own; i++) {
		const struct gql_member *member = &large->members[i];

		if ((!member->field->has_presence || member->is_required) &&
		    !gql_member_own(small, member->name))
			return member->name;
	}
	return NULL;
}

/* A shared type must be able to grow, and its cells are not deployed in the same instant. */
static const char *origins_differ(const struct gql_origin *small,
				  const struct gql_origin *large)
{
	if (small->shape)
		return shapes_differ(small->shape, large->shape);
	for (size_t i = 0; i < small->enumeration->n_values; i++)
		if (!gql_enum_named(large->enumeration, small->enumeration->values[i].name))
			return small->enumeration->values[i].name;
	return NULL;
}

/* Each pair must agree, so that the schema stays valid when any version leaves. */
static int origin_compare(struct gql_types *types, const struct gql_origin *origin)
{
	for (const struct gql_origin *other = types->origins; other < origin; other++) {
		const char *difference;

		if (other->type != origin->type ||
		    (strcmp(other->cell, origin->cell) == 0 &&
		     strcmp(other->full_name, origin->full_name) == 0))
			continue;
		difference = origins_differ(other, origin);
		if (difference && origins_differ(origin, other))
			return clash(types, other, origin->cell, difference);
	}
	return 0;
}

/* ---- fields ---- */

static int values_fill(struct gql_types *types, struct gql_type *type,
		       const struct schema_enum *enumeration)
{
	for (size_t i = 0; i < enumeration->n_values; i++) {
		const struct schema_value *value = &enumeration->values[i];
		struct gql_field *field;

		if (gql_field_find(&type->fields, value->name))
			continue;
		field = gql_field_add(types->schema, type, value->name, NULL);
		if (!field)
			return -ENOMEM;
		field->description = description_of(value->comment);
	}
	return 0;
}

static int fields_fill(struct gql_types *types, struct gql_type *type,
		       const struct gql_shape *shape)
{
	for (size_t i = 0; i < shape->n_members; i++) {
		const struct gql_member *member = &shape->members[i];
		const struct gql_type *field_type;
		struct gql_field *field;
		int r = gql_types_whole(types, shape->cell, member,
					type->kind == GQL_INPUT_OBJECT, &field_type);

		if (r < 0)
			return r;
		if (gql_field_find(&type->fields, member->name))
			continue;
		field = gql_field_add(types->schema, type, member->name, field_type);
		if (!field)
			return -ENOMEM;
		gql_field_describe(field, member->field->comment, &member->field->options,
				   GQL_FIELD_DEPRECATED);
	}
	return 0;
}

int gql_types_fill(struct gql_types *types)
{
	while (types->n_filled < types->n_origins) {
		const struct gql_origin *origin = &types->origins[types->n_filled++];
		int r = origin_compare(types, origin);

		if (r == 0 && origin->shape && origin->shape->abstract &&
		    origin->type == origin->shape->object)
			r = gql_abstract_fill(types, origin->shape);
		else if (r == 0 && origin->shape)
			r = fields_fill(types, origin->type, origin->shape);
		else if (r == 0 && origin->enumeration)
			r = values_fill(types, origin->type, origin->enumeration);
		if (r < 0)
			return r;
	}
	return 0;
}
