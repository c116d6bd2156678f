#include "shape.h"

#include "abstract.h"
#include "graphql_marks.cell.h"
#include "http_marks.cell.h"

#include <cell/internal/array.h>
#include <cell/internal/http_marks.h>
#include <cell/internal/json/members.h>
#include <errno.h>

const struct gql_member *gql_member_numbered(const struct gql_shape *shape, uint32_t number)
{
	for (size_t i = 0; i < shape->n_members; i++)
		if (shape->members[i].field->number == number)
			return &shape->members[i];
	return NULL;
}

const struct gql_member *gql_member_named(const struct gql_shape *shape, const char *name)
{
	for (size_t i = 0; i < shape->n_members; i++)
		if (strcmp(shape->members[i].name, name) == 0)
			return &shape->members[i];
	return NULL;
}

const struct gql_member *gql_member_own(const struct gql_shape *shape, const char *name)
{
	const struct gql_member *member = gql_member_named(shape, name);

	return member && member < shape->members + shape->n_own ? member : NULL;
}

bool gql_members_are_alike(const struct gql_member *a, const struct gql_member *b)
{
	if (a->field->type != b->field->type ||
	    a->field->is_repeated != b->field->is_repeated)
		return false;
	if (!a->field->message || (a->shape && b->shape))
		return true;
	return strcmp(a->field->message->name, b->field->message->name) == 0;
}

bool gql_shapes_are_versions(const struct gql_shape *a, const struct gql_shape *b)
{
	return strcmp(a->message->name, b->message->name) == 0 &&
	       strcmp(a->cell, b->cell) == 0;
}

/* ---- one version ---- */

/* A new shape has no members yet. NULL without memory. */
static struct gql_shape *shape_intern(struct gql_shapes *shapes, const char *cell,
				      const struct schema_message *message)
{
	struct gql_shape *shape;

	for (size_t i = 0; i < shapes->n; i++)
		if (shapes->items[i]->message == message &&
		    strcmp(shapes->items[i]->cell, cell) == 0)
			return shapes->items[i];
	shape = cell_arena_alloc(shapes->arena, sizeof *shape);
	if (!shape || !array_push(shapes->arena, shapes->items, shapes->n))
		return NULL;
	*shape = (struct gql_shape){ .cell = cell, .message = message };
	shapes->items[shapes->n - 1] = shape;
	return shape;
}

static int member_add(struct cell_arena *arena, struct gql_shape *shape,
		      struct gql_member member)
{
	const struct schema_field *field = member.field;
	const uint32_t tag = field->number << 3 | schema_wire_type(field->type);

	if (tag < GQL_SHORT_TAGS && member.slot == shape->n_members &&
	    member.slot < UINT8_MAX && !field->message && !field->is_repeated &&
	    !field->oneof)
		shape->slot_by_tag[tag] = (uint8_t)(member.slot + 1);
	if (!array_push(arena, shape->members, shape->n_members))
		return -ENOMEM;
	shape->members[shape->n_members - 1] = member;
	return 0;
}

static int flag_add(struct cell_arena *arena, struct gql_shape *shape,
		    const struct schema_field *field, const struct http_member *mark)
{
	struct gql_flag *flag = array_push(arena, shape->flags, shape->n_flags);

	if (!flag)
		return -ENOMEM;
	flag->field = field;
	flag->wants_null = *mark->sent_null;
	flag->path = flag->wants_null ? mark->sent_null : mark->sent;
	return 0;
}

static bool is_outside_body(const struct http_member *mark)
{
	return *mark->header || *mark->cookie || mark->address || mark->status || mark->raw ||
	       mark->filename || mark->protocol || mark->text_frame;
}

/* A json_name may be any text. */
static const char *member_name(const struct schema_field *field)
{
	static const char allowed[] = "_0123456789abcdefghijklmnopqrstuvwxyz"
				      "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
	const char *name = field->json_name;

	return *name > '9' && !name[strspn(name, allowed)] ? name : field->name;
}

static bool can_be_id(const struct gql_member *member)
{
	switch (member->field->type) {
	case FIELD_BOOL:
	case FIELD_BYTES:
	case FIELD_DOUBLE:
	case FIELD_ENUM:
	case FIELD_FLOAT:
	case FIELD_MESSAGE: return false;
	default: return member->time_digits < 0;
	}
}

static int member_mark_read(struct cell_arena *arena, const struct gql_shape *shape,
			    struct gql_member *member, struct cell_error *err)
{
	const struct schema_field *field = member->field;
	struct graphql_member_mark mark;
	int r = schema_mark(&field->options, MARK_GRAPHQL_MEMBER, &graphql_member_mark_type,
			    &mark, arena, err);

	if (r < 0)
		return r;
	if (mark.id && !can_be_id(member))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"%s.%s is a GraphQL ID, so it must be a string or an integer",
			shape->message->short_name, field->name);
	if (mark.required && field->oneof)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"%s.%s is one of several alternatives, so GraphQL cannot require it",
			shape->message->short_name, field->name);
	member->is_id = mark.id;
	member->is_required = mark.required;
	member->is_nullable = mark.nullable;
	return 0;
}

static int field_read(struct gql_shapes *shapes, struct gql_shape *shape,
		      const struct schema_field *field, struct cell_error *err)
{
	struct gql_member member = { .name = member_name(field),
				     .field = field,
				     .enumeration = field->enumeration,
				     .schema = shape->message->schema,
				     .slot = shape->n_members };
	struct http_member mark;
	int r = schema_mark(&field->options, MARK_MEMBER, &http_member_type, &mark,
			    shapes->arena, err);

	if (r < 0)
		return r;
	if (is_outside_body(&mark))
		return 0;
	if (*mark.sent || *mark.sent_null)
		return flag_add(shapes->arena, shape, field, &mark);
	member.time_digits = -1;
	if (*mark.time) {
		r = members_time_digits(field, mark.time, &member.time_digits, err);
		if (r < 0)
			return r;
	}
	r = member_mark_read(shapes->arena, shape, &member, err);
	if (r < 0)
		return r;
	if (field->message && field->message->special == SCHEMA_ORDINARY) {
		member.shape = shape_intern(shapes, shape->cell, field->message);
		if (!member.shape)
			return -ENOMEM;
	}
	shape->n_own++;
	return member_add(shapes->arena, shape, member);
}

static int shape_read(struct gql_shapes *shapes, struct gql_shape *shape,
		      struct cell_error *err)
{
	struct graphql_abstract_mark mark;
	int r = schema_mark(&shape->message->options, MARK_GRAPHQL_ABSTRACT,
			    &graphql_abstract_mark_type, &mark, shapes->arena, err);

	if (r < 0)
		return r;
	if (r > 0) {
		shape->abstract = arena_copy(shapes->arena, &mark, sizeof mark);
		if (!shape->abstract)
			return -ENOMEM;
	}
	for (size_t i = 0; i < shape->message->n_fields; i++) {
		r = field_read(shapes, shape, &shape->message->fields[i], err);
		if (r < 0)
			return r;
	}
	return 0;
}

int gql_shapes_get(struct gql_shapes *shapes, const char *cell,
		   const struct schema_message *message, struct gql_shape **ret_shape,
		   struct cell_error *err)
{
	const size_t first = shapes->n;
	struct gql_shape *root = shape_intern(shapes, cell, message);
	int r = root ? 0 : -ENOMEM;

	for (size_t i = first; r == 0 && i < shapes->n; i++)
		r = shape_read(shapes, shapes->items[i], err);
	for (size_t i = first; r == 0 && i < shapes->n; i++)
		if (shapes->items[i]->abstract)
			r = gql_abstract_check(shapes->items[i], err);
	if (r == 0)
		*ret_shape = root;
	return r;
}

/* ---- several versions ---- */

/* Give MEMBER the values that only the version OTHER of its enum has. */
static int enum_merge(struct cell_arena *arena, struct gql_member *member,
		      const struct schema_enum *other)
{
	struct schema_enum *merged;

	if (!member->enumeration || !other ||
	    strcmp(member->enumeration->name, other->name) != 0)
		return 0;
	merged = arena_copy(arena, member->enumeration, sizeof *merged);
	if (!merged)
		return -ENOMEM;
	merged->values = array_copy(arena, merged->values, merged->n_values, other->n_values,
				    sizeof *merged->values);
	if (!merged->values)
		return -ENOMEM;
	for (size_t i = 0; i < other->n_values; i++)
		if (!gql_enum_numbered(merged, other->values[i].number) &&
		    !gql_enum_named(merged, other->values[i].name))
			merged->values[merged->n_values++] = other->values[i];
	member->enumeration = merged;
	return 0;
}

/* Add MEMBER of the version OTHER, unless its name or number means something else in SHAPE.
 */
static int member_merge(struct cell_arena *arena, struct gql_shape *shape,
			const struct gql_shape *other, struct gql_member member)
{
	const struct gql_member *present = gql_member_numbered(shape, member.field->number);

	if (present && strcmp(present->name, member.name) == 0)
		return enum_merge(arena, &shape->members[present->slot],
				  member.field->enumeration);
	if (gql_member_named(shape, member.name) ||
	    schema_field_named(shape->message, member.name))
		return 0;
	if (!present && !schema_field(shape->message, member.field->number))
		member.slot = shape->n_members;
	else if (present && gql_members_are_alike(present, &member) &&
		 !gql_member_own(other, present->name))
		member.slot = present->slot; /* it was renamed */
	else
		return 0;
	member.is_required = false; /* the clients of SHAPE do not know it */
	return member_add(arena, shape, member);
}

int gql_shapes_merge(struct gql_shapes *shapes)
{
	for (size_t i = 0; i < shapes->n; i++) {
		struct gql_shape *shape = shapes->items[i];

		for (size_t j = 0; j < shapes->n; j++) {
			const struct gql_shape *other = shapes->items[j];

			if (i == j || !gql_shapes_are_versions(shape, other) ||
			    !shape->abstract != !other->abstract)
				continue;
			for (size_t m = 0; m < other->n_own; m++)
				if (member_merge(shapes->arena, shape, other,
						 other->members[m]) < 0)
					return -ENOMEM;
		}
	}
	return 0;
}

/* ---- enums ---- */

const struct schema_value *gql_enum_named(const struct schema_enum *type, const char *name)
{
	for (size_t i = 0; i < type->n_values; i++)
		if (strcmp(type->values[i].name, name) == 0)
			return &type->values[i];
	return NULL;
}

const struct schema_value *gql_enum_numbered(const struct schema_enum *type, int32_t number)
{
	for (size_t i = 0; i < type->n_values; i++)
		if (type->values[i].number == number)
			return &type->values[i];
	return NULL;
}
