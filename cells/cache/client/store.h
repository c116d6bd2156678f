/*
 * Entries within a memory limit, for a process and for the cell. Pure.
 *
 * An entry has a key, and the names of what it depends on. Eviction is S3-FIFO (Yang and
 * others, SOSP 2023). A new entry joins a small queue, and moves to the main one only if it
 * is used again, or was evicted a short time ago. So a scan does not push out what is
 * popular.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define MEMO_NAMES_MAX 32
#define MEMO_VALUE_MAX (1 << 20)
#define MEMO_USES_MAX  15

/* A keyed hash, so its bits are evenly spread. */
struct memo_key {
	uint64_t words[2];
};

struct memo_names {
	size_t n;
	uint64_t items[MEMO_NAMES_MAX];
};

struct memo_link {
	struct memo_link *next, **at;
	struct memo_entry *entry;
	uint64_t name;
};

struct memo_entry {
	struct memo_entry *next; /* in its bucket */
	struct memo_key key;
	uint64_t stale_at_ms, gone_at_ms;
	uint32_t len : 24;
	uint32_t n_inherited : 8; /* for the cell: so many names stand first in the value */
	uint16_t mark; /* the user's */
	uint8_t n_links;
	uint8_t uses : 7, is_main : 1;
	struct memo_entry *older, *newer;
	struct memo_link links[]; /* the value follows them */
};

struct memo_queue {
	struct memo_entry *oldest, *newest;
	size_t bytes;
};

/* A zeroed one is empty. Set the first two members. */
struct memo_store {
	size_t limit_bytes; /* the index counts, too */
	void (*on_drop)(struct memo_store *,
			struct memo_entry *); /* may be NULL; must not add or drop */
	struct memo_queue small, main;
	struct memo_entry **buckets;
	struct memo_link **chains; /* by name */
	uint16_t *ghosts;          /* fingerprints of keys that have left */
	size_t n_buckets, n;
	size_t outside_bytes; /* that entries own; `on_drop` takes them off */
	uint64_t evictions;
};

static inline void *memo_value(struct memo_entry *entry)
{
	return entry->links + entry->n_links;
}

/* The entry with KEY, or NULL. It may be past its time. */
static inline struct memo_entry *memo_find(const struct memo_store *store,
					   const struct memo_key *key)
{
	struct memo_entry *entry =
		store->n ? store->buckets[key->words[0] & (store->n_buckets - 1)] : NULL;

	while (entry && memcmp(&entry->key, key, sizeof *key) != 0)
		entry = entry->next;
	return entry;
}

/* ENTRY was of use, so it stays longer. */
static inline void memo_touch(struct memo_entry *entry)
{
	entry->uses += entry->uses < MEMO_USES_MAX;
}

/*
 * Add or replace an entry with a copy of VALUE. The caller sets its times. Others may be
 * evicted. NULL if it is larger than an eighth of the limit, or without memory.
 */
struct memo_entry *memo_add(struct memo_store *store, const struct memo_key *key,
			    const struct memo_names *names, const void *value, size_t len);

/* An entry owns SIZE_BYTES more, outside of itself. Any entry may be evicted. */
void memo_charge(struct memo_store *store, size_t size_bytes);

void memo_drop(struct memo_store *store, struct memo_entry *entry);
/* Drop all that depend on NAME. */
void memo_drop_named(struct memo_store *store, uint64_t name);
/* Drop all, and free the index. The store may be used again. */
void memo_clear(struct memo_store *store);

/* The entry after ENTRY, or the first for NULL. Ask for it before you drop ENTRY. */
struct memo_entry *memo_each(const struct memo_store *store, const struct memo_entry *entry);
void memo_names_of(const struct memo_entry *entry, struct memo_names *ret_names);

/* Memory in use, with the allocator's share. */
size_t memo_entry_bytes(const struct memo_entry *entry);
size_t memo_bytes(const struct memo_store *store);

/*
 * Names are FNV-1a hashes of their text. NAME is MEMO_NAME_EMPTY, or that of the text so far.
 */
#define MEMO_NAME_EMPTY UINT64_C(0xcbf29ce484222325)
/* In messages, it stands for all names. */
#define MEMO_NAME_ALL 0
/* Each invalidation drops what depends on it. */
#define MEMO_NAME_ANY 1

/* Whether the invalidation of NAME concerns one of the N NAMES. */
static inline bool memo_is_invalidated(const uint64_t *names, size_t n, uint64_t name)
{
	for (size_t i = 0; i < n; i++)
		if (names[i] == name || names[i] == MEMO_NAME_ANY || name == MEMO_NAME_ALL)
			return true;
	return false;
}

static inline uint64_t memo_name_add(uint64_t name, const void *text, size_t len)
{
	for (size_t i = 0; i < len; i++)
		name = (name ^ ((const uint8_t *)text)[i]) * UINT64_C(0x100000001b3);
	return name;
}

/* The longest name of the header that has a reply's tags. */
#define MEMO_TAG_HEADER_MAX 63
#define MEMO_TAG_FORMAT     "%016" PRIx64

/* A CDN knows NAME of a CELL as this number, in hex. It must stay so: CDNs keep those tags.
 */
static inline uint64_t memo_tag(uint64_t cell, uint64_t name)
{
	uint8_t bytes[sizeof name];

	for (size_t i = 0; i < sizeof bytes; i++)
		bytes[i] = (uint8_t)(name >> 8 * i);
	return memo_name_add(cell, bytes, sizeof bytes);
}
