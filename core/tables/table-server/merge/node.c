/* Comparisons of trees. */
#include "inside.h"

int merge_node_compare(const struct merge_node *a, const struct merge_node *b)
{
	if (a->type != b->type)
		return a->type - b->type;
	if (a->bytes.len != b->bytes.len)
		return a->bytes.len < b->bytes.len ? -1 : 1;
	return a->bytes.len ? memcmp(a->bytes.at, b->bytes.at, a->bytes.len) : 0;
}

bool merge_node_equal(const struct merge_node *a, const struct merge_node *b)
{
	return merge_node_compare(a, b) == 0;
}

const struct merge_node *merge_member(const struct merge_node *object, const char *name)
{
	for (size_t i = 0; object->kind == MERGE_OBJECT && i < object->n; i++)
		if (strcmp(object->below[i].name, name) == 0)
			return &object->below[i];
	return NULL;
}

const struct cell_nested *merge_shape_below(const struct cell_nested *shape, const char *name)
{
	const struct cell_nested *member;

	if (shape->form == CELL_NESTED_MAP)
		return nested_next(shape + 1);
	member = nested_find(shape, name);
	return member && member->form != CELL_NESTED_DROPPED ? member : NULL;
}

const char *merge_unknown_find(const struct merge_node *stored,
			       const struct cell_nested *shape)
{
	for (size_t i = 0; shape && i < stored->n; i++) {
		const struct merge_node *node = &stored->below[i];
		const struct cell_nested *below = shape;
		const char *name;

		if (stored->kind == MERGE_OBJECT)
			below = merge_shape_below(shape, node->name);
		if (!below && !nested_find(shape, node->name))
			return node->name;
		name = merge_unknown_find(node, below);
		if (name)
			return name;
	}
	return NULL;
}

static bool items_have_form(const struct merge_node *list, const struct merge_node *model)
{
	for (size_t i = 0; i < list->n; i++)
		if (!merge_form_is_same(&list->below[i], model))
			return false;
	return true;
}

bool merge_form_is_same(const struct merge_node *a, const struct merge_node *b)
{
	if (a->kind != b->kind || a->type != b->type)
		return false;
	if (a == b || (!a->n && !b->n))
		return true;
	if (a->kind == MERGE_LIST) {
		const struct merge_node *model = a->n ? a->below : b->below;

		return items_have_form(a, model) && items_have_form(b, model);
	}
	if (a->n != b->n)
		return false;
	for (size_t i = 0; i < a->n; i++)
		if (strcmp(a->below[i].name, b->below[i].name) != 0 ||
		    !merge_form_is_same(&a->below[i], &b->below[i]))
			return false;
	return true;
}

size_t merge_count_shared(const struct merge_node *a, const struct merge_node *b)
{
	size_t n = 0;

	if (a->kind != b->kind)
		return 0;
	if (a->kind == MERGE_SCALAR)
		return merge_node_equal(a, b);
	for (size_t i = 0; i < a->n; i++) {
		const struct merge_node *other = i < b->n ? &b->below[i] : NULL;

		if (a->kind == MERGE_OBJECT)
			other = merge_member(b, a->below[i].name);
		if (other)
			n += merge_count_shared(&a->below[i], other);
	}
	return n;
}
