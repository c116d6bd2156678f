/* Leases: their records on every member, and their time on the leader. */
#include <cell/internal/memory.h>
#include <string.h>

#include <cell/cell.h>

#include "inside.h"

#define MS_NS UINT64_C(1000000)
/* An expiry that was not applied within this time is proposed again. */
#define AGAIN_NS UINT64_C(1000000000)

/* ---- Records ---- */

int kv_lease_missing(uint64_t lease, struct cell_error *err)
{
	return cell_fail(err, CELL_NOT_FOUND, "there is no lease %" PRIu64, lease);
}

int kv_lease_get(struct kv *kv, uint64_t generation, uint64_t lease,
		 struct kv_lease_record *ret_record, struct cell_error *err)
{
	struct cell_store_bytes value;
	struct kv_key key;
	int r;

	kv_key_set_id(&key, KV_TYPE_LEASE, generation, lease, NULL, 0);
	r = kv_get(kv, &key, &value, err);
	if (r == 0)
		memcpy(ret_record, value.at, sizeof *ret_record);
	return r;
}

int kv_lease_set(struct kv *kv, uint64_t generation, uint64_t lease,
		 const struct kv_lease_record *before, const struct kv_lease_record *after,
		 struct cell_error *err)
{
	struct cell_store_bytes old = { before, sizeof *before },
				value = { after, sizeof *after };
	struct kv_key key;

	kv_key_set_id(&key, KV_TYPE_LEASE, generation, lease, NULL, 0);
	return kv_set(kv, kv_key_bytes(&key), before ? &old : NULL, after ? &value : NULL,
		      err);
}

static int record_get(struct kv *kv, uint64_t lease, struct kv_lease_record *ret_record,
		      struct cell_error *err)
{
	return kv_lease_get(kv, kv->state.present.number, lease, ret_record, err);
}

static int record_set(struct kv *kv, uint64_t lease, const struct kv_lease_record *before,
		      const struct kv_lease_record *after, struct cell_error *err)
{
	return kv_lease_set(kv, kv->state.present.number, lease, before, after, err);
}

int kv_lease_own(struct kv *kv, uint64_t generation, uint64_t lease,
		 struct cell_store_bytes name, bool owns, struct cell_error *err)
{
	static const struct cell_store_bytes empty = { "", 0 };
	struct kv_lease_record before, after;
	struct kv_key key;
	int r = kv_lease_get(kv, generation, lease, &before, err);

	if (r != 0)
		return r;
	after = before;
	after.keys = owns ? before.keys + 1 : before.keys - 1;
	kv_key_set_id(&key, KV_TYPE_OWNED, generation, lease, name.at, name.len);
	r = kv_set(kv, kv_key_bytes(&key), owns ? NULL : &empty, owns ? &empty : NULL, err);
	return r < 0 ? r : kv_lease_set(kv, generation, lease, &before, &after, err);
}

/* ---- Entries ---- */

int kv_lease_grant(struct kv *kv, const struct kv_grant_request *in, struct kv_answer *answer,
		   struct cell_error *err)
{
	struct kv_lease_record before,
		after = { .ttl_ms = in->ttl_ms, .granted = kv->state.applied };
	int r = record_get(kv, in->lease, &before, err);
	bool is_there = r == 0;

	if (r < 0)
		return r;
	if (is_there && !before.granted) {
		answer->code = cell_fail(&answer->err, CELL_ABORTED,
					 "lease %" PRIu64 " is ending: try again", in->lease);
		return 0;
	}
	after.keys = is_there ? before.keys : 0;
	answer->lease = (struct kv_lease){ .lease = in->lease,
					   .ttl_ms = in->ttl_ms,
					   .left_ms = in->ttl_ms,
					   .keys = after.keys };
	r = record_set(kv, in->lease, is_there ? &before : NULL, &after, err);
	if (r == 0 && kv->leads &&
	    lease_set(&kv->leases, in->lease, in->ttl_ms * MS_NS, after.granted) < 0)
		return no_memory(err, "a lease");
	return r;
}

static int key_delete(struct kv *kv, struct cell_store_bytes name, struct cell_error *err)
{
	struct cell_store_bytes record;
	struct kv_key key;
	int r;

	kv_key_set(&key, KV_TYPE_PAIR, kv->state.present.number, name.at, name.len);
	r = kv_get(kv, &key, &record, err);
	if (r == CELL_STORE_ABSENT)
		return cell_fail(err, CELL_DATA_LOSS, "the store lacks a key of a lease");
	return r < 0 ? r : kv_delete(kv, kv_key_bytes(&key), record, err);
}

/* Delete as many keys of LEASE as one entry may. RECORD follows the stored one. */
static int keys_delete(struct kv *kv, uint64_t lease, struct kv_lease_record *record,
		       struct cell_error *err)
{
	cell_cleanup(kv_cursor_close) struct kv_cursor cursor = { 0 };
	struct cell_store_bytes key, value;
	struct kv_key from;
	uint64_t n = 0;
	int r;

	kv_key_set_id(&from, KV_TYPE_OWNED, kv->state.present.number, lease, NULL, 0);
	r = kv_cursor_open(&cursor, kv->view, &from, from.len, err);
	for (; r == 0 && n < KV_DELETES_MAX &&
	       (r = kv_cursor_next(&cursor, &key, &value, err)) == 0;
	     n++)
		r = key_delete(kv, kv_bytes_after(key, from.len), err);
	record->keys -= n;
	kv->state.revision += n > 0;
	return r < 0 ? r : 0;
}

static int lease_end(struct kv *kv, uint64_t lease, struct kv_lease_record *record,
		     struct cell_error *err)
{
	struct kv_lease_record ending;
	int r = keys_delete(kv, lease, record, err);

	if (r < 0)
		return r;
	if (!record->keys) {
		lease_remove(&kv->leases, lease);
		return record_set(kv, lease, record, NULL, err);
	}
	/* The leader expires it again, until all keys are gone. */
	if (kv->leads && lease_set(&kv->leases, lease, 0, 0) < 0)
		return no_memory(err, "a lease");
	ending = (struct kv_lease_record){ .ttl_ms = record->ttl_ms, .keys = record->keys };
	return record_set(kv, lease, record, &ending, err);
}

int kv_lease_end(struct kv *kv, const struct kv_entry *entry, struct kv_answer *answer,
		 struct cell_error *err)
{
	uint64_t lease = entry->end.lease;
	struct kv_lease_record record;
	int r = record_get(kv, lease, &record, err);

	if (r < 0)
		return r;
	if (r == CELL_STORE_ABSENT) {
		answer->code = kv_lease_missing(lease, &answer->err);
		return 0;
	}
	if (entry->kind == KV_EXPIRE && record.granted != entry->end.granted) {
		answer->code = cell_fail(&answer->err, CELL_ABORTED,
					 "lease %" PRIu64 " was granted again", lease);
		return 0;
	}
	answer->lease = (struct kv_lease){ .lease = lease,
					   .ttl_ms = record.ttl_ms,
					   .keys = record.keys };
	return lease_end(kv, lease, &record, err);
}

/* ---- Time ---- */

typedef int lease_fn(void *userdata, uint64_t lease, const struct kv_lease_record *record);

static int leases_each(struct kv *kv, lease_fn *fn, void *userdata, struct cell_error *err)
{
	cell_cleanup(kv_cursor_close) struct kv_cursor cursor = { 0 };
	struct cell_store_bytes key, value;
	struct kv_lease_record record;
	struct kv_key from;
	int r;

	kv_key_set(&from, KV_TYPE_LEASE, kv->state.present.number, NULL, 0);
	r = kv_cursor_open(&cursor, kv->view, &from, from.len, err);
	while (r == 0 && (r = kv_cursor_next(&cursor, &key, &value, err)) == 0) {
		memcpy(&record, value.at, sizeof record);
		if (fn(userdata, kv_key_id(key), &record) < 0)
			return no_memory(err, "leases");
	}
	return r < 0 ? r : 0;
}

static int lease_begin(void *userdata, uint64_t lease, const struct kv_lease_record *record)
{
	/* A lease that is ending has no time left. */
	return lease_set(userdata, lease, record->granted ? record->ttl_ms * MS_NS : 0,
			 record->granted);
}

int kv_leases_begin(struct kv *kv, struct cell_error *err)
{
	lease_clock_deinit(&kv->leases);
	kv->leads = true;
	return leases_each(kv, lease_begin, &kv->leases, err);
}

void kv_leases_end(struct kv *kv)
{
	lease_clock_deinit(&kv->leases);
	kv->leads = false;
}

static uint64_t left_ms(const struct lease_timer *timer, uint64_t now_ns)
{
	if (timer && timer->is_new)
		return timer->ttl_ns / MS_NS;
	return timer && timer->end_ns > now_ns ? (timer->end_ns - now_ns) / MS_NS : 0;
}

int kv_lease_keep(struct kv *kv, uint64_t lease, uint64_t now_ns, struct kv_lease *ret_lease,
		  struct cell_error *err)
{
	struct lease_timer *timer = lease_find(&kv->leases, lease);
	struct kv_lease_record record;
	int r = record_get(kv, lease, &record, err);

	if (r < 0)
		return r;
	if (!kv->leads || (r == 0 && !timer))
		return cell_fail(err, CELL_ABORTED, "the leader has changed: try again");
	if (r == CELL_STORE_ABSENT || !record.granted)
		return kv_lease_missing(lease, err);
	/* Its expiry is proposed, and may or may not be committed. */
	if (timer->is_ending)
		return cell_fail(err, CELL_ABORTED,
				 "lease %" PRIu64 " may be over: try again", lease);
	if (costly_checks_run() && !kv->failed.code)
		cell_assert(timer->granted == record.granted);
	if (timer->end_ns < now_ns + timer->ttl_ns)
		lease_move(&kv->leases, timer, now_ns + timer->ttl_ns);
	cell_assert(!timer->is_ending && timer->end_ns >= now_ns + timer->ttl_ns);
	*ret_lease = (struct kv_lease){ .lease = lease,
					.ttl_ms = record.ttl_ms,
					.left_ms = left_ms(timer, now_ns),
					.keys = record.keys };
	return 0;
}

uint64_t kv_lease_expired(struct kv *kv, uint64_t now_ns)
{
	struct lease_timer *timer;

	while ((timer = lease_first(&kv->leases)) && timer->end_ns <= now_ns) {
		if (timer->is_new && timer->ttl_ns) {
			lease_move(&kv->leases, timer, now_ns + timer->ttl_ns);
			continue;
		}
		cell_assert(kv->leads && (!timer->is_new || !timer->ttl_ns));
		timer->is_ending = true;
		lease_move(&kv->leases, timer, now_ns + AGAIN_NS);
		return timer->id;
	}
	if (costly_checks_run())
		lease_clock_assert(&kv->leases);
	return 0;
}

uint64_t kv_lease_next_ns(const struct kv *kv)
{
	struct lease_timer *timer = lease_first(&kv->leases);

	return timer ? timer->end_ns : UINT64_MAX;
}

struct listing {
	struct kv *kv;
	struct cell_arena *arena;
	uint64_t now_ns;
	struct kv_lease *leases;
	size_t n, room;
};

static int lease_list(void *userdata, uint64_t lease, const struct kv_lease_record *record)
{
	struct listing *listing = userdata;

	listing->leases = kv_array_grow(listing->arena, listing->leases, listing->n,
					&listing->room, sizeof *listing->leases);
	if (!listing->leases)
		return -ENOMEM;
	listing->leases[listing->n++] = (struct kv_lease){
		.lease = lease,
		.ttl_ms = record->ttl_ms,
		.left_ms = left_ms(lease_find(&listing->kv->leases, lease), listing->now_ns),
		.keys = record->keys,
	};
	return 0;
}

int kv_lease_list(struct kv *kv, uint64_t now_ns, struct cell_arena *arena,
		  struct kv_lease_list *ret_list, struct cell_error *err)
{
	struct listing listing = { .kv = kv, .arena = arena, .now_ns = now_ns };
	int r = leases_each(kv, lease_list, &listing, err);

	if (r == 0)
		*ret_list = (struct kv_lease_list){ .n_leases = listing.n,
						    .leases = listing.leases };
	return r;
}
