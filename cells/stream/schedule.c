#include "schedule.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/fnv.h>
#include <errno.h>
#include <stdlib.h>

/* Keys with one hash count as one key. That costs only parallelism. */
struct schedule_key {
	struct hash_link link;
	struct slot *first, *last;
	uint64_t resume; /* its messages from here on were skipped; or SCHEDULE_NEVER */
};

#define key_of(it) cell_container_of(it, struct schedule_key, link)
#define keys_walk(it, schedule)                                                              \
	for (struct hash_link *it = hash_each(&(schedule)->keys, NULL), *after;              \
	     it && (after = hash_each(&(schedule)->keys, it), true); it = after)

void schedule_init(struct schedule *schedule, uint64_t position, size_t max_slots,
		   size_t max_bytes)
{
	*schedule = (struct schedule){ .next = position,
				       .max_slots = max_slots,
				       .max_bytes = max_bytes };
	list_init(&schedule->slots);
}

static void slot_free(struct schedule *schedule, struct slot *slot)
{
	schedule->used[slot->reader].slots--;
	schedule->used[slot->reader].bytes -= slot->len;
	list_unlink(&slot->node);
	free(slot);
}

void schedule_deinit(struct schedule *schedule)
{
	struct slot *slot;

	list_walk(slot, &schedule->slots, struct slot, node)
		slot_free(schedule, slot);
	keys_walk(it, schedule)
		free(key_of(it));
	hash_deinit(&schedule->keys);
}

static bool key_is_held(const struct schedule_key *key)
{
	return key->first && key->first->due_ms;
}

static bool key_is_behind(const struct schedule_key *key)
{
	return key->resume != SCHEDULE_NEVER && !key_is_held(key);
}

static void key_free_if_idle(struct schedule *schedule, struct schedule_key *key)
{
	if (key->first || key->resume != SCHEDULE_NEVER)
		return;
	hash_remove(&schedule->keys, &key->link);
	free(key);
}

/* KEY keeps its first message, and further ones up to these limits. */
static void key_spill(struct schedule *schedule, struct schedule_key *key, size_t max_slots,
		      size_t max_bytes)
{
	struct slot *last = key->first, *slot = last->follower;
	size_t bytes = last->len;

	for (size_t n = 1; slot && n < max_slots && bytes + slot->len <= max_bytes; n++) {
		bytes += slot->len;
		last = slot;
		slot = slot->follower;
	}
	if (!slot)
		return;
	if (key->resume == SCHEDULE_NEVER)
		schedule->n_skipped++;
	key->resume = slot->offset;
	key->last = last;
	last->follower = NULL;
	for (struct slot *follower; slot; slot = follower) {
		follower = slot->follower;
		slot_free(schedule, slot);
	}
}

static bool is_full(const struct schedule *schedule, enum schedule_reader reader)
{
	return schedule->used[reader].slots >= schedule->max_slots ||
	       schedule->used[reader].bytes >= schedule->max_bytes ||
	       (reader == SCHEDULE_FORWARD && schedule->n_skipped >= schedule->max_slots);
}

/* The lowest offset at which a key without messages must resume; or SCHEDULE_NEVER. */
static uint64_t resume_find(const struct schedule *schedule)
{
	uint64_t from = SCHEDULE_NEVER;

	if (schedule->n_skipped)
		keys_walk(it, schedule)
			if (!key_of(it)->first && key_of(it)->resume < from)
				from = key_of(it)->resume;
	return from;
}

uint64_t schedule_wanted(const struct schedule *schedule, enum schedule_reader reader)
{
	if (is_full(schedule, reader))
		return SCHEDULE_NEVER;
	return reader == SCHEDULE_FORWARD ? schedule->next : resume_find(schedule);
}

static bool needs_room(const struct schedule *schedule)
{
	return is_full(schedule, SCHEDULE_FORWARD) ||
	       (is_full(schedule, SCHEDULE_BACK) && resume_find(schedule) != SCHEDULE_NEVER);
}

static size_t slots_count(const struct schedule *schedule)
{
	return schedule->used[SCHEDULE_FORWARD].slots + schedule->used[SCHEDULE_BACK].slots;
}

/* The busy keys share half a window, so that they seldom have to read back. */
bool schedule_spill(struct schedule *schedule)
{
	const size_t before = slots_count(schedule), shares = 2 * schedule->keys.n;

	if (!needs_room(schedule))
		return false;
	keys_walk(it, schedule) {
		struct schedule_key *key = key_of(it);

		if (key_is_held(key))
			key_spill(schedule, key, 0, 0);
		else if (key->first)
			key_spill(schedule, key, schedule->max_slots / shares,
				  schedule->max_bytes / shares);
	}
	return slots_count(schedule) < before;
}

/* A record without a key waits for no other. A Progress stores this, so it never changes. */
static uint64_t hash_of(const struct stream_record *record)
{
	uint8_t offset[8];

	if (record->n_key)
		return fnv64(FNV64_BASIS, record->key, record->n_key);
	cell_store_u64(offset, record->offset);
	return fnv64(~FNV64_BASIS, offset, sizeof offset);
}

/* The oldest message runs first. Else a key that reads back might never catch up. */
static void slot_link(struct schedule *schedule, struct slot *slot)
{
	struct list *const end = &schedule->slots;
	struct list *next = end;

	if (slot->reader == SCHEDULE_BACK)
		next = slot->key->first ? &slot->key->last->node : end->next;
	while (next != end && list_entry(next, struct slot, node)->offset < slot->offset)
		next = next->next;
	list_append(next, &slot->node);
}

static int slot_add(struct schedule *schedule, enum schedule_reader reader,
		    struct schedule_key *key, const struct stream_record *record)
{
	struct slot *slot = malloc(sizeof *slot + stream_record_type.bound(record));

	if (!slot)
		return -ENOMEM;
	*slot = (struct slot){ .key = key,
			       .offset = record->offset,
			       .time_ms = record->time_ms,
			       .reader = reader };
	slot->len = (size_t)(stream_record_type.encode(record, slot->record) - slot->record);
	slot_link(schedule, slot);
	if (key->first)
		key->last->follower = slot;
	else
		key->first = slot;
	key->last = slot;
	schedule->used[reader].slots++;
	schedule->used[reader].bytes += slot->len;
	return 0;
}

/* The key with HASH, which may be new. NULL without memory. */
static struct schedule_key *key_get(struct schedule *schedule, uint64_t hash)
{
	struct hash_link *link = hash_first(&schedule->keys, hash);
	struct schedule_key *key;

	if (link)
		return key_of(link);
	key = calloc(1, sizeof *key);
	if (!key || hash_add(&schedule->keys, &key->link, hash) < 0) {
		free(key);
		return NULL;
	}
	key->resume = SCHEDULE_NEVER;
	return key;
}

static int forward_add(struct schedule *schedule, const struct stream_record *record)
{
	struct schedule_key *key = key_get(schedule, hash_of(record));

	if (!key)
		return -ENOMEM;
	if (key->resume == SCHEDULE_NEVER &&
	    slot_add(schedule, SCHEDULE_FORWARD, key, record) < 0) {
		key_free_if_idle(schedule, key);
		return -ENOMEM;
	}
	schedule->next = record->offset + 1;
	return 0;
}

/* A key takes records only from a read that began at or before its place. */
static int back_add(struct schedule *schedule, uint64_t from,
		    const struct stream_record *record)
{
	struct hash_link *link = hash_first(&schedule->keys, hash_of(record));
	struct schedule_key *key = link ? key_of(link) : NULL;

	if (!key || !key_is_behind(key) || key->resume < from ||
	    key->resume > record->offset || record->offset >= schedule->next)
		return 0;
	if (slot_add(schedule, SCHEDULE_BACK, key, record) < 0)
		return -ENOMEM;
	key->resume = record->offset + 1;
	return 0;
}

static void back_advance(struct schedule *schedule, uint64_t from, uint64_t next)
{
	keys_walk(it, schedule) {
		struct schedule_key *key = key_of(it);

		if (!key_is_behind(key) || key->resume < from || key->resume > next)
			continue;
		key->resume = next < schedule->next ? next : SCHEDULE_NEVER;
		if (key->resume == SCHEDULE_NEVER)
			schedule->n_skipped--;
		key_free_if_idle(schedule, key);
	}
}

int schedule_add(struct schedule *schedule, enum schedule_reader reader, uint64_t from,
		 const struct stream_record *records, size_t n, uint64_t next)
{
	if (reader == SCHEDULE_BACK) {
		for (size_t i = 0; i < n; i++)
			if (back_add(schedule, from, &records[i]) < 0)
				return -ENOMEM;
		back_advance(schedule, from, next);
		return 0;
	}
	for (size_t i = 0; i < n; i++)
		if (forward_add(schedule, &records[i]) < 0)
			return -ENOMEM;
	if (next > schedule->next)
		schedule->next = next;
	return 0;
}

struct slot *schedule_peek(const struct schedule *schedule, uint64_t now_ms, uint64_t *due_ms)
{
	size_t n_keys = schedule->keys.n;
	struct slot *slot;

	list_walk(slot, &schedule->slots, struct slot, node) {
		if (slot->key->first != slot)
			continue;
		if (!slot->is_running && slot->due_ms <= now_ms)
			return slot;
		if (!slot->is_running && slot->due_ms < *due_ms)
			*due_ms = slot->due_ms;
		if (--n_keys == 0)
			break;
	}
	return NULL;
}

void schedule_retry(struct schedule *schedule, struct slot *slot, uint64_t due_ms)
{
	if (!slot->due_ms)
		schedule->n_held++;
	slot->due_ms = due_ms;
	slot->is_running = false;
}

void schedule_finish(struct schedule *schedule, struct slot *slot)
{
	struct schedule_key *key = slot->key;

	if (slot->due_ms)
		schedule->n_held--;
	if (slot->offset >= schedule->done_end) {
		schedule->done_end = slot->offset + 1;
		schedule->done_time_ms = slot->time_ms;
	}
	schedule->n_finished++;
	key->first = slot->follower;
	slot_free(schedule, slot);
	key_free_if_idle(schedule, key);
}

/* Of its oldest message that is not finished. */
static uint64_t key_offset(const struct schedule_key *key)
{
	return key->first ? key->first->offset : key->resume;
}

uint64_t schedule_first_in_doubt(const struct schedule *schedule, uint64_t tried_end)
{
	uint64_t first = schedule->next < tried_end ? schedule->next : SCHEDULE_NEVER;

	keys_walk(it, schedule) {
		const struct slot *slot = key_of(it)->first;
		const uint64_t offset = key_offset(key_of(it));
		bool is_in_doubt = offset < tried_end;

		if (slot && (slot->attempts || slot->is_unanswered))
			is_in_doubt = slot->is_unanswered;
		if (is_in_doubt && offset < first)
			first = offset;
	}
	return first;
}

uint64_t schedule_position(const struct schedule *schedule)
{
	uint64_t position = schedule->next;

	keys_walk(it, schedule)
		if (key_offset(key_of(it)) < position)
			position = key_offset(key_of(it));
	return position;
}

int64_t schedule_oldest_ms(const struct schedule *schedule)
{
	int64_t oldest_ms = INT64_MAX;
	const struct slot *slot;

	list_walk(slot, &schedule->slots, struct slot, node)
		if (slot->time_ms < oldest_ms)
			oldest_ms = slot->time_ms;
	return oldest_ms;
}

static int by_hash(const void *a, const void *b)
{
	const struct topics_progress_key *x = a, *y = b;

	return (x->hash > y->hash) - (x->hash < y->hash);
}

int schedule_save(const struct schedule *schedule, struct cell_arena *arena,
		  struct topics_progress *ret_progress)
{
	struct topics_progress_key *keys =
		cell_arena_calloc(arena, schedule->keys.n + 1, sizeof *keys);
	size_t n = 0;

	if (!keys)
		return -ENOMEM;
	keys_walk(it, schedule) {
		const struct topics_progress_key key = { .hash = it->hash,
							 .offset = key_offset(key_of(it)) };

		if (key.offset < schedule->done_end)
			keys[n++] = key;
	}
	qsort(keys, n, sizeof *keys, by_hash);
	*ret_progress = (struct topics_progress){ .position = schedule_position(schedule),
						  .end = schedule->done_end,
						  .time_ms = schedule->done_time_ms,
						  .n_keys = n,
						  .keys = keys };
	return 0;
}

/* Each of its keys counts as skipped, so the back reader fetches their messages. */
int schedule_restore(struct schedule *schedule, const struct topics_progress *progress)
{
	const uint64_t position = schedule->next;

	if (progress->end <= position)
		return 0;
	for (size_t i = 0; i < progress->n_keys; i++) {
		const struct topics_progress_key *saved = &progress->keys[i];
		struct schedule_key *key = key_get(schedule, saved->hash);

		if (!key)
			return -ENOMEM;
		key->resume = saved->offset > position ? saved->offset : position;
	}
	schedule->n_skipped = schedule->keys.n;
	schedule->next = progress->end;
	schedule->done_end = progress->end;
	schedule->done_time_ms = progress->time_ms;
	return 0;
}

bool schedule_had_finished(const struct topics_progress *progress,
			   const struct stream_record *record)
{
	const struct topics_progress_key wanted = { .hash = hash_of(record) };
	const struct topics_progress_key *key = NULL;

	if (record->offset >= progress->end)
		return false;
	if (progress->n_keys)
		key = bsearch(&wanted, progress->keys, progress->n_keys, sizeof *key,
			      by_hash);
	return !key || record->offset < key->offset;
}
