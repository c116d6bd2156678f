#include "key_cache.h"

#include <sodium.h>
#include <stdlib.h>

struct entry {
	struct hash_link link;
	struct list node;
	struct data_key key;
	bool is_own; /* this program seals or hashes with it */
	char name[];
};

void cell_key_cache_init(struct key_cache *cache, uint64_t seed)
{
	*cache = (struct key_cache){ .seed = seed };
	list_init(&cache->by_use);
}

static void entry_drop(struct key_cache *cache, struct entry *entry)
{
	hash_remove(&cache->by_name, &entry->link);
	list_unlink(&entry->node);
	sodium_memzero(&entry->key, sizeof entry->key);
	free(entry);
}

void cell_key_cache_clear(struct key_cache *cache)
{
	struct entry *entry;

	list_walk(entry, &cache->by_use, struct entry, node)
		entry_drop(cache, entry);
	hash_deinit(&cache->by_name);
	cache->by_name = (struct hash){ 0 };
}

static bool entry_answers(const struct entry *entry, const struct personal_query *query)
{
	if (strcmp(entry->name, query->name) != 0)
		return false;
	if (query->purpose != PERSONAL_PURPOSE_OPEN)
		return entry->is_own;
	return entry->key.id == query->id && entry->key.generation == query->generation;
}

const struct data_key *cell_key_cache_find(struct key_cache *cache,
					   const struct personal_query *query)
{
	struct hash_link *link =
		hash_first(&cache->by_name, hash_text(cache->seed, query->name));

	for (; link; link = hash_next(link)) {
		struct entry *entry = list_entry(link, struct entry, link);

		if (entry_answers(entry, query)) {
			list_move(&cache->by_use, &entry->node);
			return &entry->key;
		}
	}
	return NULL;
}

void cell_data_key_read(const struct personal_key *message, struct data_key *ret_key)
{
	*ret_key = (struct data_key){ .generation = message->generation, .id = message->id };
	if (message->is_forgotten) {
		ret_key->state = KEY_FORGOTTEN;
	} else if (message->n_secret == sizeof ret_key->secret) {
		ret_key->state = KEY_LIVE;
		memcpy(ret_key->secret, message->secret, sizeof ret_key->secret);
	}
}

/* Without memory, the key is fetched again. */
static void add(struct key_cache *cache, const struct personal_query *query,
		const struct personal_key *key)
{
	const bool is_own = query->purpose != PERSONAL_PURPOSE_OPEN;
	const size_t size = strlen(query->name) + 1;
	struct entry *entry;

	/* A destroyed key stays so, but its subject may get a new one. */
	if (key->is_forgotten ? is_own : !key->n_secret)
		return;
	if (cell_key_cache_find(cache, query))
		return;
	if (cache->by_name.n >= KEY_CACHE_MAX)
		entry_drop(cache, list_entry(cache->by_use.next, struct entry, node));
	entry = calloc(1, sizeof *entry + size);
	if (!entry || hash_add(&cache->by_name, &entry->link,
			       hash_text(cache->seed, query->name)) < 0) {
		free(entry);
		return;
	}
	cell_data_key_read(key, &entry->key);
	entry->is_own = is_own;
	memcpy(entry->name, query->name, size);
	list_append(&cache->by_use, &entry->node);
}

static bool cursors_equal(const struct personal_cursor *a, const struct personal_cursor *b)
{
	return a->position == b->position && a->stamp == b->stamp;
}

void cell_key_cache_take(struct key_cache *cache, const struct personal_request *request,
			 const struct personal_reply *reply, uint64_t sent_ms)
{
	/* Another reply has overtaken this one, and may have dropped one of its keys. */
	if (!cursors_equal(&cache->cursor, request->cursor) &&
	    !cursors_equal(&cache->cursor, reply->cursor))
		return;
	if (reply->drops_all)
		cell_key_cache_clear(cache);
	for (size_t i = 0; i < reply->n_dropped; i++) {
		uint64_t hash = hash_text(cache->seed, reply->dropped[i]);
		struct hash_link *link;

		while ((link = hash_first(&cache->by_name, hash)))
			entry_drop(cache, list_entry(link, struct entry, link));
	}
	cache->cursor = *reply->cursor;
	cache->lease_ends_ms = sent_ms + reply->lease_ms;
	for (size_t i = 0; i < reply->n_keys; i++)
		add(cache, &request->queries[i], &reply->keys[i]);
}
