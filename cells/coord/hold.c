/*
 * Locks. Each caller puts a key under a lease of its own, and the oldest key holds the lock.
 * One watch wakes a waiter when the key just ahead of it is deleted.
 *
 * A token is the key's revision plus a base that follows the wall clock and never falls.
 * Revisions alone would go back with a restored backup or a new cluster, and the databases
 * would refuse every holder from then on. Within one cluster the clock does not matter.
 */
#include "coord.h"
#include "store.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A place takes one waiting handler, and another while it renews. */
#define PLACES_MAX    2000
#define RETRY_MS      100
#define POLL_MS       500
#define BASE_DIGITS   20
#define BASE_RAISE_MS 10000

struct place {
	struct hash_link by_name, by_ticket;
	const struct coord_hold_request *request;
	struct key name, key;
	struct queue queue;
	uint64_t token;
	struct cell_event changed;
	bool is_reading; /* the queue: any deletion in it may matter */
	bool has_lease;  /* perhaps */
	bool is_released;
};

static const struct key base_key = { sizeof KEY_BASE - 1, KEY_BASE };

/* --- the watch ------------------------------------------------------------------------- */

static void on_deleted(struct coord *coord, const struct kv_pair *pair)
{
	uint64_t hash = key_name_hash(pair->key, pair->n_key);

	for (struct hash_link *at = hash_first(&coord->places_by_name, hash); at;
	     at = hash_next(at)) {
		struct place *place = cell_container_of(at, struct place, by_name);

		if (place->is_reading || key_is(&place->key, pair->key, pair->n_key) ||
		    key_is(&place->queue.ahead, pair->key, pair->n_key))
			cell_event_set(&place->changed);
	}
}

static void wake_all(struct coord *coord)
{
	for (struct hash_link *at = NULL; (at = hash_each(&coord->places_by_name, at));)
		cell_event_set(&cell_container_of(at, struct place, by_name)->changed);
}

/* Returns the time until the next try. */
static uint64_t follow(struct cell_call *call, struct coord *coord)
{
	const struct kv_watch_request request = {
		.n_key = strlen(KEY_LOCKS),
		.key = (const uint8_t *)KEY_LOCKS,
		.prefix = true,
	};
	struct kv_key_value_watch_cursor cursor = kv_key_value_watch(call, &request);
	const struct kv_changes *changes = kv_key_value_watch_next(&cursor);

	/* Deletions before the watch began were missed. */
	if (changes)
		wake_all(coord);
	for (; changes; changes = kv_key_value_watch_next(&cursor))
		for (size_t i = 0; i < changes->n_events; i++)
			if (changes->events[i].deleted && changes->events[i].pair)
				on_deleted(coord, changes->events[i].pair);
	if (kv_key_value_watch_end(&cursor) != CELL_RESOURCE_EXHAUSTED)
		return RETRY_MS;
	/* Other programs have all watches of this node. Locks must pass on all the same. */
	wake_all(coord);
	return POLL_MS;
}

static void watch(struct cell_call *call, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct coord *coord = userdata;
	uint64_t pause_ms;

	cell_idle_begin(call);
	do {
		pause_ms = follow(call, coord);
		cell_rewind(call, mark);
	} while (cell_sleep_ms(call, pause_ms) == 0 && coord->places_by_name.n);
	cell_idle_end(call);
	coord->is_watching = false;
}

/* --- tokens ---------------------------------------------------------------------------- */

static int base_raise(struct cell_call *call, struct coord *coord)
{
	uint64_t base = clock_us(CLOCK_REALTIME), now_ms = clock_ms(CLOCK_MONOTONIC);
	char digits[BASE_DIGITS + 1];
	struct kv_comparison is_higher = store_if(&base_key, KV_FIELD_VALUE, 0);
	struct kv_operation put = { .action = KV_ACTION_PUT,
				    .n_key = base_key.len,
				    .key = base_key.bytes };
	const struct kv_transaction transaction = {
		.n_comparisons = 1,
		.comparisons = &is_higher,
		.n_otherwise = 1,
		.otherwise = &put,
	};
	int r;

	if (coord->base_raised_ms && now_ms - coord->base_raised_ms < BASE_RAISE_MS)
		return 0;
	(void)snprintf(digits, sizeof digits, "%0*" PRIu64, BASE_DIGITS, base);
	is_higher.relation = KV_RELATION_GREATER;
	is_higher.value = put.value = (const uint8_t *)digits;
	is_higher.n_value = put.n_value = BASE_DIGITS;
	r = store_commit(call, transaction, &(struct kv_outcome){ 0 });
	if (r == 0) {
		coord->base = base;
		coord->base_raised_ms = now_ms;
	}
	return r;
}

/* 0 if there is none. */
static int base_parse(struct cell_call *call, const struct kv_result *result,
		      uint64_t *ret_base)
{
	char digits[BASE_DIGITS + 1] = "";

	if (result->n_pairs && result->pairs->n_value == BASE_DIGITS)
		memcpy(digits, result->pairs->value, BASE_DIGITS);
	if (result->n_pairs && strspn(digits, "0123456789") != BASE_DIGITS)
		return cell_refuse(call, CELL_DATA_LOSS,
				   "the key " KEY_BASE
				   " is damaged; run: cell consensus delete " KEY_BASE);
	*ret_base = strtoull(digits, NULL, 10);
	return 0;
}

/* --- joining the queue ----------------------------------------------------------------- */

static int lost(struct cell_call *call, const struct place *place)
{
	return cell_refuse(call, CELL_ABORTED, "the lease on the lock '%s' has ended",
			   place->request->name);
}

/* The first of a queue, and the refusal that names it. */
struct first {
	const char *name;
	uint64_t created;
	struct cell_error refusal;
};

static int find_first(struct cell_call *call, const struct kv_pair *pair, void *userdata)
{
	struct first *first = userdata;
	struct coord_holder holder;
	int r;

	if (pair->created >= first->created)
		return 0;
	first->created = pair->created;
	r = store_decode(call, pair, &coord_holder_type, &holder);
	if (r == 0)
		(void)cell_fail(&first->refusal, CELL_ALREADY_EXISTS,
				"the lock '%s' is held by %s@%s, %s %" PRIu64, first->name,
				holder.program, holder.node,
				holder.instance ? "instance" : "pid",
				holder.instance ? holder.instance : holder.pid);
	return r;
}

/* CELL_ALREADY_EXISTS if a place is older than the revision BEFORE. */
static int check_free(struct cell_call *call, const struct place *place, uint64_t before)
{
	struct first first = { .name = place->request->name, .created = before };
	int r = store_each(call, &place->name, false, find_first, &first);

	if (r < 0)
		return r;
	*cell_error_slot(call) = first.refusal;
	return first.refusal.code;
}

/* The base is read at the key's own revision, so tokens rise in the order of the queue. */
static int put_key(struct cell_call *call, struct place *place, uint64_t *ret_base)
{
	const struct cell_peer *peer = cell_call_peer(call);
	const struct coord_holder holder = {
		.node = peer->node,
		.program = *peer->cell ? peer->cell : place->request->program,
		.instance = *peer->cell ? peer->instance : 0,
		.pid = *peer->cell ? 0 : place->request->pid,
		.since_ms = clock_ms(CLOCK_REALTIME),
	};
	const struct kv_comparison is_new = store_if(&place->key, KV_FIELD_CREATED, 0);
	struct kv_operation then[2] = { { .n_key = base_key.len, .key = base_key.bytes } };
	const struct kv_transaction transaction = {
		.n_comparisons = 1,
		.comparisons = &is_new,
		.n_then = 2,
		.then = then,
	};
	struct kv_outcome outcome;
	int r = store_put(call, &place->key, &coord_holder_type, &holder,
			  place->request->ticket, &then[1]);

	r = r ? r : store_commit(call, transaction, &outcome);
	if (r < 0)
		return r == CELL_NOT_FOUND ? lost(call, place) : r;
	if (!outcome.held) {
		place->has_lease = false;
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "ticket %" PRIu64 " is in use", place->request->ticket);
	}
	place->queue.created = outcome.revision;
	return base_parse(call, &outcome.results[0], ret_base);
}

static int join(struct cell_call *call, struct coord *coord, struct place *place)
{
	const struct coord_hold_request *request = place->request;
	int r = request->no_wait ? check_free(call, place, UINT64_MAX) : 0;
	uint64_t base = 0, least;

	r = r ? r : base_raise(call, coord);
	r = r ? r : store_grant(call, request->ticket, request->lease_s);
	if (r < 0)
		return r;
	place->has_lease = true;
	least = coord->base;
	r = put_key(call, place, &base);
	if (r < 0)
		return r;
	if (base < least) {
		coord->base_raised_ms = 0;
		return cell_refuse(call, CELL_ABORTED, "the key-value store was replaced");
	}
	place->token = base + place->queue.created;
	return request->no_wait ? check_free(call, place, place->queue.created) : 0;
}

/* --- standing in it -------------------------------------------------------------------- */

static int add_to_queue(struct cell_call *, const struct kv_pair *pair, void *queue)
{
	queue_add(queue, pair->key, pair->n_key, pair->created);
	return 0;
}

static int read_queue(struct cell_call *call, struct place *place)
{
	struct kv_pair own = { .created = place->queue.created };
	int r = own.created ? 0 : store_get(call, &place->key, &own);
	struct queue queue = { .created = own.created };

	place->is_reading = true;
	r = r ? r : store_each(call, &place->name, true, add_to_queue, &queue);
	place->is_reading = false;
	if (r < 0)
		return r;
	place->queue = queue;
	return queue.has_own ? 0 : lost(call, place);
}

static bool is_first(const struct place *place)
{
	return place->queue.has_own && !place->queue.ahead_created;
}

static int tell(const struct place *place, struct coord_standing_sink *out)
{
	const struct coord_standing standing = {
		.held = is_first(place),
		.token = place->token,
		.n_key = place->key.len,
		.key = place->key.bytes,
		.created = place->queue.created,
	};

	return coord_standing_send(out, &standing);
}

/* A store that does not answer ends nothing: the caller knows how long its lease lasts. */
static int stand(struct cell_call *call, struct place *place, struct coord_standing_sink *out)
{
	struct cell_arena_mark mark = cell_mark(call);
	uint64_t beat_ms = place->request->lease_s * 1000ull / 4;
	bool is_stale = true;

	while (!place->is_released) {
		int r = is_stale ? read_queue(call, place) : 0;

		if (r == CELL_ABORTED)
			return r;
		is_stale = r < 0;
		r = tell(place, out);
		if (r < 0 || (place->request->detached && is_first(place)))
			return r;
		r = cell_event_wait(cell_within_ms(call, is_stale ? RETRY_MS : beat_ms),
				    &place->changed);
		if (r < 0 && (r != CELL_DEADLINE_EXCEEDED || cell_call_is_cancelled(call)))
			return r;
		is_stale |= r == 0;
		cell_rewind(call, mark);
	}
	return 0;
}

/* --- leaving it ------------------------------------------------------------------------ */

static void revoke_task(struct cell_call *call, void *ticket)
{
	/* If this fails, the lease ends by itself. */
	(void)store_revoke(call, *(uint64_t *)ticket);
	free(ticket);
}

/* A cancelled handler cannot wait. No task starts while coord itself ends: the lock stays. */
static void revoke_later(struct cell_call *call, uint64_t ticket)
{
	uint64_t *copy = malloc(sizeof *copy);

	if (!copy)
		return;
	*copy = ticket;
	if (cell_spawn_task(call, revoke_task, copy) < 0)
		free(copy);
}

int hold_release(struct cell_call *call, struct coord *coord, uint64_t ticket)
{
	struct hash_link *link = hash_first(&coord->places_by_ticket, ticket);
	int r;

	if (link)
		cell_container_of(link, struct place, by_ticket)->is_released = true;
	r = store_revoke(call, ticket);
	if (r < 0)
		revoke_later(call, ticket);
	return r;
}

static int place_add(struct cell_call *call, struct coord *coord, struct place *place)
{
	uint64_t hash = key_name_hash(place->key.bytes, place->key.len);

	if (coord->places_by_name.n >= PLACES_MAX)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "%d callers of this node hold or wait for locks already",
				   PLACES_MAX);
	if (!coord->is_watching && cell_spawn_task(call, watch, coord) < 0)
		return no_memory(cell_error_slot(call), "a watch");
	coord->is_watching = true;
	if (hash_add(&coord->places_by_name, &place->by_name, hash) < 0)
		return no_memory(cell_error_slot(call), "a lock");
	if (hash_add(&coord->places_by_ticket, &place->by_ticket, place->request->ticket) ==
	    0)
		return 0;
	hash_remove(&coord->places_by_name, &place->by_name);
	return no_memory(cell_error_slot(call), "a lock");
}

int hold_serve(struct cell_call *call, struct coord *coord,
	       const struct coord_hold_request *in, struct coord_standing_sink *out)
{
	struct place place = {
		.request = in,
		.name = key_of_name(in->kind, in->name),
		.key = key_of_place(in->kind, in->name, in->ticket),
		.has_lease = in->resumes,
	};
	int r = place_add(call, coord, &place);

	if (r < 0)
		return r;
	r = in->resumes ? 0 : join(call, coord, &place);
	if (r == 0) {
		cell_idle_begin(call);
		r = stand(call, &place, out);
		cell_idle_end(call);
	}
	hash_remove(&coord->places_by_name, &place.by_name);
	hash_remove(&coord->places_by_ticket, &place.by_ticket);
	if (r < 0 && place.has_lease && !place.is_released)
		revoke_later(call, in->ticket);
	return r;
}
