#include "sorted_run.h"

#include <cell/internal/array.h>
#include <errno.h>

struct sorted_item {
	uint16_t entry_len, len;
	uint8_t bytes[]; /* the entry, and then the key */
};

static bool is_less(const struct sorted_item *a, const struct sorted_item *b)
{
	return memcmp(a->bytes, b->bytes, a->len < b->len ? a->len : b->len) < 0;
}

void sorted_run_deinit(struct sorted_run *run)
{
	free(run->heap);
	cell_arena_deinit(&run->arena);
	*run = (struct sorted_run){ .n = 0 };
}

int sorted_run_add(struct sorted_run *run, struct cell_store_bytes entry,
		   struct cell_store_bytes key)
{
	const size_t len = entry.len + key.len;
	struct sorted_item *item = cell_arena_alloc(&run->arena, sizeof *item + len);
	size_t i = run->n;

	if (!item || !array_reserve(run->heap, run->room, run->n + 1))
		return -ENOMEM;
	item->entry_len = (uint16_t)entry.len;
	item->len = (uint16_t)len;
	memcpy(item->bytes, entry.at, entry.len);
	memcpy(item->bytes + entry.len, key.at, key.len);
	for (; i > 0 && is_less(item, run->heap[(i - 1) / 2]); i = (i - 1) / 2)
		run->heap[i] = run->heap[(i - 1) / 2];
	run->heap[i] = item;
	run->n++;
	return 0;
}

struct cell_store_bytes sorted_run_take(struct sorted_run *run)
{
	const struct sorted_item *least = run->heap[0];
	struct sorted_item *last = run->heap[--run->n];
	size_t i = 0;

	for (size_t child = 1; child < run->n; child = 2 * i + 1) {
		if (child + 1 < run->n && is_less(run->heap[child + 1], run->heap[child]))
			child++;
		if (!is_less(run->heap[child], last))
			break;
		run->heap[i] = run->heap[child];
		i = child;
	}
	run->heap[i] = last;
	return (struct cell_store_bytes){ .at = least->bytes + least->entry_len,
					  .len = (size_t)(least->len - least->entry_len) };
}
