/*
 * What this node's copy does for its follower, which is its only writer. The copy's note
 * "raft" says which log it belongs to, and which entry it has last. The note "raft hash" has
 * the hash of that entry, and its index: an older release does not keep it up to date.
 *
 * The copy's commits do not wait for the disk. After a crash, the log has what the file
 * lacks.
 */
#include "raft.h"

#include "stream.h"

#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <stdio.h>

#define LOG_NAME  "topics"
#define HASH_NOTE "raft hash"
#define UPKEEP_MS 1000
#define STUCK_MS  5000
/* A call that wakes a member: its time limit, and the first and the longest pause after it.
 */
#define WAKE_MS           10000
#define WAKE_PAUSE_MS     1000
#define WAKE_PAUSE_MAX_MS 30000
/* The log keeps this much that the copy has, for members that are a little behind. */
#define KEEP_BYTES  ((size_t)32 << 20)
#define ENTRY_BYTES 4096

static struct raft *raft_of(struct follower *follower)
{
	return cell_container_of(follower, struct raft, follower);
}

/* Both notes hold an id and an index. */
static struct topics_change note_make(const char *name, uint64_t id, uint64_t index,
				      uint8_t value[static 16])
{
	cell_store_u64(value, id);
	cell_store_u64(value + 8, index);
	return (struct topics_change){
		.kind = TOPICS_CHANGE_KIND_NOTE, .name = name, .n_value = 16, .value = value
	};
}

static int note_read(struct store *store, struct cell_call *call, const char *name,
		     uint64_t *ret_id, uint64_t *ret_index)
{
	struct cell_bytes value;
	int r = store_note(store, call, name, &value);

	if (r < 0)
		return r;
	*ret_id = *ret_index = 0;
	if (value.len == 16) {
		*ret_id = cell_load_u64(value.at);
		*ret_index = cell_load_u64(value.at + 8);
	}
	return 0;
}

int copy_peek(struct raft *raft, struct cell_call *call)
{
	if (raft->copy.store.map || !path_exists(raft->folder))
		return 0;
	return store_open_logged(&raft->copy.store, raft->folder, raft->self->max_bytes,
				 cell_error_slot(call));
}

static int copy_open(struct raft *raft, struct cell_call *call)
{
	struct store *store = &raft->copy.store;
	uint64_t incarnation, index, hash, hashed_index;
	int r;

	/* The owner may have removed a guest's copy, as the health advises. */
	if (raft->aside.own == OWN_HAS_MORE && !path_exists(raft->folder))
		store_close(store);
	if (!store->map) {
		r = store_open_logged(store, raft->folder, raft->self->max_bytes,
				      cell_error_slot(call));
		if (r < 0)
			return r;
	}
	r = note_read(store, call, STATE_NOTE, &incarnation, &index)
		    ?: note_read(store, call, HASH_NOTE, &hash, &hashed_index);
	if (r < 0)
		return r;
	r = catalog_deploy(raft->self, call);
	if (r < 0)
		return r;
	mode_end_alone(raft->self, call);
	raft->is_foreign = incarnation && incarnation != raft->follower.log.incarnation;
	if (raft->is_foreign)
		follower_forget(&raft->follower);
	raft->follower.applied = raft->stored = raft->is_foreign ? 0 : index;
	raft->follower.last_hash = hashed_index == index ? hash : 0;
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
	follower_forget(&raft->follower);
	if (raft->is_foreign) {
		raft->copy.log.generation++;
		r = aside_put(raft, call);
		if (r < 0)
			return r;
	}
	store_close(&raft->copy.store);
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
	while (r == 0 && (pairs = follower_receive(&raft->follower, cursor.stream)))
		r = pairs_store(&store, call, pairs);
	end = topics_fellow_copy_end(&cursor);
	if (r < 0)
		return r;
	if (end < 0)
		return end;
	r = note_read(&store, call, STATE_NOTE, &incarnation, &last);
	if (r < 0)
		return r;
	if (last < index) {
		r = copies_advance(raft, call);
		if (r < 0)
			return r;
		return cell_refuse(call, CELL_UNAVAILABLE, "the copy of %s is behind", node);
	}
	note = note_make(STATE_NOTE, raft->follower.log.incarnation, last, value);
	return store_apply_aside(&store, call, &note, 1, &last);
}

/* Another member's status must not make this node a guest. */
static int snapshot_fetch(struct follower *follower, struct cell_call *call, const char *node,
			  uint64_t index)
{
	struct raft *raft = raft_of(follower);

	if (fetch_from(raft, call, node, index) == 0)
		return 0;
	(void)path_remove(raft->new_folder, NULL);
	return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "fetching a copy");
}

static int snapshot_install(struct follower *follower, struct cell_call *call)
{
	struct raft *raft = raft_of(follower);

	if (copy_replace(raft, call) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "replacing the copy");
	cell_log(CELL_LOG_INFO, "raft", "copy_fetched", "index=%" PRIu64, raft->stored);
	raft_sync(raft);
	return 0;
}

/* No command reads a copy that is set aside. So the copy stays until another member has sent
 * its own. */
static int copy_discard(struct follower *follower, struct cell_call *call)
{
	const struct cell_error why = *cell_error(call);

	raft_of(follower)->is_foreign = true;
	if (follower_fetch(follower, call, 0) >= 0)
		return 0;
	if (follower->place.n_holders == 1)
		return cell_refuse(call, CELL_DATA_LOSS, "%s", why.text);
	return cell_wrap(cell_error_slot(call), CELL_DATA_LOSS, "%s", why.text);
}

/* ---- applying ---- */

/* A later copy of this node has the log's entries already, and would apply them again. */
static int own_seed_take(struct raft *raft, struct cell_call *call,
			 const struct topics_entry *seed)
{
	const struct topics_candidate *own = &raft->offer;

	if (!seed->seed_incarnation ||
	    (seed->seed_incarnation == own->incarnation && seed->seed_index == own->index)) {
		raft->is_foreign = false;
		return 0;
	}
	(void)cell_refuse(call, CELL_DATA_LOSS,
			  "the log began with another copy; if no member goes on, run: "
			  "cell consensus drop %" PRIu64,
			  raft->follower.log.log);
	return copy_discard(&raft->follower, call) ?: FOLLOWER_AGAIN;
}

/* The log's first entry decides what becomes of the copy. Returns as follower_fetch(), or 0.
 */
static int first_take(struct raft *raft, struct cell_call *call,
		      const struct logs_entry *first, const struct topics_entry *entry)
{
	if (raft->is_foreign && strcmp(entry->seed, raft->self->node) == 0)
		return own_seed_take(raft, call, entry);
	if (*entry->seed)
		return follower_fetch(&raft->follower, call, first->index);
	if (!raft->is_foreign)
		return 0;
	return path_remove(raft->new_folder, cell_error_slot(call))
		       ?: copy_replace(raft, call);
}

/* All entries of BATCH are one write. Returns as first_take(). */
static int entries_apply(struct raft *raft, struct cell_call *call,
			 const struct logs_batch *batch, struct cell_arena *arena)
{
	struct topics_change *changes = NULL, *change = NULL;
	size_t n = 0, awaited_at = 0, awaited_n = 0;
	const struct logs_entry *last = &batch->entries[batch->n_entries - 1];
	uint64_t awaited = 0, *results;
	uint8_t state[16], hash[16];
	int r = 0;

	for (const struct logs_entry *raw = batch->entries;
	     raw < batch->entries + batch->n_entries; raw++) {
		struct topics_entry entry;

		r = topics_entry_type.decode(&entry, raw->data, raw->n_data,
					     CELL_DECODE_BYTES_STAY, arena,
					     cell_error_slot(call));
		if (r == 0 && !raft->stored && raw == batch->entries)
			r = first_take(raft, call, raw, &entry);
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
	}
	change = array_push(arena, changes, n) ? array_push(arena, changes, n) : NULL;
	results = cell_arena_calloc(arena, n + 1, sizeof *results);
	if (!change || !results)
		return no_memory(cell_error_slot(call), "%zu changes", n);
	changes[n - 2] =
		note_make(STATE_NOTE, raft->follower.log.incarnation, last->index, state);
	changes[n - 1] = note_make(HASH_NOTE, follower_hash(last), last->index, hash);
	r = store_apply_aside(&raft->copy.store, call, changes, n, results);
	if (r < 0)
		return r;
	raft->stored = last->index;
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

struct waking {
	struct raft *raft;
	unsigned n_holder_lists; /* a newer list has its own tasks */
	char node[FOLLOWER_NODE_SIZE];
};

static void wake_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct waking *waking = userdata;
	const struct raft *raft = waking->raft;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (raft->follower.is_running && raft->n_holder_lists == waking->n_holder_lists &&
	       topics_fellow_wake(cell_within_ms(raft_fellow(call, waking->node), WAKE_MS)) <
		       0) {
		if (!pause_ms)
			cell_log(CELL_LOG_WARN, "raft", "member_not_woken",
				 "node=%s reason=\"%s\"", waking->node,
				 cell_error(call)->text);
		pause_ms = backoff_next(pause_ms, WAKE_PAUSE_MS, WAKE_PAUSE_MAX_MS);
		if (cell_sleep_ms(call, pause_ms) < 0)
			break;
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	free(waking);
}

static void wake_start(struct raft *raft, const char *node)
{
	struct waking *waking = malloc(sizeof *waking);

	if (!waking)
		return;
	*waking = (struct waking){ .raft = raft, .n_holder_lists = raft->n_holder_lists };
	(void)snprintf(waking->node, sizeof waking->node, "%s", node);
	if (cell_spawn_task(raft->self->root, wake_task, waking) < 0)
		free(waking);
}

/* The log keeps its entries on a member until a copy there has them. So each needs a
 * `stream`. */
static void holders_wake(struct raft *raft)
{
	const struct follower_place *place = &raft->follower.place;

	raft->n_holder_lists++;
	for (size_t i = 0; i < place->n_holders; i++)
		if (strcmp(place->holders[i], raft->self->node) != 0)
			wake_start(raft, place->holders[i]);
}

static int batch_take(struct follower *follower, struct cell_call *call,
		      const struct logs_batch *batch, bool)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct raft *raft = raft_of(follower);
	int r = 0;

	if (batch->n_nodes)
		holders_wake(raft);
	if (batch->n_entries)
		r = entries_apply(raft, call, batch, &arena);
	if (r)
		return r;
	/* Earlier releases went on with such a log. If it has entries, it stays in use. */
	if (follower->was_lost && !raft->stored)
		return cell_refuse(
			call, CELL_DATA_LOSS,
			"they were lost when the cluster was recovered; to go on with "
			"what the members still have, run: cell consensus drop %" PRIu64,
			follower->log.log);
	if (!raft->is_ready)
		raft->ready_ms = clock_ms(CLOCK_MONOTONIC);
	raft->is_ready = !raft->is_foreign;
	raft->is_guest = false;
	raft->failure.code = 0;
	if (raft->is_ready)
		aside_review(raft);
	return 0;
}

/* ---- following ---- */

/* Open comes first: on a guest it fails at once, and asks no other node. */
static int log_find(struct follower *follower, struct cell_call *call)
{
	return follower_open_log(follower, call)
		       ?: follower_locate(follower, call, &(struct logs_location){ 0 });
}

/* Other members wait for the offer, so a damaged copy makes an empty one. */
static int offer_make(struct raft *raft, struct cell_call *call, bool has_copy)
{
	uint64_t incarnation = 0, index = 0;
	int r = 0;

	if (has_copy)
		r = note_read(&raft->copy.store, call, STATE_NOTE, &incarnation, &index);
	return r ?: seed_prepare(raft, call, incarnation, index);
}

static int own_open(struct follower *follower, struct cell_call *call)
{
	struct raft *raft = raft_of(follower);
	int r = copy_open(raft, call);

	raft->term = 0;
	if (r == CELL_DATA_LOSS)
		(void)offer_make(raft, call, false);
	if (r == 0)
		r = offer_make(raft, call, raft->is_foreign);
	/* The copy of a former holder is old. It must not stand in for the lost ones unasked.
	 */
	if (r < 0 || raft->stored || follower->was_lost)
		return r;
	return seed_propose(raft, call);
}

static uint64_t stored_index(struct follower *follower)
{
	return raft_of(follower)->stored;
}

/* The file may still have the index of an earlier log. */
static uint64_t durable_index(struct follower *follower)
{
	struct store *store = &raft_of(follower)->copy.store;
	uint8_t note[16];

	if (!store->map || !store_note_on_disk(store, STATE_NOTE, note, sizeof note) ||
	    cell_load_u64(note) != follower->log.incarnation)
		return 0;
	return cell_load_u64(note + 8);
}

/* After a failure, durable_index() stays behind. */
static void copy_flush(struct follower *follower, struct cell_call *call)
{
	(void)store_flush(&raft_of(follower)->copy.store, call);
}

static bool check_room(struct follower *follower)
{
	struct raft *raft = raft_of(follower);
	struct cell_store *map = raft->copy.store.map;

	raft->full.code = 0;
	if (!map || !follower_room_is_full(cell_store_room(map)))
		return false;
	(void)cell_fail(&raft->full, CELL_RESOURCE_EXHAUSTED,
			"the store of %s is full: make room on its disk, or raise "
			"CELL_STREAM_MAX if it is set",
			raft->self->node);
	return true;
}

static void on_stop(struct follower *follower)
{
	struct raft *raft = raft_of(follower);

	raft->is_ready = false;
	/* A log of another cluster may get the same number. */
	raft->offer.log = 0;
}

/* Calls on this node fail meanwhile, so even a short interruption shows in the health. */
static bool on_failure(struct follower *follower, const struct cell_error *failure, bool)
{
	struct raft *raft = raft_of(follower);

	(void)cell_fail(&raft->failure, failure->code, "replicated topics: %s",
			failure->text);
	raft->n_failures++;
	condition_wake(&raft->copy.changed);
	if (failure->code != CELL_FAILED_PRECONDITION)
		return true;
	/* This node is a guest. */
	raft->full.code = 0;
	if (!raft->is_guest && raft->copy.store.map)
		raft_sync(raft); /* it was a member: that compares its copy */
	return false;
}

void copy_init(struct raft *raft)
{
	static const struct follower_ops ops = {
		.find = log_find,
		.open = own_open,
		.discard = copy_discard,
		.apply = batch_take,
		.stored = stored_index,
		.durable = durable_index,
		.flush = copy_flush,
		.fetch = snapshot_fetch,
		.install = snapshot_install,
		.check_room = check_room,
		.on_stop = on_stop,
		.on_failure = on_failure,
	};

	raft->follower = (struct follower){ .ops = &ops,
					    .root = raft->self->root,
					    .name = { .name = LOG_NAME },
					    .self = raft->self->node,
					    .news = &raft->copy.changed,
					    .keep_bytes = KEEP_BYTES,
					    .entry_bytes = ENTRY_BYTES,
					    .upkeep_ms = UPKEEP_MS };
}

/* ---- waiting ---- */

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

	follower_start(&raft->follower);
	while (r == 0 && (!raft->is_ready || raft->follower.applied < index)) {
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

	if (logs_barrier(cell_within_ms(call, STUCK_MS), &raft->follower.log, &barrier) < 0 ||
	    raft->follower.applied >= barrier.index)
		return false;
	applied = raft->follower.applied;
	limited = cell_within_ms(call, STUCK_MS);
	while (raft->follower.applied <= applied)
		if (condition_wait(&raft->copy.changed, limited) < 0)
			return true;
	return false;
}
