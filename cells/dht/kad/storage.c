#include "storage.h"

/* False also for a record that is only waiting to be removed. */
static bool is_current(const struct kad_entry *entry, uint64_t now_ms,
		       struct kad_record *ret_record)
{
	return kad_record_parse(ret_record, entry->bytes, entry->len) &&
	       kad_record_is_current(ret_record, now_ms);
}

bool kad_storage_next(struct kad_map *map, struct kad_slot *from, uint64_t now_ms,
		      struct kad_record *ret_record)
{
	struct kad_entry entry;

	while (map->seek(map, from, &entry) && kad_id_equals(&entry.slot.key, &from->key)) {
		*from = entry.slot;
		(void)kad_slot_next(from);
		if (is_current(&entry, now_ms, ret_record))
			return true;
	}
	return false;
}

bool kad_storage_get(struct kad_map *map, const struct kad_slot *slot, uint64_t now_ms,
		     struct kad_record *ret_record)
{
	struct kad_entry entry;

	return map->seek(map, slot, &entry) && memcmp(&entry.slot, slot, sizeof *slot) == 0 &&
	       is_current(&entry, now_ms, ret_record);
}

/* Whether KEY can take one more announcement. */
static bool has_room(struct kad_map *map, const struct kad_id *key, uint64_t now_ms)
{
	struct kad_slot from = { .key = *key };
	unsigned n = 0, n_visible = 0;
	struct kad_record record;

	for (; kad_storage_next(map, &from, now_ms, &record); n++)
		n_visible += kad_record_is_visible(&record, now_ms);
	return n < KAD_SLOTS_MAX && n_visible < KAD_PROVIDERS_MAX;
}

enum kad_verdict kad_storage_offer(struct kad_map *map, const struct kad_offer *offer,
				   uint64_t now_ms, struct kad_record *ret_winner)
{
	const struct kad_record *record = offer->record;
	struct kad_entry entry = { .slot = *offer->slot,
				   .stored_ms = offer->is_only_copy ? 0 : now_ms,
				   .bytes = record->bytes,
				   .len = record->len };
	struct kad_record ours;
	int order = 1;

	if (!kad_record_is_current(record, now_ms))
		return KAD_REFUSED;
	if (kad_storage_get(map, offer->slot, now_ms, &ours)) {
		order = kad_record_compare(record, &ours);
		if (order < 0 ||
		    (order > 0 && offer->is_exclusive && record->sequence == ours.sequence)) {
			*ret_winner = ours;
			return KAD_STALE;
		}
	} else if (record->kind == KAD_ANNOUNCEMENT &&
		   !has_room(map, &offer->slot->key, now_ms)) {
		return KAD_FULL;
	}
	if (order > 0 && !offer->is_verified && !kad_record_is_authentic(record))
		return KAD_REFUSED;
	/* If we have it already, only the time is new, and we can do without that. */
	return map->put(map, &entry) || order == 0 ? KAD_STORED : KAD_FULL;
}
