#include "backup_changes.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/follower_past.h>
#include <cell/internal/memory.h>

#define BATCH_BYTES ((size_t)128 << 10)

struct sending {
	struct cell_call *call;
	struct topics_backup_changes_sink *out;
	struct cell_arena arena; /* has CHANGES */
	struct topics_change *changes;
	size_t n_changes, batch_bytes;
	uint64_t index; /* of the last entry that the backup gets */
	bool has_begun;
};

static int on_pairs(void *userdata, const struct topics_entry *pairs)
{
	struct sending *it = userdata;
	const struct topics_backup_changes item = { .entry = pairs,
						    .is_anew = !it->has_begun };

	for (size_t i = 0; i < pairs->n_changes; i++)
		if (store_pair_is_note(&pairs->changes[i], STATE_NOTE) &&
		    pairs->changes[i].n_value == 16)
			it->index = cell_load_u64(pairs->changes[i].value + 8);
	it->has_begun = true;
	return topics_backup_changes_send(it->out, &item);
}

static int batch_flush(struct sending *it)
{
	const struct topics_entry batch = { .changes = it->changes,
					    .n_changes = it->n_changes };
	const int r = topics_backup_changes_send(it->out, &(struct topics_backup_changes){
								  .entry = &batch });

	it->changes = NULL;
	it->n_changes = it->batch_bytes = 0;
	cell_arena_reset(&it->arena);
	return r;
}

/* A restore appends each item to a new log, so many entries share one. */
static int on_entry(void *userdata, const struct logs_entry *logged)
{
	struct sending *it = userdata;
	const struct cell_bytes bytes = { .len = logged->n_data, .at = logged->data };
	struct topics_entry entry;
	const int r = message_decode(&it->arena, &topics_entry_type, bytes, &entry,
				     cell_error_slot(it->call));

	if (r < 0)
		return r;
	for (size_t i = 0; i < entry.n_changes; i++) {
		struct topics_change *change =
			array_push(&it->arena, it->changes, it->n_changes);

		if (!change)
			return no_memory(cell_error_slot(it->call), "topics");
		*change = entry.changes[i];
	}
	it->batch_bytes += bytes.len;
	if (it->batch_bytes < BATCH_BYTES)
		return 0;
	return batch_flush(it);
}

/* The first item says that the last entry is chosen. */
static int entries_send(struct sending *it, uint64_t log, uint64_t after)
{
	int r = topics_backup_changes_send(it->out, &(struct topics_backup_changes){ 0 });

	if (r < 0)
		return r;
	r = follower_past_read(it->call, log, after, it->index, on_entry, it)
		    ?: batch_flush(it);
	cell_arena_deinit(&it->arena);
	return r;
}

int backup_changes_send(struct raft *raft, struct cell_call *call,
			const struct topics_backup_place *after,
			struct topics_backup_changes_sink *out)
{
	const uint64_t log = raft->follower.log.log;
	struct sending it = { .call = call, .out = out, .index = raft->stored };
	struct topics_backup_place place = { 0 };
	uint64_t hash = 0;
	int r = 0;

	/* Another log, or one that was recovered, has another entry at that index. */
	if (after->index <= it.index)
		r = follower_past_hash(call, log, after->index, &hash);
	if (r < 0)
		return r;
	if (hash && hash == after->hash)
		r = entries_send(&it, log, after->index);
	else
		r = store_each(&raft->copy.store, call, on_pairs, &it);
	if (r < 0)
		return r;
	place.index = it.index;
	r = follower_past_hash(call, log, place.index, &place.hash);
	if (r < 0)
		return r;
	return topics_backup_changes_send(out,
					  &(struct topics_backup_changes){ .place = &place });
}
