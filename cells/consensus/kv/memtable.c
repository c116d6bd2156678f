#include "memtable.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

/* Larger values come from malloc(), so that replacing them gives the memory back. */
#define SMALL_BYTES 1024

int kv_bytes_order(struct cell_store_bytes a, struct cell_store_bytes b)
{
	size_t len = a.len < b.len ? a.len : b.len;
	int order = len ? memcmp(a.at, b.at, len) : 0;

	return order ? order : (a.len > b.len) - (a.len < b.len);
}

struct kv_memtable *kv_memtable_new(void)
{
	struct kv_memtable *table = calloc(1, sizeof *table);

	if (!table)
		return NULL;
	table->refs = 1;
	table->random = UINT64_C(0x9e3779b97f4a7c15);
	cell_arena_init(&table->arena, 0);
	return table;
}

struct kv_memtable *kv_memtable_ref(struct kv_memtable *table)
{
	table->refs++;
	return table;
}

static void value_free(struct kv_memtable *table, struct kv_node *node)
{
	if (node->value_room <= SMALL_BYTES)
		return;
	table->bytes -= node->value_room;
	table->n_large--;
	free(node->value);
	node->value = NULL;
	node->value_room = 0;
}

void kv_memtable_unref(struct kv_memtable *table)
{
	if (!table || --table->refs > 0)
		return;
	for (struct kv_node *node = table->heads[0]; table->n_large; node = node->next[0])
		value_free(table, node);
	hash_deinit(&table->keys);
	cell_arena_deinit(&table->arena);
	free(table);
}

/* The table's address is the seed: clients choose the keys, and must not foresee the hash. */
static uint64_t hash_of(const struct kv_memtable *table, struct cell_store_bytes key)
{
	return XXH3_64bits_withSeed(key.at, key.len, (uintptr_t)table);
}

struct kv_node *kv_memtable_find(const struct kv_memtable *table, struct cell_store_bytes key)
{
	struct hash_link *link = hash_first(&table->keys, hash_of(table, key));

	while (link && kv_bytes_order(kv_node_key((struct kv_node *)link), key) != 0)
		link = hash_next(link);
	return (struct kv_node *)link;
}

/* For each level, the link that leads to the first node at or after KEY. */
static void links_find(struct kv_memtable *table, struct cell_store_bytes key,
		       struct kv_node **ret_links[KV_MEMTABLE_LEVELS])
{
	struct kv_node **links = table->heads;

	for (int level = KV_MEMTABLE_LEVELS - 1; level >= 0; level--) {
		while (links[level] && kv_bytes_order(kv_node_key(links[level]), key) < 0)
			links = links[level]->next;
		ret_links[level] = &links[level];
	}
}

struct kv_node *kv_memtable_seek(struct kv_memtable *table, struct cell_store_bytes key)
{
	struct kv_node **links[KV_MEMTABLE_LEVELS];

	links_find(table, key, links);
	return *links[0];
}

/* Each level has a quarter of the nodes of the level below. */
static uint8_t levels_draw(struct kv_memtable *table)
{
	int levels;

	table->random ^= table->random << 13;
	table->random ^= table->random >> 7;
	table->random ^= table->random << 17;
	levels = 1 + __builtin_ctzll(table->random) / 2;
	return levels < KV_MEMTABLE_LEVELS ? (uint8_t)levels : KV_MEMTABLE_LEVELS;
}

static struct kv_node *node_add(struct kv_memtable *table, struct cell_store_bytes key)
{
	uint8_t levels = levels_draw(table);
	size_t size = sizeof(struct kv_node) + levels * sizeof(struct kv_node *) + key.len;
	struct kv_node *node = cell_arena_alloc(&table->arena, size);
	struct kv_node **links[KV_MEMTABLE_LEVELS];

	if (!node)
		return NULL;
	*node = (struct kv_node){ .key_len = (uint16_t)key.len, .levels = levels };
	memcpy(node->next + levels, key.at, key.len);
	if (hash_add(&table->keys, &node->link, hash_of(table, key)) < 0)
		return NULL;
	links_find(table, key, links);
	for (uint8_t level = 0; level < levels; level++) {
		node->next[level] = *links[level];
		*links[level] = node;
	}
	table->bytes += size;
	return node;
}

static int value_set(struct kv_memtable *table, struct kv_node *node,
		     struct cell_store_bytes value)
{
	if (value.len > node->value_room) {
		uint8_t *room = value.len > SMALL_BYTES
					? malloc(value.len)
					: cell_arena_alloc(&table->arena, value.len);

		if (!room)
			return -ENOMEM;
		value_free(table, node);
		node->value = room;
		node->value_room = (uint32_t)value.len;
		table->bytes += value.len;
		table->n_large += value.len > SMALL_BYTES;
	}
	if (value.len)
		memcpy(node->value, value.at, value.len);
	node->value_len = (uint32_t)value.len;
	return 0;
}

int kv_memtable_set(struct kv_memtable *table, struct cell_store_bytes key,
		    const struct cell_store_bytes *value)
{
	struct kv_node *node = kv_memtable_find(table, key);

	if (!node)
		node = node_add(table, key);
	if (!node)
		return -ENOMEM;
	node->is_deleted = !value;
	if (value)
		return value_set(table, node, *value);
	value_free(table, node);
	return 0;
}
