#include "recent.h"

#include <stdalign.h>
#include <stdlib.h>
#include <string.h>

#include "checksum.h"
#include "key_index.h"
#include "order.h"

#define LEVELS_MAX 12
#define CHUNK_MIN  ((size_t)16 * 1024)
#define CHUNK_MAX  ((size_t)256 * 1024)

/*
 * A finger remembers the key that was added last, among those of one first byte. Puts and
 * deletions have their own: a log grows at one end, and is trimmed at the other.
 */
#define FINGERS 16

typedef _Atomic(struct key_node *) node_link;

struct finger {
	const struct key_node *at;    /* NULL = nothing yet */
	node_link *links[LEVELS_MAX]; /* of AT, or of nodes before it */
};

struct chunk {
	struct chunk *next;
	size_t used, size;
	alignas(max_align_t) char bytes[];
};

struct recent {
	unsigned refs;
	atomic_size_t *memory;
	size_t bytes, n;
	uint64_t random;
	struct chunk *chunks; /* the first has room, if any has */
	node_link heads[LEVELS_MAX];
	struct key_index index;
	struct finger fingers[2][FINGERS]; /* of the one that adds */
};

struct recent *recent_new(atomic_size_t *memory)
{
	struct recent *recent = calloc(1, sizeof *recent);

	if (!recent)
		return NULL;
	recent->refs = 1;
	recent->memory = memory;
	recent->random = 0x9e3779b97f4a7c15;
	return recent;
}

void recent_ref(struct recent *recent)
{
	recent->refs++;
}

void recent_unref(struct recent *recent)
{
	if (!recent || --recent->refs > 0)
		return;
	for (struct chunk *next, *chunk = recent->chunks; chunk; chunk = next) {
		next = chunk->next;
		free(chunk);
	}
	key_index_deinit(&recent->index);
	(void)atomic_fetch_sub_explicit(recent->memory, recent->bytes, memory_order_relaxed);
	free(recent);
}

static struct key_node *load(const node_link *link)
{
	return atomic_load_explicit(link, memory_order_acquire);
}

bool recent_is_empty(const struct recent *recent)
{
	return !load(&recent->heads[0]);
}

bool recent_is_shared(const struct recent *recent)
{
	return recent->refs > 1;
}

size_t recent_bytes(const struct recent *recent)
{
	return recent->bytes;
}

size_t recent_count(const struct recent *recent)
{
	return recent->n;
}

static void charge(struct recent *recent, size_t bytes)
{
	recent->bytes += bytes;
	(void)atomic_fetch_add_explicit(recent->memory, bytes, memory_order_relaxed);
}

static void *take(struct recent *recent, size_t size)
{
	struct chunk *chunk = recent->chunks;
	void *at;

	size = (size + alignof(max_align_t) - 1) / alignof(max_align_t) *
	       alignof(max_align_t);
	if (!chunk || chunk->size - chunk->used < size) {
		size_t room = chunk ? chunk->size * 2 : CHUNK_MIN;

		room = room > CHUNK_MAX ? CHUNK_MAX : room;
		room = room > size ? room : size;

		chunk = malloc(sizeof *chunk + room);
		if (!chunk)
			return NULL;
		*chunk = (struct chunk){ .next = recent->chunks, .size = room };
		recent->chunks = chunk;
		charge(recent, room);
	}
	at = chunk->bytes + chunk->used;
	chunk->used += size;
	return at;
}

/* Each level has a quarter of those below it. */
static unsigned levels_draw(struct recent *recent)
{
	unsigned levels = 1;

	recent->random ^= recent->random << 13;
	recent->random ^= recent->random >> 7;
	recent->random ^= recent->random << 17;
	for (uint64_t bits = recent->random; levels < LEVELS_MAX && (bits & 3) == 0;
	     bits >>= 2)
		levels++;
	return levels;
}

static bool is_before(const struct key_node *node, struct cell_store_bytes key)
{
	return node && bytes_compare(node_key(node), key) < 0;
}

/* Move FINGER to where KEY belongs: its links are then exact on the first LEVELS levels. */
static void finger_move(struct recent *recent, struct finger *finger,
			struct cell_store_bytes key, unsigned levels)
{
	node_link *links = recent->heads;
	struct key_node *at, *behind = NULL;

	if (is_before(finger->at, key) && !is_before(load(finger->links[0]), key)) {
		for (unsigned level = 1; level < levels; level++)
			while (is_before(at = load(finger->links[level]), key))
				finger->links[level] = &at->next[level];
		return;
	}
	for (int level = LEVELS_MAX - 1; level >= 0; level--) {
		while ((at = load(&links[level])) != behind && is_before(at, key))
			links = at->next;
		behind = at;
		finger->links[level] = &links[level];
	}
}

/* A node for KEY that nothing points to yet. NULL: out of memory. */
static struct key_node *node_new(struct recent *recent, struct cell_store_bytes key)
{
	unsigned levels = levels_draw(recent);
	struct key_node *node =
		take(recent, sizeof *node + levels * sizeof *node->next + key.len);

	if (!node)
		return NULL;
	atomic_init(&node->newest, NULL);
	node->key_len = (uint16_t)key.len;
	node->levels = (uint8_t)levels;
	memcpy(node->next + levels, key.at, key.len);
	return node;
}

static void node_link_in(struct recent *recent, struct key_node *node, bool is_gone)
{
	struct cell_store_bytes key = node_key(node);
	struct finger *finger = &recent->fingers[is_gone][*(const uint8_t *)key.at % FINGERS];

	finger_move(recent, finger, key, node->levels);
	for (unsigned level = 0; level < node->levels; level++)
		atomic_init(&node->next[level], load(finger->links[level]));
	for (unsigned level = 0; level < node->levels; level++) {
		atomic_store_explicit(finger->links[level], node, memory_order_release);
		finger->links[level] = &node->next[level];
	}
	finger->at = node;
}

static uint64_t commit_of(const struct change *change)
{
	return atomic_load_explicit(&change->commit, memory_order_relaxed);
}

/* CHANGE becomes the newest of NODE, and replaces one of the same commit. */
static void node_push(struct key_node *node, struct change *change)
{
	struct change *older = atomic_load_explicit(&node->newest, memory_order_relaxed);

	if (older && commit_of(older) >= commit_of(change)) {
		atomic_store_explicit(&older->commit, RECENT_NO_COMMIT, memory_order_relaxed);
		older = older->older;
	}
	change->node = node;
	change->older = older;
	atomic_store_explicit(&node->newest, change, memory_order_release);
}

struct change *recent_add(struct recent *recent, uint64_t commit, struct cell_store_bytes key,
			  struct cell_store_bytes value, bool is_gone, struct change *earlier)
{
	size_t stored_len = is_gone ? 0 : CHECKSUM_BYTES + value.len;
	struct key_node *known, *node;
	struct key_place place;
	struct change *change;
	size_t grown = 0;

	if (!key_index_reserve(&recent->index, &grown))
		return NULL;
	if (grown)
		charge(recent, grown);
	known = key_index_probe(&recent->index, key, &place);
	node = known ? known : node_new(recent, key);
	change = node ? take(recent, offsetof(struct change, stored) + stored_len) : NULL;
	if (!change)
		return NULL;
	atomic_init(&change->commit, commit);
	change->earlier = earlier;
	change->stored_len = (uint32_t)stored_len;
	if (!is_gone) {
		uint64_t sum = checksum_of(key, value);

		memcpy(change->stored, &sum, sizeof sum);
		if (value.len)
			memcpy(change->stored + sizeof sum, value.at, value.len);
	}
	node_push(node, change);
	if (!known) {
		node_link_in(recent, node, is_gone);
		key_index_add(&recent->index, place, node);
	}
	recent->n++;
	return change;
}

/* The newest change of NODE up to COMMIT. */
static const struct change *visible(const struct key_node *node, uint64_t commit)
{
	const struct change *at = atomic_load_explicit(&node->newest, memory_order_acquire);

	while (at && commit_of(at) > commit)
		at = at->older;
	return at;
}

/* The same of NODE, or of the first one behind it that has such a change. */
static const struct change *visible_from(const struct key_node *node, uint64_t commit)
{
	const struct change *found = NULL;

	while (node && !(found = visible(node, commit)))
		node = load(&node->next[0]);
	return found;
}

const struct change *recent_find(const struct recent *recent, struct cell_store_bytes key,
				 uint64_t commit)
{
	const struct key_node *node = key_index_find(&recent->index, key);

	return node ? visible(node, commit) : NULL;
}

const struct change *recent_next(const struct change *change, uint64_t commit)
{
	return visible_from(load(&change->node->next[0]), commit);
}

/*
 * The last node before KEY, or at KEY if OR_AT; KEY NULL: the last of all. *ret_next is the
 * node behind it.
 */
static const struct key_node *last_before(const struct recent *recent,
					  const struct cell_store_bytes *key, bool or_at,
					  const struct key_node **ret_next)
{
	const node_link *links = recent->heads;
	const struct key_node *at = NULL, *last = NULL;

	for (int level = LEVELS_MAX - 1; level >= 0; level--)
		for (; (at = load(&links[level])) &&
		       (!key || bytes_compare(node_key(at), *key) < (or_at ? 1 : 0));
		     links = at->next)
			last = at;
	*ret_next = at;
	return last;
}

const struct change *recent_after(const struct recent *recent, struct cell_store_bytes key,
				  bool strictly, uint64_t commit)
{
	const struct key_node *next;

	(void)last_before(recent, &key, strictly, &next);
	return visible_from(next, commit);
}

const struct change *recent_before(const struct recent *recent,
				   const struct cell_store_bytes *key, bool strictly,
				   uint64_t commit)
{
	const struct key_node *next, *last = last_before(recent, key, !strictly, &next);
	const struct change *found = NULL;

	while (last && !(found = visible(last, commit))) {
		struct cell_store_bytes at = node_key(last);

		last = last_before(recent, &at, false, &next);
	}
	return found;
}

void recent_assert(const struct recent *recent)
{
	const struct key_node *node, *next;

	for (node = load(&recent->heads[0]); node; node = next) {
		next = load(&node->next[0]);
		cell_assert(!next || is_before(node, node_key(next)));
		cell_assert(key_index_find(&recent->index, node_key(node)) == node);
		for (const struct change *at = node->newest; at->older; at = at->older)
			cell_assert(commit_of(at->older) < commit_of(at));
	}
}
