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

/*
 * Whether KEY can take one more announcement. Those that are over go now: they slow every
 * scan.
 */
static bool has_room(struct kad_map *map, const struct kad_id *key, bool is_new,
		     uint64_t now_ms)
{
	struct kad_entry entry = { .slot.key = *key };
	struct kad_slot from = entry.slot;
	unsigned n = 0, n_visible = 0;
	struct kad_record record;

	while (map->seek(map, &from, &entry) && kad_id_equals(&entry.slot.key, key)) {
		from = entry.slot;
		if (is_current(&entry, now_ms, &record)) {
			n++;
			n_visible += kad_record_is_visible(&record, now_ms);
		} else {
			map->remove(map, &from);
		}
		(void)kad_slot_next(&from);
	}
	return n + is_new <= KAD_SLOTS_MAX && n_visible < KAD_PROVIDERS_MAX;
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
	bool is_new = !kad_storage_get(map, offer->slot, now_ms, &ours);
	int order = is_new ? 1 : kad_record_compare(record, &ours);

	if (!kad_record_is_current(record, now_ms))
		return KAD_REFUSED;
	if (order < 0 || (order > 0 && !is_new && offer->is_exclusive &&
			  record->sequence == ours.sequence)) {
		*ret_winner = ours;
		return KAD_STALE;
	}
	if (record->kind == KAD_ANNOUNCEMENT &&
	    (is_new || (!kad_record_is_visible(&ours, now_ms) &&
			kad_record_is_visible(record, now_ms))) &&
	    !has_room(map, &offer->slot->key, is_new, now_ms))
		return KAD_FULL;
	if (order > 0 && !offer->is_verified && !kad_record_is_authentic(record))
		return KAD_REFUSED;
	/*
	 * A record that we have already counts as stored, even if its time cannot be
	 * renewed.
	 */
	return map->put(map, &entry) || order == 0 ? KAD_STORED : KAD_FULL;
}
