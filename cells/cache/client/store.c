#include "store.h"

#include <stdlib.h>

#define BUCKETS_FIRST 16
#define BUCKET_BYTES  (2 * sizeof(void *) + sizeof(uint16_t))
/* The small queue has this share of the memory. */
#define SMALL_SHARE 16

static size_t size_of(size_t n_links, size_t len)
{
	return sizeof(struct memo_entry) + n_links * sizeof(struct memo_link) + len;
}

/* malloc adds a word, and rounds up to two. */
static size_t charged(size_t size)
{
	return (size + 8 + 15) & ~(size_t)15;
}

size_t memo_entry_bytes(const struct memo_entry *entry)
{
	return charged(size_of(entry->n_links, entry->len));
}

size_t memo_bytes(const struct memo_store *store)
{
	return store->small.bytes + store->main.bytes + store->outside_bytes +
	       store->n_buckets * BUCKET_BYTES;
}

/* --- queues ---------------------------------------------------------------------------- */

static void enqueue(struct memo_store *store, struct memo_entry *entry, bool is_main)
{
	struct memo_queue *queue = is_main ? &store->main : &store->small;

	entry->is_main = is_main;
	entry->older = queue->newest;
	entry->newer = NULL;
	if (queue->newest)
		queue->newest->newer = entry;
	else
		queue->oldest = entry;
	queue->newest = entry;
	queue->bytes += memo_entry_bytes(entry);
}

static void dequeue(struct memo_store *store, struct memo_entry *entry)
{
	struct memo_queue *queue = entry->is_main ? &store->main : &store->small;

	if (entry->older)
		entry->older->newer = entry->newer;
	else
		queue->oldest = entry->newer;
	if (entry->newer)
		entry->newer->older = entry->older;
	else
		queue->newest = entry->older;
	queue->bytes -= memo_entry_bytes(entry);
}

struct memo_entry *memo_each(const struct memo_store *store, const struct memo_entry *entry)
{
	if (!entry)
		return store->small.oldest ?: store->main.oldest;
	if (entry->newer || entry->is_main)
		return entry->newer;
	return store->main.oldest;
}

/* --- the index ------------------------------------------------------------------------- */

static struct memo_link **chain_of(const struct memo_store *store, uint64_t name)
{
	return &store->chains[(name ^ name >> 32) & (store->n_buckets - 1)];
}

static uint16_t *ghost_of(const struct memo_store *store, const struct memo_key *key)
{
	return &store->ghosts[key->words[0] & (store->n_buckets - 1)];
}

static uint16_t fingerprint(const struct memo_key *key)
{
	return (uint16_t)key->words[1] | 1;
}

static void index_add(struct memo_store *store, struct memo_entry *entry)
{
	struct memo_entry **bucket =
		&store->buckets[entry->key.words[0] & (store->n_buckets - 1)];

	entry->next = *bucket;
	*bucket = entry;
	for (struct memo_link *link = entry->links; link < entry->links + entry->n_links;
	     link++) {
		link->at = chain_of(store, link->name);
		link->next = *link->at;
		if (link->next)
			link->next->at = &link->next;
		*link->at = link;
	}
}

static void index_remove(struct memo_store *store, struct memo_entry *entry)
{
	struct memo_entry **at =
		&store->buckets[entry->key.words[0] & (store->n_buckets - 1)];

	while (*at != entry)
		at = &(*at)->next;
	*at = entry->next;
	for (struct memo_link *link = entry->links; link < entry->links + entry->n_links;
	     link++) {
		*link->at = link->next;
		if (link->next)
			link->next->at = link->at;
	}
}

/* Without memory the old index stays. */
static void index_grow(struct memo_store *store)
{
	size_t n = store->n_buckets ? 2 * store->n_buckets : BUCKETS_FIRST;
	char *block = calloc(n, BUCKET_BYTES);

	if (!block)
		return;
	free(store->buckets);
	store->buckets = (void *)block;
	store->chains = (void *)(block + n * sizeof(void *));
	store->ghosts = (void *)(block + 2 * n * sizeof(void *));
	store->n_buckets = n;
	for (struct memo_entry *entry = NULL; (entry = memo_each(store, entry));)
		index_add(store, entry);
}

/* --- entries --------------------------------------------------------------------------- */

/*
 * A popular key that was invalidated comes back to the main queue. A value may be a secret.
 */
void memo_drop(struct memo_store *store, struct memo_entry *entry)
{
	if (store->on_drop)
		store->on_drop(store, entry);
	if (entry->uses)
		*ghost_of(store, &entry->key) = fingerprint(&entry->key);
	index_remove(store, entry);
	dequeue(store, entry);
	store->n--;
	explicit_bzero(memo_value(entry), entry->len);
	free(entry);
}

/* Evict one entry, or move one to the end of the main queue. */
static void evict_step(struct memo_store *store)
{
	bool is_small =
		!store->main.oldest || store->small.bytes > store->limit_bytes / SMALL_SHARE;
	struct memo_entry *entry = is_small ? store->small.oldest : store->main.oldest;

	if (entry->uses) {
		entry->uses--;
		dequeue(store, entry);
		enqueue(store, entry, true);
		return;
	}
	if (is_small)
		*ghost_of(store, &entry->key) = fingerprint(&entry->key);
	store->evictions++;
	memo_drop(store, entry);
}

void memo_charge(struct memo_store *store, size_t size_bytes)
{
	store->outside_bytes += size_bytes;
	while (store->n && memo_bytes(store) > store->limit_bytes)
		evict_step(store);
}

struct memo_entry *memo_add(struct memo_store *store, const struct memo_key *key,
			    const struct memo_names *names, const void *value, size_t len)
{
	struct memo_entry *entry = memo_find(store, key);
	const size_t size = size_of(names->n, len);
	const uint8_t uses = entry ? entry->uses : 0;

	if (entry)
		memo_drop(store, entry);
	if (len > MEMO_VALUE_MAX || size > store->limit_bytes / 8)
		return NULL;
	if (store->n >= store->n_buckets)
		index_grow(store);
	while (store->n && memo_bytes(store) + charged(size) > store->limit_bytes)
		evict_step(store);
	if (!store->n_buckets)
		return NULL;
	entry = malloc(size);
	if (!entry)
		return NULL;
	*entry = (struct memo_entry){
		.key = *key, .len = (uint32_t)len, .n_links = (uint8_t)names->n, .uses = uses
	};
	for (size_t i = 0; i < names->n; i++)
		entry->links[i] =
			(struct memo_link){ .entry = entry, .name = names->items[i] };
	if (len)
		memcpy(memo_value(entry), value, len);
	index_add(store, entry);
	enqueue(store, entry, *ghost_of(store, key) == fingerprint(key));
	store->n++;
	return entry;
}

void memo_drop_named(struct memo_store *store, uint64_t name)
{
	if (!store->n)
		return;
	for (struct memo_link *link = *chain_of(store, name); link;) {
		struct memo_entry *entry = link->name == name ? link->entry : NULL;

		/* An entry may have several links in one chain. */
		do
			link = link->next;
		while (link && link->entry == entry);
		if (entry)
			memo_drop(store, entry);
	}
}

void memo_clear(struct memo_store *store)
{
	for (struct memo_entry *entry = memo_each(store, NULL), *next; entry; entry = next) {
		next = memo_each(store, entry);
		memo_drop(store, entry);
	}
	free(store->buckets);
	store->buckets = NULL;
	store->n_buckets = 0;
}

void memo_names_of(const struct memo_entry *entry, struct memo_names *ret_names)
{
	ret_names->n = entry->n_links;
	for (size_t i = 0; i < entry->n_links; i++)
		ret_names->items[i] = entry->links[i].name;
}
