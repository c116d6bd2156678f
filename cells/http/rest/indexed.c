#include "indexed.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>

struct indexed_item {
	uint64_t index;
	size_t arrival;
	const char *name, *text;
	size_t len;
};

void indexed_init(struct indexed *indexed, struct json_encoder *encoder,
		  const struct schema_message *type)
{
	*indexed = (struct indexed){ .encoder = encoder, .type = type };
	cell_arena_init(&indexed->arena, 0);
}

void indexed_deinit(struct indexed *indexed)
{
	cell_arena_deinit(&indexed->arena);
}

bool indexed_parse(const char *name, uint64_t *ret_index)
{
	const char *bracket = strrchr(name, '[');

	if (!bracket || bracket[1] == ']' || !json_is_list_suffix(bracket))
		return false;
	*ret_index = strtoull(bracket + 1, NULL, 10);
	return true;
}

int indexed_add(struct indexed *indexed, const char *name, const char *text, size_t len)
{
	struct indexed_item item = { .index = indexed->highest,
				     .arrival = indexed->n_items,
				     .len = len };

	if (!indexed_parse(name, &item.index) && !indexed->n_items)
		return json_add_named(indexed->encoder, indexed->type, name, text, len);
	if (item.index > indexed->highest)
		indexed->highest = item.index;
	item.name = cell_arena_strdup(&indexed->arena, name);
	item.text = arena_copy(&indexed->arena, text, len);
	if (!item.name || !item.text ||
	    !array_push(&indexed->arena, indexed->items, indexed->n_items))
		return no_memory(indexed->encoder->err, "a form");
	indexed->items[item.arrival] = item;
	return 0;
}

/* Items of different lists may mix, since each goes to its own member. */
static int item_compare(const void *left, const void *right)
{
	const struct indexed_item *a = left, *b = right;

	if (a->index != b->index)
		return a->index < b->index ? -1 : 1;
	return (a->arrival > b->arrival) - (a->arrival < b->arrival);
}

int indexed_finish(struct indexed *indexed)
{
	if (!indexed->n_items)
		return 0;
	qsort(indexed->items, indexed->n_items, sizeof *indexed->items, item_compare);
	for (size_t i = 0; i < indexed->n_items; i++) {
		const struct indexed_item *item = &indexed->items[i];
		int r = json_add_named(indexed->encoder, indexed->type, item->name,
				       item->text, item->len);

		if (r < 0)
			return r;
	}
	return 0;
}
