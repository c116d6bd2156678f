/*
 * A memtable: recent changes to an ordered map, in memory. A hash table finds a key, and a
 * skip list keeps the order. Other threads may read a table that no longer changes.
 */
#pragma once

#include <cell/arena.h>
#include <cell/internal/hash.h>
#include <cell/store.h>

#define KV_MEMTABLE_LEVELS 12

/* The latest change of one key. It stays at its address as long as the table lives. */
struct kv_node {
	struct hash_link link;
	uint8_t *value;
	uint32_t value_len, value_room;
	uint16_t key_len;
	uint8_t levels;
	bool is_deleted;
	struct kv_node *next[]; /* next[0] has the next key; this node's key follows them */
};

struct kv_memtable {
	unsigned refs;
	size_t bytes;   /* of memory, about */
	size_t n_large; /* values from malloc() */
	uint64_t random;
	struct hash keys;
	struct cell_arena arena;
	struct kv_node *heads[KV_MEMTABLE_LEVELS];
};

/* NULL: no memory. */
struct kv_memtable *kv_memtable_new(void);
/* Only one thread may count references. Unref accepts NULL. */
struct kv_memtable *kv_memtable_ref(struct kv_memtable *table);
void kv_memtable_unref(struct kv_memtable *table);

/* Store a copy of VALUE, or note that KEY is deleted (NULL). 0 or -ENOMEM. */
int kv_memtable_set(struct kv_memtable *table, struct cell_store_bytes key,
		    const struct cell_store_bytes *value);
/* The node of KEY, or NULL. */
struct kv_node *kv_memtable_find(const struct kv_memtable *table,
				 struct cell_store_bytes key);
/* The first node at or after KEY, or NULL. */
struct kv_node *kv_memtable_seek(struct kv_memtable *table, struct cell_store_bytes key);

static inline struct cell_store_bytes kv_node_key(const struct kv_node *node)
{
	return (struct cell_store_bytes){ node->next + node->levels, node->key_len };
}

static inline struct cell_store_bytes kv_node_value(const struct kv_node *node)
{
	return (struct cell_store_bytes){ node->value_len ? (void *)node->value : "",
					  node->value_len };
}

/* The order of keys: as memcmp(), and a prefix comes first. */
int kv_bytes_order(struct cell_store_bytes a, struct cell_store_bytes b);
