/* Keys and their changes, as they lie in memory until the map has them. See recent.h. */
#pragma once

#include <stdatomic.h>

#include <cell/store.h>

/* The commit of a change that was given up, or that its own transaction replaced. */
#define RECENT_NO_COMMIT UINT64_MAX

/* A key in the skip list. Its address is a multiple of alignof(max_align_t). */
struct key_node {
	_Atomic(struct change *) newest;
	uint16_t key_len;
	uint8_t levels;
	_Atomic(struct key_node *) next[]; /* then the key */
};

struct change {
	_Atomic uint64_t commit;
	const struct key_node *node;
	struct change *older;   /* of the same key */
	struct change *earlier; /* of the same transaction */
	uint32_t stored_len;    /* 0: deleted */
	uint8_t stored[];       /* checksum and value */
};

static inline struct cell_store_bytes node_key(const struct key_node *node)
{
	return (struct cell_store_bytes){ node->next + node->levels, node->key_len };
}

static inline bool change_is_gone(const struct change *change)
{
	return change->stored_len == 0;
}

static inline struct cell_store_bytes change_key(const struct change *change)
{
	return node_key(change->node);
}

static inline struct cell_store_bytes change_stored(const struct change *change)
{
	return (struct cell_store_bytes){ change->stored, change->stored_len };
}
