/*
 * One task follows the named log, and is the only writer of this node's copy. The copy's note
 * "raft" says which log it belongs to, and which entry it has last.
 *
 * After a restore, the copy is of a log that is gone. This node then proposes a seed. If that
 * is the new log's first entry, the copy stays, and the other members fetch it.
 */
#include "raft.h"

#include "stream.h"

#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/backoff.h>
#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <cell/internal/thread.h>

#define STATE_NOTE   "raft"
#define RETRY_MIN_MS 50
#define RETRY_MAX_MS 2000
#define WAKE_MS      10000
#define STUCK_MS     5000
/* The log keeps this much that the copy has, for members that are a little behind. */
#define RELEASE_BYTES ((size_t)32 << 20)
#define ENTRY_BYTES   4096

/* The copy was replaced, so the task must follow the log from another index. */
enum { FOLLOW_AGAIN = 1 };

struct following {
	struct raft *raft;
	struct cell_arena arena; /* has the holders */
	const char **holders;
	size_t n_holders;
};

static struct topics_change state_note(const struct raft *raft, uint64_t index,
				       uint8_t value[static 16])
{
	cell_store_u64(value, raft->opened.incarnation);
	cell_store_u64(value + 8, index);
	return (struct topics_change){ .kind = TOPICS_CHANGE_KIND_NOTE,
				       .name = STATE_NOTE,
				       .n_value = 16,
				       .value = value };
}

static int state_read(struct store *store, struct cell_call *call, uint64_t *ret_incarnation,
		      uint64_t *ret_index)
{
	struct cell_bytes value;
	int r = store_note(store, call, STATE_NOTE, &value);

	if (r < 0)
		return r;
	*ret_incarnation = *ret_index = 0;
	if (value.len == 16) {
		*ret_incarnation = cell_load_u64(value.at);
		*ret_index = cell_load_u64(value.at + 8);
	}
	return 0;
}

int copy_peek(struct raft *raft, struct cell_call *call)
{
	if (raft->copy.store.map || !path_exists(raft->folder))
		return 0;
	return store_open(&raft->copy.store, raft->folder, raft->self->max_bytes,
			  cell_error_slot(call));
}

static int copy_open(struct raft *raft, struct cell_call *call)
{
	struct store *store = &raft->copy.store;
	uint64_t incarnation, index;
	int r;

	if (!store->map) {
		r = store_open(store, raft->folder, raft->self->max_bytes,
			       cell_error_slot(call));
		if (r < 0)
			return r;
	}
	r = state_read(store, call, &incarnation, &index);
	if (r < 0)
		return r;
	r = catalog_deploy(raft->self, call);
	if (r < 0)
		return r;
	mode_end_alone(raft->self, call);
	raft->is_foreign = incarnation && incarnation != raft->opened.incarnation;
	raft->applied = raft->stored = raft->is_foreign ? 0 : index;
	return 0;
}

/* Put the folder `new_folder` in the copy's place; without one, the copy begins empty. */
static int copy_replace(struct raft *raft, struct cell_call *call)
{
	struct cell_error *err = cell_error_slot(call);
	int r = 0;

	raft->is_ready = false;
	while (r == 0 && raft->n_senders)
		r = condition_wait(&raft->copy.changed, call);
	if (r < 0)
		return r;
	store_close(&raft->copy.store);
	if (raft->is_foreign) {
		raft->copy.log.generation++;
		cell_log(CELL_LOG_ERR, "raft", "copy_set_aside",
			 "folder=%s reason=\"the cluster has other topics\"",
			 raft->old_folder);
		r = path_remove(raft->old_folder, err);
		if (r < 0)
			return r;
		r = path_rename(raft->folder, raft->old_folder, err);
		if (r < 0)
			return r;
	}
	r = path_remove(raft->folder, err);
	if (r == 0 && path_exists(raft->new_folder))
		r = path_rename(raft->new_folder, raft->folder, err);
	if (r < 0)
		return r;
	return copy_open(raft, call);
}

/* ---- fetching another member's copy ---- */

static int pairs_store(struct store *store, struct cell_call *call,
		       const struct topics_entry *entry)
{
	uint64_t *results = calloc(entry->n_changes + 1, sizeof *results);
	int r;

	if (!results)
		return no_memory(cell_error_slot(call), "a copy");
	r = store_apply_aside(store, call, entry->changes, entry->n_changes, results);
	free(results);
	return r;
}

/*
 * A copy notes only the entries that stream has written. A gap may end at a later one, such
 * as a change of members. An empty entry takes the copies past it, for the next try.
 */
static int copies_advance(struct raft *raft, struct cell_call *call)
{
	const struct cell_bytes empty = { .at = (const uint8_t *)"" };

	return raft_propose(raft, call, empty, false, 0, NULL);
}

/* Into `new_folder`. It must have the log up to INDEX. */
static int fetch_from(struct raft *raft, struct cell_call *call, const char *node,
		      uint64_t index)
{
	cell_cleanup(store_close) struct store store = { 0 };
	struct cell_error *err = cell_error_slot(call);
	struct topics_fellow_copy_cursor cursor;
	const struct topics_entry *pairs;
	uint64_t incarnation, last = 0;
	uint8_t value[16];
	struct topics_change note;
	int end, r = path_remove(raft->new_folder, err);

	if (r < 0)
		return r;
	r = store_open(&store, raft->new_folder, raft->self->max_bytes, err);
	if (r < 0)
		return r;
	cursor = topics_fellow_copy(raft_fellow(call, node));
	while (r == 0 && (pairs = topics_fellow_copy_next(&cursor)))
		r = pairs_store(&store, call, pairs);
	end = topics_fellow_copy_end(&cursor);
	if (r < 0)
		return r;
	if (end < 0)
		return end;
	r = state_read(&store, call, &incarnation, &last);
	if (r < 0)
		return r;
	if (last < index) {
		r = copies_advance(raft, call);
		if (r < 0)
			return r;
		return cell_refuse(call, CELL_UNAVAILABLE, "the copy of %s is behind", node);
	}
	note = state_note(raft, last, value);
	return store_apply_aside(&store, call, &note, 1, &last);
}

/* Returns FOLLOW_AGAIN when it has a new copy. */
static int fetch(const struct following *it, struct cell_call *call, uint64_t index)
{
	struct raft *raft = it->raft;
	struct logs_position at = { .log = raft->opened.log };
	int r = cell_refuse(call, CELL_UNAVAILABLE, "no other member has one");

	raft->is_ready = false;
	for (size_t i = 0; r < 0 && i < it->n_holders; i++)
		if (strcmp(it->holders[i], raft->self->node) != 0)
			r = fetch_from(raft, call, it->holders[i], index);
	if (r == 0)
		r = copy_replace(raft, call);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "fetching a copy");
	cell_log(CELL_LOG_INFO, "raft", "copy_fetched", "index=%" PRIu64, raft->stored);
	at.index = raft->stored;
	raft_sync(raft);
	r = logs_release(call, &at, &(struct logs_done){ 0 });
	return r < 0 ? r : FOLLOW_AGAIN;
}

/* ---- applying ---- */

/* The log's first entry decides what becomes of the copy. Returns as fetch(), or 0. */
static int first_take(const struct following *it, struct cell_call *call,
		      const struct logs_entry *first, const char *seed)
{
	struct raft *raft = it->raft;

	if (raft->is_foreign && strcmp(seed, raft->self->node) == 0) {
		raft->is_foreign = false;
		return 0;
	}
	if (*seed)
		return fetch(it, call, first->index);
	if (!raft->is_foreign)
		return 0;
	return path_remove(raft->new_folder, cell_error_slot(call))
		       ?: copy_replace(raft, call);
}

/* All entries of BATCH are one write. Returns as first_take(). */
static int entries_apply(const struct following *it, struct cell_call *call,
			 const struct logs_batch *batch, struct cell_arena *arena)
{
	struct topics_change *changes = NULL, *change = NULL;
	size_t n = 0, awaited_at = 0, awaited_n = 0;
	const uint64_t last = batch->entries[batch->n_entries - 1].index;
	struct raft *raft = it->raft;
	uint64_t awaited = 0, *results;
	uint8_t value[16];
	int r = 0;

	for (const struct logs_entry *raw = batch->entries;
	     raw < batch->entries + batch->n_entries; raw++) {
		struct topics_entry entry;

		r = topics_entry_type.decode(&entry, raw->data, raw->n_data,
					     CELL_DECODE_BYTES_STAY, arena,
					     cell_error_slot(call));
		if (r == 0 && !raft->stored && raw == batch->entries)
			r = first_take(it, call, raw, entry.seed);
		if (r)
			return r;
		if (raw->index == raft->awaited.index) {
			awaited = raw->index;
			awaited_at = n;
			awaited_n = entry.n_changes;
		}
		for (size_t i = 0; i < entry.n_changes; i++) {
			change = array_push(arena, changes, n);
			if (!change)
				return no_memory(cell_error_slot(call), "%zu changes", n);
			*change = entry.changes[i];
		}
		raft->unreleased_bytes += ENTRY_BYTES + raw->n_data;
	}
	change = array_push(arena, changes, n);
	results = cell_arena_calloc(arena, n + 1, sizeof *results);
	if (!change || !results)
		return no_memory(cell_error_slot(call), "%zu changes", n);
	*change = state_note(raft, last, value);
	r = store_apply_aside(&raft->copy.store, call, changes, n, results);
	if (r < 0)
		return r;
	raft->stored = last;
	if (raft->awaited.results && awaited == raft->awaited.index &&
	    awaited_n == raft->awaited.n) {
		memcpy(raft->awaited.results, results + awaited_at,
		       awaited_n * sizeof *results);
		raft->awaited.index = 0;
	}
	for (size_t i = 0; i < n; i++) {
		if (changes[i].kind == TOPICS_CHANGE_KIND_NOTE &&
		    starts_with(changes[i].name, "topic "))
			raft_sync(raft);
		if (changes[i].kind != TOPICS_CHANGE_KIND_APPEND)
			continue;
		retention_note(raft->self, changes[i].topic);
		merge_note(raft->self, changes[i].topic);
	}
	return 0;
}

static void wake_task(struct cell_call *call, void *node)
{
	cell_idle_begin(call);
	if (topics_fellow_wake(cell_within_ms(raft_fellow(call, node), WAKE_MS)) < 0)
		cell_log(CELL_LOG_WARN, "raft", "member_not_woken", "node=%s reason=\"%s\"",
			 (char *)node, cell_error(call)->text);
	cell_idle_end(call);
	free(node);
}

static void wake_start(struct cell_call *call, const char *name)
{
	char *node = strdup(name);

	if (node && cell_spawn_task(call, wake_task, node) < 0)
		free(node);
}

/*
 * The log keeps its entries on a member until a copy there has them. So each needs a
 * `stream`.
 */
static int holders_take(struct following *it, struct cell_call *call,
			const struct logs_batch *batch)
{
	cell_arena_reset(&it->arena);
	it->holders = cell_arena_calloc(&it->arena, batch->n_nodes, sizeof *it->holders);
	it->n_holders = 0;
	if (!it->holders)
		return no_memory(cell_error_slot(call), "the members");
	for (size_t i = 0; i < batch->n_nodes; i++) {
		const char *name = batch->nodes[i];

		if (strcmp(name, it->raft->self->node) != 0)
			wake_start(call, name);
		it->holders[i] = cell_arena_strdup(&it->arena, name);
		if (!it->holders[i])
			return no_memory(cell_error_slot(call), "the members");
		it->n_holders++;
	}
	return 0;
}

static int release_apart(struct cell_call *call, void *at)
{
	return logs_release(call, at, &(struct logs_done){ 0 });
}

static int batch_take(struct following *it, struct cell_call *call,
		      const struct logs_batch *batch)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct raft *raft = it->raft;
	int r = 0;

	if (batch->n_nodes)
		r = holders_take(it, call, batch);
	if (r == 0 && batch->n_entries)
		r = entries_apply(it, call, batch, &arena);
	if (r == 0 && batch->gap)
		r = fetch(it, call, batch->gap->index);
	if (r)
		return r;
	raft->applied = batch->index > raft->stored ? batch->index : raft->stored;
	raft->is_ready = !raft->is_foreign;
	raft->is_guest = false;
	raft->failure.code = 0;
	condition_wake(&raft->copy.changed);
	if (raft->unreleased_bytes >= RELEASE_BYTES) {
		struct logs_position at = { .log = raft->opened.log, .index = raft->release };

		raft->release = raft->stored;
		raft->unreleased_bytes = 0;
		if (at.index)
			r = cell_call_apart(call, release_apart, &at);
	}
	return r;
}

static int seed_propose(struct raft *raft, struct cell_call *call)
{
	const struct topics_entry seed = { .seed = raft->self->node };
	const struct cell_bytes entry =
		message_encode(cell_arena(call), &topics_entry_type, &seed);

	if (!entry.at)
		return no_memory(cell_error_slot(call), "an entry");
	return raft_propose(raft, call, entry, false, 0, NULL);
}

/* Returns an error, or FOLLOW_AGAIN. */
static int follow_once(struct raft *raft, struct cell_call *call)
{
	struct following following = { .raft = raft };
	struct logs_follow_cursor cursor;
	const struct logs_batch *batch;
	int r = logs_open(call, &(struct logs_name){ .name = RAFT_LOG }, &raft->opened);

	if (r == 0)
		r = copy_open(raft, call);
	raft->term = raft->release = 0;
	if (r == 0 && raft->is_foreign)
		r = seed_propose(raft, call);
	if (r < 0)
		return r;
	room_watch(raft, call);
	cursor = logs_follow(call, &(struct logs_position){ .log = raft->opened.log,
							    .index = raft->applied });
	while (r == 0 && (batch = logs_follow_next(&cursor)))
		r = batch_take(&following, call, batch);
	cell_arena_deinit(&following.arena);
	if (r) {
		const struct cell_error why = *cell_error(call);

		(void)logs_follow_end(&cursor);
		*cell_error_slot(call) = why;
		return r;
	}
	r = logs_follow_end(&cursor);
	if (r < 0)
		return r;
	return cell_refuse(call, CELL_UNAVAILABLE, "consensus has stopped");
}

static void follow_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct raft *raft = userdata;
	uint64_t pause_ms = 0;
	int r;

	cell_idle_begin(call);
	do {
		r = follow_once(raft, call);
		if (r == FOLLOW_AGAIN || raft->is_ready)
			pause_ms = 0;
		if (r != FOLLOW_AGAIN)
			pause_ms = backoff_next(pause_ms, RETRY_MIN_MS, RETRY_MAX_MS);
		raft->is_ready = false;
		if (r < 0) {
			(void)cell_fail(&raft->failure, r, "replicated topics: %s",
					cell_error(call)->text);
			raft->n_failures++;
			condition_wake(&raft->copy.changed);
		}
		cell_rewind(call, mark);
	} while (r != CELL_FAILED_PRECONDITION && cell_sleep_ms(call, pause_ms) == 0);
	cell_idle_end(call);
	raft->is_followed = false;
}

void copy_follow(struct raft *raft)
{
	if (!raft->is_followed)
		raft->is_followed = cell_spawn_task(raft->self->root, follow_task, raft) == 0;
}

static int failure_pass(const struct raft *raft, struct cell_call *call)
{
	if (raft->failure.code == CELL_FAILED_PRECONDITION)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s", raft->failure.text);
	return cell_refuse(call, CELL_UNAVAILABLE, "%s", raft->failure.text);
}

int copy_await(struct raft *raft, struct cell_call *call, uint64_t index)
{
	const unsigned n_failures = raft->n_failures;
	int r = 0;

	copy_follow(raft);
	while (r == 0 && (!raft->is_ready || raft->applied < index)) {
		if (raft->n_failures != n_failures)
			return failure_pass(raft, call);
		r = condition_wait(&raft->copy.changed, call);
	}
	return r;
}

bool copy_is_stuck(struct raft *raft, struct cell_call *call)
{
	struct logs_position barrier;
	struct cell_call *limited;
	uint64_t applied;

	if (logs_barrier(cell_within_ms(call, STUCK_MS), &raft->opened, &barrier) < 0 ||
	    raft->applied >= barrier.index)
		return false;
	applied = raft->applied;
	limited = cell_within_ms(call, STUCK_MS);
	while (raft->applied <= applied)
		if (condition_wait(&raft->copy.changed, limited) < 0)
			return true;
	return false;
}
