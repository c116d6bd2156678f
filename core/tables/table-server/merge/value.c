/* Any value: it stays, is replaced, or changes inside. */
#include "inside.h"

static bool is_map(const struct cell_nested *shape)
{
	return shape && shape->form == CELL_NESTED_MAP;
}

static bool is_missing(const struct merge_node *stored)
{
	return !stored || stored->kind == MERGE_NULL;
}

static bool changes_inside(const struct merge_part *part, enum merge_kind kind)
{
	return part->before && part->before->kind == kind && part->after->kind == kind &&
	       is_map(part->old_shape) == is_map(part->shape) &&
	       (is_missing(part->stored) || part->stored->kind == kind);
}

static int list_merge(const struct merge *merge, const struct merge_part *list,
		      struct merge_node *ret)
{
	struct merge_node *items =
		cell_arena_calloc(merge->arena, list->after->n + 1, sizeof *items);
	size_t *sources = NULL;
	int r;

	if (!items)
		return no_memory(merge->err, "%s", merge->column);
	r = merge_match(merge, list, &sources);
	for (size_t i = 0; !r && i < list->after->n; i++) {
		struct merge_part item = { .old_shape = list->old_shape,
					   .shape = list->shape,
					   .after = &list->after->below[i] };

		if (sources[i] == MERGE_FRESH) {
			items[i] = *item.after;
			items[i].models = list->stored->below;
			items[i].n_models = list->stored->n;
			continue;
		}
		item.stored = &list->stored->below[sources[i]];
		item.before = &list->before->below[sources[i]];
		r = merge_value(merge, &item, &items[i]);
	}
	if (r)
		return r;
	*ret = *list->stored;
	ret->is_rebuilt = true;
	ret->n = list->after->n;
	ret->below = items;
	return 0;
}

int merge_value(const struct merge *merge, const struct merge_part *part,
		struct merge_node *ret)
{
	if (part->stored && part->before && merge_node_equal(part->before, part->after)) {
		*ret = *part->stored;
		return 0;
	}
	if (changes_inside(part, MERGE_OBJECT))
		return merge_object(merge, part, ret);
	if (changes_inside(part, MERGE_LIST) && !is_missing(part->stored))
		return list_merge(merge, part, ret);
	*ret = *part->after;
	ret->models = part->stored;
	ret->n_models = part->stored != NULL;
	return 0;
}
