#include "parent.h"

#include <cell/internal/array.h>
#include <cell/internal/json/parts.h>
#include <errno.h>

/* The resolver gets this for a value that its copy of an enum lacks. */
#define ENUM_UNKNOWN (-1)

struct gql_pair {
	const struct schema_field *from, *to;
	const struct gql_conversion *inner; /* or NULL */
};

/* ---- planning ---- */

const struct gql_conversion *gql_conversions_find(const struct gql_conversions *all,
						  const struct gql_shape *from,
						  const struct gql_shape *to)
{
	for (size_t i = 0; i < all->n; i++)
		if (all->items[i]->from == from && all->items[i]->to == to)
			return all->items[i];
	return NULL;
}

/* A new conversion has no pairs yet. NULL without memory. */
static const struct gql_conversion *conversion_intern(struct gql_conversions *all,
						      struct cell_arena *arena,
						      const struct gql_shape *from,
						      const struct gql_shape *to)
{
	const struct gql_conversion *found = gql_conversions_find(all, from, to);
	const struct gql_conversion fresh = {
		.from = from,
		.to = to,
		.keeps_bytes = from == to && to->n_own == to->message->n_fields
	};

	if (found)
		return found;
	if (!array_push(arena, all->items, all->n))
		return NULL;
	all->items[all->n - 1] = arena_copy(arena, &fresh, sizeof fresh);
	return all->items[all->n - 1];
}

/* A key that is zero would go unnoticed. Each version of another cell must have it. */
static int member_check(const struct gql_conversion *c, const struct gql_member *to,
			struct cell_error *err)
{
	const struct gql_member *from = gql_member_own(c->from, to->name);

	if (gql_shapes_are_versions(c->from, c->to))
		return 0;
	if (from && !gql_members_are_alike(from, to))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s.%s has one type in the cell '%s', and another in '%s'",
				 c->to->message->short_name, to->field->name, c->to->cell,
				 c->from->cell);
	if (!from && !to->field->has_presence)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"the cell '%s' needs %s.%s, which the cell '%s' lacks; add it there first, or make it optional",
			c->to->cell, c->to->message->short_name, to->field->name,
			c->from->cell);
	return 0;
}

static int pairs_fill(struct gql_conversions *all, struct cell_arena *arena,
		      struct gql_conversion *c, struct cell_error *err)
{
	for (size_t i = 0; i < c->to->n_members; i++) {
		const struct gql_member *to = &c->to->members[i];
		const struct gql_member *from = gql_member_named(c->from, to->name);
		struct gql_pair *pair;
		int r = i < c->to->n_own ? member_check(c, to, err) : 0;

		if (r < 0)
			return r;
		if (!from || to->slot != i || !gql_members_are_alike(from, to))
			continue;
		pair = array_push(arena, c->pairs, c->n_pairs);
		if (!pair)
			return -ENOMEM;
		*pair = (struct gql_pair){ .from = from->field, .to = to->field };
		if (!to->shape)
			continue;
		pair->inner = conversion_intern(all, arena, from->shape, to->shape);
		if (!pair->inner)
			return -ENOMEM;
	}
	return 0;
}

int gql_conversions_add(struct gql_conversions *all, struct cell_arena *arena,
			const struct gql_shape *from, const struct gql_shape *to,
			struct cell_error *err)
{
	size_t next = all->n;
	int r = 0;

	if (!conversion_intern(all, arena, from, to))
		return -ENOMEM;
	for (; r == 0 && next < all->n; next++)
		r = pairs_fill(all, arena, all->items[next], err);
	return r;
}

/* ---- converting ---- */

int gql_encoded_put(struct json_encoder *e, const void *bytes, size_t len)
{
	if (!len)
		return 0;
	if (!array_reserve(e->bytes, e->size, e->len + len))
		return -ENOMEM;
	memcpy(e->bytes + e->len, bytes, len);
	e->len += len;
	return 0;
}

static int32_t enum_convert(const struct gql_pair *pair, int32_t number)
{
	const struct schema_value *value = gql_enum_numbered(pair->from->enumeration, number);

	if (value)
		value = gql_enum_named(pair->to->enumeration, value->name);
	return value ? value->number : ENUM_UNKNOWN;
}

static int scalar_put(struct json_encoder *e, const struct gql_pair *pair,
		      struct gql_piece value)
{
	const unsigned wire = schema_wire_type(pair->to->type);
	int r = json_put_tag(e, pair->to->number, wire);

	if (r < 0)
		return r;
	if (pair->to->enumeration)
		value.bits = (uint64_t)enum_convert(pair, (int32_t)value.bits);
	if (wire == 0)
		return json_put_varint(e, value.bits);
	if (wire == 2)
		return json_put_bytes(e, value.at, value.bits);
	return gql_encoded_put(e, value.at, wire == 1 ? 8 : 4);
}

static int message_put(struct json_encoder *e, const struct gql_conversion *c,
		       const struct schema_field *field, struct gql_piece message,
		       unsigned depth);

static int members_put(struct json_encoder *e, const struct gql_conversion *c,
		       struct gql_piece message, unsigned depth)
{
	if (depth > JSON_NESTING_MAX)
		return -EPROTO;
	for (size_t i = 0; i < c->n_pairs; i++) {
		const struct gql_pair *pair = &c->pairs[i];
		struct gql_piece item = { 0 };
		struct gql_items items;
		int r = 0;

		/* The default is not on the wire, and may have another number in the copy. */
		if (pair->from->enumeration && !pair->from->has_presence &&
		    !pair->from->is_repeated)
			r = scalar_put(e, pair, item);
		gql_items_init(&items, pair->from, message);
		while (r == 0 && gql_items_next(&items, &item)) {
			if (pair->inner)
				r = message_put(e, pair->inner, pair->to, item, depth + 1);
			else
				r = scalar_put(e, pair, item);
		}
		if (r < 0)
			return r;
		if (items.is_broken)
			return -EPROTO;
	}
	return 0;
}

static int message_put(struct json_encoder *e, const struct gql_conversion *c,
		       const struct schema_field *field, struct gql_piece message,
		       unsigned depth)
{
	int r = json_put_tag(e, field->number, 2);
	const size_t start = e->len;

	if (r < 0)
		return r;
	if (c->keeps_bytes)
		return json_put_bytes(e, message.at, message.bits);
	return members_put(e, c, message, depth) ?: json_close_at(e, start);
}

int gql_parent_put(struct json_encoder *e, const struct gql_conversion *conversion,
		   const struct schema_field *field, struct gql_piece parent)
{
	if (field)
		return message_put(e, conversion, field, parent, 0);
	if (conversion->keeps_bytes)
		return gql_encoded_put(e, parent.at, parent.bits);
	return members_put(e, conversion, parent, 0);
}
