#include "memtable.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <stdlib.h>

struct kad_item {
	struct kad_entry entry;
	uint8_t bytes[];
};

static struct kad_memtable *table_of(struct kad_map *map)
{
	return cell_container_of(map, struct kad_memtable, map);
}

/* The number of the first item at SLOT or after it. */
static size_t find(const struct kad_memtable *table, const struct kad_slot *slot)
{
	size_t low = 0, high = table->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (memcmp(&table->items[middle]->entry.slot, slot, sizeof *slot) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static bool is_at(const struct kad_memtable *table, size_t i, const struct kad_slot *slot)
{
	return i < table->n && memcmp(&table->items[i]->entry.slot, slot, sizeof *slot) == 0;
}

static bool seek(struct kad_map *map, const struct kad_slot *from,
		 struct kad_entry *ret_entry)
{
	struct kad_memtable *table = table_of(map);
	size_t i = find(table, from);

	if (i == table->n)
		return false;
	*ret_entry = table->items[i]->entry;
	return true;
}

static bool put(struct kad_map *map, const struct kad_entry *entry)
{
	struct kad_memtable *table = table_of(map);
	size_t i = find(table, &entry->slot);
	struct kad_item *item;

	if (!array_reserve(table->items, table->capacity, table->n + 1))
		return false;
	item = malloc(sizeof *item + entry->len);
	if (!item)
		return false;
	item->entry = *entry;
	item->entry.bytes = item->bytes;
	if (entry->len)
		memcpy(item->bytes, entry->bytes, entry->len);
	if (is_at(table, i, &entry->slot))
		free(table->items[i]);
	else
		memmove(table->items + i + 1, table->items + i,
			(table->n++ - i) * sizeof *table->items);
	table->items[i] = item;
	return true;
}

static void remove_slot(struct kad_map *map, const struct kad_slot *slot)
{
	struct kad_memtable *table = table_of(map);
	size_t i = find(table, slot);

	if (!is_at(table, i, slot))
		return;
	free(table->items[i]);
	memmove(table->items + i, table->items + i + 1,
		(--table->n - i) * sizeof *table->items);
}

void kad_memtable_init(struct kad_memtable *table)
{
	*table = (struct kad_memtable){
		.map = { .seek = seek, .put = put, .remove = remove_slot },
	};
}

void kad_memtable_clear(struct kad_memtable *table)
{
	for (size_t i = 0; i < table->n; i++)
		free(table->items[i]);
	free(table->items);
	kad_memtable_init(table);
}

const struct kad_entry *kad_memtable_at(const struct kad_memtable *table, size_t i)
{
	return &table->items[i]->entry;
}
