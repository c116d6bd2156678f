/* The rules by which a node accepts and hands out records. */
#pragma once

#include "map.h"
#include "packet.h"

/*
 * Visible announcements under one key. The earlier ones stay, so newcomers displace
 * nobody.
 */
#define KAD_PROVIDERS_MAX 32
/* With the withdrawn ones. */
#define KAD_SLOTS_MAX (2 * KAD_PROVIDERS_MAX)

/*
 * The first current record of FROM's key, at FROM or after it. FROM moves behind it. The
 * record is good until the map changes.
 */
bool kad_storage_next(struct kad_map *map, struct kad_slot *from, uint64_t now_ms,
		      struct kad_record *ret_record);

/* The current record in SLOT. */
bool kad_storage_get(struct kad_map *map, const struct kad_slot *slot, uint64_t now_ms,
		     struct kad_record *ret_record);

struct kad_offer {
	const struct kad_record *record;
	const struct kad_slot *slot; /* its own */
	bool is_verified;            /* its signature was checked */
	bool is_exclusive;           /* it must have a higher sequence number than ours */
	bool is_only_copy;           /* republish it as soon as there are peers */
};

/* Store the record, if the rules allow it. With KAD_STALE, *ret_winner is the one we keep. */
enum kad_verdict kad_storage_offer(struct kad_map *map, const struct kad_offer *offer,
				   uint64_t now_ms, struct kad_record *ret_winner);
