#include <cell/internal/memory.h>
#include <string.h>

#include <cell/cell.h>

#include "inside.h"

#define MS_NS UINT64_C(1000000)
/* That a lease is over is proposed again if it did not come to pass. */
#define AGAIN_NS UINT64_C(1000000000)

/* ---- Records ----------------------------------------------------------------------------
 */

static int record_read(struct cell_store_txn *txn, const struct kv_key *key,
		       struct kv_lease_record *ret_record, struct cell_error *err)
{
	struct cell_store_bytes value;
	int r = cell_store_get(txn, kv_key_bytes(key), &value, err);

	if (r == 0 && value.len != sizeof *ret_record)
		return cell_fail(err, CELL_DATA_LOSS, "a lease of the store is damaged");
	if (r == 0)
		memcpy(ret_record, value.at, sizeof *ret_record);
	return r;
}

int kv_lease_get(struct kv *kv, uint64_t lease, struct kv_lease_record *ret_record,
		 struct cell_error *err)
{
	struct cell_store_txn mine, *txn;
	struct kv_key key;
	int r = kv_look(kv, &mine, &txn, err);

	if (r < 0)
		return r;
	kv_key_number(&key, 'l', kv->state.present.number, lease, NULL, 0);
	r = record_read(txn, &key, ret_record, err);
	kv_look_end(&mine);
	return r;
}

int kv_lease_set(struct kv *kv, uint64_t generation, uint64_t lease,
		 const struct kv_lease_record *before, const struct kv_lease_record *record,
		 struct cell_error *err)
{
	struct cell_store_bytes old = { before, sizeof *before },
				value = { record, sizeof *record };
	struct kv_key key;

	kv_key_number(&key, 'l', generation, lease, NULL, 0);
	return kv_set(kv, &key, before ? &old : NULL, record ? &value : NULL, err);
}

/* The same for what is in use. */
static int record_set(struct kv *kv, uint64_t lease, const struct kv_lease_record *before,
		      const struct kv_lease_record *record, struct cell_error *err)
{
	return kv_lease_set(kv, kv->state.present.number, lease, before, record, err);
}

int kv_lease_own(struct kv *kv, uint64_t generation, uint64_t lease,
		 struct cell_store_bytes name, bool owns, struct cell_error *err)
{
	static const struct cell_store_bytes nothing = { "", 0 };
	struct kv_lease_record before, after;
	struct kv_key key;
	int r;

	kv_key_number(&key, 'l', generation, lease, NULL, 0);
	r = record_read(&kv->txn, &key, &before, err);
	if (r != 0)
		return r;
	after = before;
	after.keys += owns ? 1 : -UINT64_C(1);
	kv_key_number(&key, 'o', generation, lease, name.at, name.len);
	r = kv_set(kv, &key, owns ? NULL : &nothing, owns ? &nothing : NULL, err);
	return r < 0 ? r : kv_lease_set(kv, generation, lease, &before, &after, err);
}

/* ---- Entries ----------------------------------------------------------------------------
 */

int kv_lease_grant(struct kv *kv, const struct kv_grant_request *in, struct kv_answer *answer,
		   struct cell_error *err)
{
	struct kv_lease_record before, after = { .ttl_ms = in->ttl_ms,
						 .granted = kv->state.applied };
	int r = kv_lease_get(kv, in->lease, &before, err);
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

/* Some of the keys that LEASE owns; *ret_n of them. */
static int keys_delete(struct kv *kv, uint64_t lease, uint64_t *ret_n, struct cell_error *err)
{
	static const struct cell_store_bytes nothing = { "", 0 };
	uint64_t revision = kv->state.revision + 1;
	struct cell_store_bytes at, value, record;
	struct cell_store_cursor cursor;
	struct kv_key from, owned, key;
	int r = cell_store_cursor_open(&kv->txn, &cursor, err);

	*ret_n = 0;
	if (r < 0)
		return r;
	kv_key_number(&from, 'o', kv->state.present.number, lease, NULL, 0);
	r = cell_store_seek(&cursor, kv_key_bytes(&from), false, &at, &value, err);
	while (r == 0 && *ret_n < KV_DELETES_MAX && at.len > from.len &&
	       memcmp(at.at, from.at, from.len) == 0) {
		kv_key_set(&key, 'k', kv->state.present.number,
			   (const uint8_t *)at.at + from.len, at.len - from.len);
		kv_key_number(&owned, 'o', kv->state.present.number, lease, key.at + 2,
			      key.len - 2);
		r = kv_get(kv, &key, &record, err);
		if (r == CELL_STORE_ABSENT)
			r = cell_fail(err, CELL_DATA_LOSS, "a key of a lease is not there");
		if (r == 0)
			r = kv_delete(kv, &key, record, revision, lease, err);
		if (r == 0)
			r = kv_set(kv, &owned, &nothing, NULL, err);
		++*ret_n;
		if (r == 0)
			r = cell_store_next(&cursor, false, &at, &value, err);
	}
	cell_store_cursor_close(&cursor);
	return r < 0 ? r : 0;
}

static int lease_end(struct kv *kv, uint64_t lease, const struct kv_lease_record *before,
		     struct cell_error *err)
{
	struct kv_lease_record after = *before;
	uint64_t n;
	int r = keys_delete(kv, lease, &n, err);

	if (r < 0)
		return r;
	if (n)
		kv->state.revision++;
	after.keys -= n;
	after.granted = 0;
	if (!after.keys) {
		lease_remove(&kv->leases, lease);
		return record_set(kv, lease, before, NULL, err);
	}
	/* The leader ends it again, until all are gone. */
	if (kv->leads && lease_set(&kv->leases, lease, 0, 0) < 0)
		return no_memory(err, "a lease");
	return record_set(kv, lease, before, &after, err);
}

int kv_lease_end(struct kv *kv, const struct kv_entry *entry, struct kv_answer *answer,
		 struct cell_error *err)
{
	uint64_t lease = entry->end.lease;
	struct kv_lease_record record;
	int r = kv_lease_get(kv, lease, &record, err);

	if (r < 0)
		return r;
	if (r == CELL_STORE_ABSENT) {
		answer->code = cell_fail(&answer->err, CELL_NOT_FOUND,
					 "there is no lease %" PRIu64, lease);
		return 0;
	}
	if (entry->kind == KV_EXPIRE && record.granted != entry->end.granted) {
		answer->code = cell_fail(&answer->err, CELL_ABORTED,
					 "lease %" PRIu64 " was granted anew", lease);
		return 0;
	}
	answer->lease = (struct kv_lease){ .lease = lease,
					   .ttl_ms = record.ttl_ms,
					   .keys = record.keys };
	return lease_end(kv, lease, &record, err);
}

/* ---- Time -------------------------------------------------------------------------------
 */

typedef int lease_fn(void *userdata, uint64_t lease, const struct kv_lease_record *record);

static int leases_each(struct kv *kv, lease_fn *fn, void *userdata, struct cell_error *err)
{
	struct cell_store_txn mine, *txn;
	struct cell_store_cursor cursor;
	struct cell_store_bytes at, value;
	struct kv_lease_record record;
	struct kv_key from;
	uint64_t lease;
	int r = kv_look(kv, &mine, &txn, err);

	if (r < 0)
		return r;
	r = cell_store_cursor_open(txn, &cursor, err);
	if (r < 0) {
		kv_look_end(&mine);
		return r;
	}
	kv_key_set(&from, 'l', kv->state.present.number, NULL, 0);
	r = cell_store_seek(&cursor, kv_key_bytes(&from), false, &at, &value, err);
	while (r == 0 && at.len == from.len + sizeof lease && value.len == sizeof record &&
	       memcmp(at.at, from.at, from.len) == 0) {
		memcpy(&lease, (const uint8_t *)at.at + from.len, sizeof lease);
		memcpy(&record, value.at, sizeof record);
		r = fn(userdata, __builtin_bswap64(cell_little64(lease)), &record);
		if (r < 0)
			(void)no_memory(err, "leases");
		else
			r = cell_store_next(&cursor, false, &at, &value, err);
	}
	cell_store_cursor_close(&cursor);
	kv_look_end(&mine);
	return r < 0 ? r : 0;
}

static int lease_begin(void *userdata, uint64_t lease, const struct kv_lease_record *record)
{
	/* One that is ending has no time left. */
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
	return timer && timer->end_ns > now_ns ? (timer->end_ns - now_ns) / MS_NS : 0;
}

int kv_lease_keep(struct kv *kv, uint64_t lease, uint64_t now_ns, struct kv_lease *ret_lease,
		  struct cell_error *err)
{
	struct lease_timer *timer = lease_find(&kv->leases, lease);
	struct kv_lease_record record;
	int r = timer ? kv_lease_get(kv, lease, &record, err) : CELL_STORE_ABSENT;

	if (r < 0)
		return r;
	if (r == CELL_STORE_ABSENT || !record.granted)
		return cell_fail(err, CELL_NOT_FOUND, "there is no lease %" PRIu64, lease);
	/* Whether it was kept in time is for the log to say. */
	if (timer->is_ending)
		return cell_fail(err, CELL_ABORTED, "lease %" PRIu64 " may be over: try again",
				 lease);
	if (timer->end_ns < now_ns + timer->ttl_ns)
		lease_move(&kv->leases, timer, now_ns + timer->ttl_ns);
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
		timer->is_ending = true;
		lease_move(&kv->leases, timer, now_ns + AGAIN_NS);
		return timer->id;
	}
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

	if (listing->n == listing->room) {
		size_t room = listing->room ? 2 * listing->room : 16;
		struct kv_lease *leases =
			cell_arena_alloc(listing->arena, room * sizeof *leases);

		if (!leases)
			return -ENOMEM;
		if (listing->n)
			memcpy(leases, listing->leases, listing->n * sizeof *leases);
		listing->leases = leases;
		listing->room = room;
	}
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
