/*
 * Chooses among the versions of a resolver in a rollout. Protobuf would let a version drop an
 * argument that it lacks, and a member that it lacks would read as zero.
 */
#include "run.h"

#include <string.h>

/* The member of OTHER that stands for MEMBER on the wire; or NULL. */
static const struct gql_member *counterpart(const struct gql_shape *other,
					    const struct gql_member *member)
{
	const struct gql_member *found =
		gql_member_own(other, member->name)
			?: gql_member_numbered(other, member->field->number);

	if (!found || found->slot >= other->n_own ||
	    found->field->number != member->field->number)
		return NULL;
	return gql_members_are_alike(found, member) ? found : NULL;
}

/* Whether MESSAGE, which has SHAPE, has all that only OTHER requires. */
static bool has_required(const struct gql_shape *other, const struct gql_shape *shape,
			 struct gql_piece message)
{
	for (size_t i = 0; i < other->n_own; i++) {
		const struct gql_member *member = &other->members[i];
		const struct gql_member *mine = counterpart(shape, member);
		struct gql_items items;
		struct gql_piece item;

		if (!member->is_required || (mine && mine->is_required))
			continue;
		gql_items_init(&items, member->field, message);
		if (!gql_items_next(&items, &item))
			return false;
	}
	return true;
}

/* Whether OTHER knows all that is set in MESSAGE, which has SHAPE, and needs no more. */
static bool knows_input(const struct gql_shape *other, const struct gql_shape *shape,
			struct gql_piece message)
{
	for (size_t i = 0; i < shape->n_members; i++) {
		const struct gql_member *member = &shape->members[i];
		struct gql_items items;
		struct gql_piece item;

		gql_items_init(&items, member->field, message);
		while (member->slot == i && gql_items_next(&items, &item)) {
			const struct gql_member *known = counterpart(other, member);

			if (!known)
				return false;
			if (known->enumeration &&
			    !gql_enum_numbered(known->field->enumeration, (int32_t)item.bits))
				return false;
			if (member->shape && !knows_input(known->shape, member->shape, item))
				return false;
		}
	}
	return has_required(other, shape, message);
}

/* A field that only one version has may need members of the parent that only it fills. */
static bool can_be_parent(const struct gql_shape *shape, const struct gql_binding *field)
{
	if (strcmp(field->resolver->cell, shape->cell) != 0)
		return true;
	while (field && field->reply->message->schema != shape->message->schema)
		field = field->next_version;
	return field;
}

/* Whether OTHER, which may be NULL, has all that NODE selects. */
static bool knows_output(const struct gql_shape *other, const struct gql_node *node)
{
	if (!other)
		return !node->n_children;
	if (node->shape && !node->shape->abstract != !other->abstract)
		return false;
	for (size_t i = 0; i < node->n_children; i++) {
		const struct gql_node *child = &node->children[i];
		const struct gql_member *known;

		if (child->source == GQL_FROM_RESOLVER) {
			if (!can_be_parent(other, child->field->binding))
				return false;
		} else if (child->member) {
			known = counterpart(other, child->member);
			/* A version never returns an alternative that it lacks. */
			if (!known && other->abstract)
				continue;
			if (!known || !knows_output(known->shape, child))
				return false;
		}
	}
	return true;
}

static bool can_answer(const struct gql_binding *version, const struct gql_queue *first)
{
	const struct gql_binding *b = first->node->field->binding;
	const struct gql_piece arguments = { .at = first->arguments.at,
					     .bits = first->arguments.len };

	if (!version->wrapper != !b->wrapper || !version->batch != !b->batch ||
	    !version->parent_field != !b->parent_field)
		return false;
	if (b->wrapper && !counterpart(version->wrapper, &b->value))
		return false;
	for (const struct gql_queue *queue = first; queue; queue = queue->next_in_batch)
		if (!knows_output(version->value.shape, queue->node))
			return false;
	return knows_input(version->request, b->request, arguments);
}

bool gql_version_choose(struct gql_queue *first)
{
	const struct gql_binding *b = first->node->field->binding;

	if (!b->next_version) {
		first->resolver = b->resolver;
		return true;
	}
	for (; b; b = b->next_version) {
		if (!can_answer(b, first))
			first->needs_version = true;
		else if (!first->resolver)
			first->resolver = b->resolver;
	}
	return first->resolver;
}
