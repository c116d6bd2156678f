#include "cache.h"

#include "node.h"
#include "search.h"

#include <stdlib.h>

static struct kad_cached *entry_for(struct kad_node *node, const struct kad_id *key)
{
	return &node->cache.entries[key->bytes[KAD_ID_SIZE - 1] % KAD_CACHE_ENTRIES];
}

static void entry_reset(struct kad_cached *entry, const struct kad_id *key)
{
	kad_search_free(entry->search);
	free(entry->bytes);
	*entry = (struct kad_cached){ .key = *key };
}

void kad_cache_clear(struct kad_cache *cache)
{
	for (unsigned i = 0; i < KAD_CACHE_ENTRIES; i++)
		entry_reset(&cache->entries[i], &(struct kad_id){ 0 });
}

bool kad_cache_count(struct kad_node *node, const struct kad_id *key)
{
	struct kad_cached *entry = entry_for(node, key);

	if (node->now_us - entry->counted_us >= KAD_CACHE_US) {
		entry->counted_us = node->now_us;
		entry->asks = 0;
	}
	if (!kad_id_equals(&entry->key, key)) {
		/* Other keys wear the count down, so only a frequent one keeps the entry. */
		if (entry->asks > 0)
			entry->asks--;
		if (entry->asks > 0 || node->now_us < entry->warm_until_us)
			return false;
		entry_reset(entry, key);
		entry->counted_us = node->now_us;
	}
	if (++entry->asks >= KAD_HOT_ASKS)
		entry->hot_until_us = node->now_us + KAD_CACHE_US;
	if (entry->asks >= KAD_WARM_ASKS)
		entry->warm_until_us = node->now_us + KAD_CACHE_US;
	return node->now_us < entry->warm_until_us;
}

bool kad_cache_is_hot(struct kad_node *node, const struct kad_id *key)
{
	const struct kad_cached *entry = entry_for(node, key);

	return node->now_us < entry->hot_until_us && kad_id_equals(&entry->key, key);
}

bool kad_cache_get(struct kad_node *node, const struct kad_id *key, bool is_for_others,
		   struct kad_record *ret_record)
{
	const struct kad_cached *entry = entry_for(node, key);

	if (!entry->bytes || !kad_id_equals(&entry->key, key) ||
	    node->now_us >= entry->good_until_us || (is_for_others && !entry->is_first_hand))
		return false;
	node->counters.cache_hits++;
	return kad_record_parse(ret_record, entry->bytes, entry->len) &&
	       kad_record_is_current(ret_record, node->wall_ms);
}

void kad_cache_put(struct kad_node *node, const struct kad_id *key,
		   const struct kad_record *record)
{
	struct kad_cached *entry = entry_for(node, key);

	if (record->kind == KAD_ANNOUNCEMENT)
		return;
	if (!kad_id_equals(&entry->key, key)) {
		if (node->now_us < entry->warm_until_us || entry->search)
			return;
		entry_reset(entry, key);
	}
	free(entry->bytes);
	entry->bytes = malloc(record->len);
	if (entry->bytes)
		memcpy(entry->bytes, record->bytes, record->len);
	entry->len = record->len;
	entry->is_first_hand = false;
	entry->good_until_us = node->now_us + KAD_CACHE_US;
	if (entry->warm_until_us < entry->good_until_us)
		entry->warm_until_us = entry->good_until_us;
}

void kad_cache_drop(struct kad_node *node, const struct kad_id *key)
{
	struct kad_cached *entry = entry_for(node, key);

	if (kad_id_equals(&entry->key, key))
		entry_reset(entry, key);
}

static void on_fetched(struct kad_search *search, void *userdata)
{
	struct kad_cached *entry = userdata;

	entry->search = NULL;
	entry->is_first_hand = search->was_cached;
	kad_search_free(search);
}

void kad_cache_fill(struct kad_node *node, const struct kad_id *key)
{
	struct kad_cached *entry = entry_for(node, key);

	if (entry->search || node->now_us < entry->fetch_us)
		return;
	entry->fetch_us = node->now_us + KAD_CACHE_US;
	entry->search =
		kad_search_start(node, key, KAD_SEARCH_QUICK_UNCACHED, on_fetched, entry);
}
