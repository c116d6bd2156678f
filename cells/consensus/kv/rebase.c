#include "rebase.h"

#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* A clock before this time, in 2005, was never set. */
#define CLOCK_MIN_US (UINT64_C(1) << 50)
/* The leap if the clock is behind. */
#define LEAP UINT64_C(1000000000)
/* As in cell-coord(8). */
#define LOCKS "coord/lock/"

struct waiting_lease {
	uint64_t lease, ttl_ms;
	bool has_lock, is_emitted;
};

uint64_t kv_rebase_revision(uint64_t last, uint64_t now_us)
{
	return now_us > MAX(last, CLOCK_MIN_US) ? now_us : last + LEAP;
}

static struct waiting_lease *leases_of(const struct kv_rebase *rebase, size_t *ret_n)
{
	*ret_n = rebase->leases.used / sizeof(struct waiting_lease);
	return (void *)rebase->leases.bytes;
}

static int by_id(const void *a, const void *b)
{
	const struct waiting_lease *x = a, *y = b;

	return (x->lease > y->lease) - (x->lease < y->lease);
}

static int lease_emit(struct kv_rebase *rebase, struct waiting_lease *lease)
{
	const struct kv_backup_item item = {
		.kind = KV_BACKUP_LEASE,
		.lease = { .lease = lease->lease, .ttl_ms = lease->ttl_ms },
	};

	if (lease->is_emitted)
		return 0;
	lease->is_emitted = true;
	return rebase->emit(rebase->userdata, &item);
}

static int start_take(struct kv_rebase *rebase, struct kv_backup_item item)
{
	rebase->revision = MAX(item.revision, 1);
	item.revision = kv_rebase_revision(item.revision, rebase->now_us);
	return rebase->emit(rebase->userdata, &item);
}

static int lease_take(struct kv_rebase *rebase, const struct kv_lease *lease,
		      struct cell_error *err)
{
	const struct waiting_lease waiting = { .lease = lease->lease,
					       .ttl_ms = lease->ttl_ms };

	if (rebase->has_pairs)
		return kv_backup_damaged(err);
	return kv_buffer_add(&rebase->leases, &waiting, sizeof waiting)
		       ? 0
		       : no_memory(err, "the leases of a backup");
}

static int pair_take(struct kv_rebase *rebase, const struct kv_backup_item *item,
		     struct cell_error *err)
{
	const struct kv_pair *pair = &item->pair;
	struct waiting_lease wanted = { .lease = pair->lease }, *lease = NULL;
	size_t n;
	struct waiting_lease *leases = leases_of(rebase, &n);
	int r;

	if (n && !rebase->has_pairs)
		qsort(leases, n, sizeof *leases, by_id);
	rebase->has_pairs = true;
	if (n && pair->lease)
		lease = bsearch(&wanted, leases, n, sizeof *leases, by_id);
	if (pair->modified > rebase->revision || (pair->lease && !lease))
		return kv_backup_damaged(err);
	if (lease && pair->n_key >= strlen(LOCKS) &&
	    memcmp(pair->key, LOCKS, strlen(LOCKS)) == 0) {
		lease->has_lock = true;
		return 0;
	}
	r = lease ? lease_emit(rebase, lease) : 0;
	return r ? r : rebase->emit(rebase->userdata, item);
}

/* A holder that could renew its lease would believe that it still has the lock. */
static int end_take(struct kv_rebase *rebase, const struct kv_backup_item *item)
{
	size_t n;
	struct waiting_lease *leases = leases_of(rebase, &n);
	int r = 0;

	rebase->has_ended = true;
	for (size_t i = 0; r == 0 && i < n; i++)
		if (!leases[i].has_lock)
			r = lease_emit(rebase, &leases[i]);
	return r ? r : rebase->emit(rebase->userdata, item);
}

int kv_rebase_take(struct kv_rebase *rebase, const struct kv_backup_item *item,
		   struct cell_error *err)
{
	if (rebase->has_ended || !rebase->revision != (item->kind == KV_BACKUP_START))
		return kv_backup_damaged(err);
	switch (item->kind) {
	case KV_BACKUP_START: return start_take(rebase, *item);
	case KV_BACKUP_LEASE: return lease_take(rebase, &item->lease, err);
	case KV_BACKUP_PAIR: return pair_take(rebase, item, err);
	default: return end_take(rebase, item);
	}
}

void kv_rebase_deinit(struct kv_rebase *rebase)
{
	kv_buffer_deinit(&rebase->leases);
}
