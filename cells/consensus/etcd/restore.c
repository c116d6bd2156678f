/*
 * A restore writes a new generation, which nobody sees until one transaction switches the
 * base to it. So a restore that fails changes nothing. The key `restore` lets only the latest
 * go on.
 *
 * etcd chooses the revisions of the keys. The base's offset makes the leap of rebase.h. Keys
 * with a lease are written last, one by one in the order of their creation, because programs
 * make queues of them.
 */
#include <cell/internal/clock.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "../kv/rebase.h"
#include "lease.h"
#include "methods.h"

/* Of one transaction. With one more value, it is still within etcd's default limits. */
#define BATCH_KEYS  64
#define BATCH_BYTES ((size_t)256 << 10)
/* Leases and their keys wait in memory. */
#define LEASED_BYTES_MAX ((size_t)32 << 20)

struct restore {
	struct job *job;
	struct job target; /* names the keys of the new generation */
	bool replaces, has_begun;
	struct kv_rebase rebase;
	uint64_t sum, keys;
	struct kv_buffer input;  /* the start of a piece */
	struct kv_buffer leases; /* struct kv_grant_request */
	struct kv_pairs batch, leased;
	struct cell_arena batch_arena, leased_arena;
	struct etcd_key claim;
	struct etcd_compare is_latest;
};

static struct cell_error *error_of(const struct restore *restore)
{
	return cell_error_slot(restore->job->call);
}

/* ---- Writing ---- */

static int overtaken(const struct restore *restore)
{
	return cell_fail(error_of(restore), CELL_ABORTED, "another restore has begun");
}

static int ops_send(struct restore *restore, const struct etcd_op *ops, size_t n)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct etcd_txn txn = {
		.n_compares = 1, .compares = &restore->is_latest, .n_then = n, .then = ops
	};
	struct etcd_txn_reply reply;
	int r = job_txn(restore->job, &txn, (struct etcd_request){ .arena = &arena }, &reply);

	return r == 0 && !reply.held ? overtaken(restore) : r;
}

static int pairs_put(struct restore *restore, const struct kv_pair *pairs, size_t n)
{
	struct etcd_key keys[BATCH_KEYS];
	struct etcd_put puts[BATCH_KEYS];
	struct etcd_op ops[BATCH_KEYS];
	int r;

	for (size_t i = 0; i < n; i++) {
		job_key(&restore->target, ETCD_KEYS, pairs[i].key, pairs[i].n_key, &keys[i]);
		puts[i] =
			(struct etcd_put){ ETCD_KEY(&keys[i]), .n_value = pairs[i].n_value,
					   .value = pairs[i].value, .lease = pairs[i].lease };
		ops[i] = (struct etcd_op){ .put = &puts[i] };
	}
	r = n ? ops_send(restore, ops, n) : 0;
	restore->keys += r == 0 ? n : 0;
	return r;
}

static int batch_put(struct restore *restore)
{
	int r = pairs_put(restore, restore->batch.items, restore->batch.n);

	cell_arena_reset(&restore->batch_arena);
	restore->batch =
		(struct kv_pairs){ .arena = &restore->batch_arena, .max_bytes = SIZE_MAX };
	return r;
}

static int lease_put(struct restore *restore, const struct kv_grant_request *grant)
{
	struct lease_mark mark;
	struct kv_lease lease;
	int r = etcd_lease_obtain(restore->job, grant, &lease);

	if (r < 0)
		return r;
	etcd_lease_mark(&restore->target, &lease, &mark);
	return ops_send(restore, &(struct etcd_op){ .put = &mark.put }, 1);
}

static int by_creation(const void *a, const void *b)
{
	const struct kv_pair *x = a, *y = b;

	return (x->created > y->created) - (x->created < y->created);
}

/* A short lease may end meanwhile (CELL_NOT_FOUND); its keys end with it. */
static int leased_put(struct restore *restore)
{
	struct kv_pairs *leased = &restore->leased;
	struct kv_grant_request grant;
	int r;

	for (size_t at = 0; at < restore->leases.used; at += sizeof grant) {
		memcpy(&grant, restore->leases.bytes + at, sizeof grant);
		r = lease_put(restore, &grant);
		if (r < 0 && r != CELL_NOT_FOUND)
			return r;
	}
	if (leased->n)
		qsort(leased->items, leased->n, sizeof *leased->items, by_creation);
	for (size_t i = 0; i < leased->n; i++) {
		r = pairs_put(restore, &leased->items[i], 1);
		if (r < 0 && r != CELL_NOT_FOUND)
			return r;
	}
	return 0;
}

/* ---- The generation ---- */

static int emptiness_check(struct restore *restore)
{
	struct etcd_range_reply reply;
	struct etcd_span keys;
	int r;

	if (restore->replaces)
		return 0;
	job_area(restore->job, ETCD_KEYS, &keys);
	r = job_read(restore->job,
		     &(struct etcd_range){ ETCD_SPAN(&keys), .count_only = true }, NULL,
		     &reply);
	if (r < 0 || !reply.count)
		return r;
	return cell_fail(error_of(restore), CELL_FAILED_PRECONDITION,
			 "the store has %" PRIu64 " keys, which would be replaced",
			 reply.count);
}

/* The revision of the claim is the number of the generation. */
static int generation_begin(struct restore *restore, uint64_t backup_revision)
{
	struct job *job = restore->job;
	const struct sighting *seen = &job->etcd->client.witness.seen;
	uint64_t now = 0, leap;
	int r = emptiness_check(restore);

	job_name(job, &restore->claim, "restore");
	r = r ? r : job_put(job, &(struct etcd_put){ ETCD_KEY(&restore->claim) }, &now);
	job->in_doubt = false; /* clients do not see the claim */
	if (r < 0)
		return r;
	restore->is_latest =
		(struct etcd_compare){ ETCD_KEY(&restore->claim),
				       .field = ETCD_FIELD_MODIFIED, .modified = now };
	restore->target = *job;
	restore->target.id = seen->id ? seen->id : witness_new_id();
	restore->target.base.generation = now;
	/* The store's own revisions may be later than the backup's. */
	leap = kv_rebase_revision(MAX(seen->revision, now + job->base.offset),
				  restore->rebase.now_us);
	restore->target.base.offset = MAX(backup_revision, leap) - now;
	restore->has_begun = true;
	return 0;
}

/* '0' follows '/'. */
static void generation_span(const struct job *job, struct etcd_span *ret_span)
{
	job_name(job, &ret_span->key, "data/%" PRIu64 "/", job->base.generation);
	job_name(job, &ret_span->end, "data/%" PRIu64 "0", job->base.generation);
}

/* If this fails too, the next restore clears it away. */
static void generation_drop(struct restore *restore)
{
	struct cell_error why = *error_of(restore);
	struct etcd_span all;

	generation_span(&restore->target, &all);
	const struct etcd_op ops[] = {
		{ .erase = &(struct etcd_delete){ ETCD_SPAN(&all) } },
		{ .erase = &(struct etcd_delete){ ETCD_KEY(&restore->claim) } },
	};

	(void)ops_send(restore, ops, 2);
	*error_of(restore) = why;
}

/* Write the base, and delete all other generations. Either branch ends by reading the base.
 */
static int switch_send(struct restore *restore, struct etcd_txn_reply *ret_reply)
{
	struct etcd_span kept, below, above, old;
	struct job *job = restore->job;
	struct base_guard guard;

	job_guard(&restore->target, &guard);
	job_area(job, ETCD_KEYS, &old);
	generation_span(&restore->target, &kept);
	job_name(job, &below.key, "data/");
	below.end = kept.key;
	above.key = kept.end;
	job_name(job, &above.end, "data0");

	const struct etcd_compare compares[] = {
		restore->is_latest,
		{ ETCD_SPAN(&old), .field = ETCD_FIELD_VERSION }, /* it is still empty */
	};
	const struct etcd_op ops[] = {
		{ .put = &(struct etcd_put){ ETCD_KEY(&guard.key),
					     .n_value = strlen(guard.value),
					     .value = (const uint8_t *)guard.value } },
		{ .put = &guard.stamp },
		{ .erase = &(struct etcd_delete){ ETCD_KEY(&restore->claim) } },
		{ .erase = &(struct etcd_delete){ ETCD_SPAN(&below) } },
		{ .erase = &(struct etcd_delete){ ETCD_SPAN(&above) } },
		{ .range = &guard.read },
	};
	const struct etcd_txn txn = {
		.n_compares = restore->replaces ? 1 : 2,
		.compares = compares,
		.n_then = sizeof ops / sizeof *ops,
		.then = ops,
		.n_otherwise = 1,
		.otherwise = &(struct etcd_op){ .range = &guard.read },
	};

	return job_txn(job, &txn, (struct etcd_request){ .is_change = true }, ret_reply);
}

static int generation_switch(struct restore *restore, struct kv_restored *out)
{
	struct job *job = restore->job;
	struct etcd_txn_reply reply;
	int r = switch_send(restore, &reply);

	/* etcd may report "no space" for a change that it has done. */
	job->in_doubt |= r == CELL_RESOURCE_EXHAUSTED;
	r = r ? r : job_base_check(job, reply.replies[reply.n_replies - 1].range);
	if (job->base.generation != restore->target.base.generation) {
		r = r ? r : emptiness_check(restore);
		return r ? r : overtaken(restore);
	}
	*out = (struct kv_restored){ .revision = job->base.modified + job->base.offset,
				     .keys = restore->keys };
	/* So that the next call finds the members in order again. */
	(void)etcd_client_verify(job->call, &job->etcd->client);
	return 0;
}

/* ---- Reading the backup ---- */

static int append(struct restore *restore, struct kv_buffer *buffer, const void *bytes,
		  size_t len)
{
	return kv_buffer_add(buffer, bytes, len) ? 0
						 : no_memory(error_of(restore), "a backup");
}

static int pair_take(struct restore *restore, const struct kv_pair *pair)
{
	struct kv_pairs *batch = &restore->batch;

	if (kv_pairs_add(pair->lease ? &restore->leased : batch, pair, false) < 0)
		return no_memory(error_of(restore), "a backup");
	return batch->n == BATCH_KEYS || batch->bytes >= BATCH_BYTES ? batch_put(restore) : 0;
}

static int item_take(void *userdata, const struct kv_backup_item *item)
{
	struct restore *restore = userdata;
	const struct kv_grant_request grant = { .lease = item->lease.lease,
						.ttl_ms = item->lease.ttl_ms };

	if (restore->leases.used + restore->leased.bytes > LEASED_BYTES_MAX)
		return cell_fail(error_of(restore), CELL_RESOURCE_EXHAUSTED,
				 "the backup has more than %zu MiB of keys with leases",
				 LEASED_BYTES_MAX >> 20);
	switch (item->kind) {
	case KV_BACKUP_START: return generation_begin(restore, item->revision);
	case KV_BACKUP_LEASE: return append(restore, &restore->leases, &grant, sizeof grant);
	case KV_BACKUP_PAIR: return pair_take(restore, &item->pair);
	default: return batch_put(restore);
	}
}

static int piece_take(struct restore *restore, struct cell_store_bytes piece)
{
	struct kv_backup_item item;
	struct cell_reader records;
	int r = kv_piece_open(piece, &records, error_of(restore));

	while (!r && !(r = kv_backup_read(&records, &restore->sum, &item, error_of(restore))))
		r = kv_rebase_take(&restore->rebase, &item, error_of(restore));
	return r == CELL_STORE_ABSENT ? 0 : r;
}

/* The client cuts the file anywhere. */
static int bytes_take(struct restore *restore, const struct kv_piece *in)
{
	struct kv_buffer *input = &restore->input;
	int r = in->n_data ? append(restore, input, in->data, in->n_data) : 0;
	size_t size;

	restore->replaces = in->replace;
	while (!r &&
	       !(r = kv_piece_size(input->bytes, input->used, &size, error_of(restore))) &&
	       size) {
		r = piece_take(restore, (struct cell_store_bytes){ input->bytes, size });
		input->used -= size;
		memmove(input->bytes, input->bytes + size, input->used);
	}
	return r;
}

static int restore_run(struct restore *restore, struct kv_piece_source *in,
		       struct kv_restored *out)
{
	const struct kv_piece *piece;
	int r = 0;

	while (!r && (piece = kv_piece_recv(in)))
		r = bytes_take(restore, piece);
	if (!r && (!restore->rebase.has_ended || restore->input.used))
		r = cell_fail(error_of(restore), CELL_DATA_LOSS, "the backup is cut short");
	r = r ? r : leased_put(restore);
	r = r ? r : generation_switch(restore, out);
	if (r < 0 && restore->has_begun)
		generation_drop(restore);
	/* Pieces were read, so it cannot start again. */
	return r == -ESTALE ? CELL_ABORTED : r;
}

int etcd_restore(struct job *job, struct kv_piece_source *in, struct kv_restored *out)
{
	struct restore restore = {
		.job = job,
		.rebase = { .now_us = clock_us(CLOCK_REALTIME),
			    .emit = item_take,
			    .userdata = &restore },
		.batch = { .arena = &restore.batch_arena, .max_bytes = SIZE_MAX },
		.leased = { .arena = &restore.leased_arena, .max_bytes = SIZE_MAX },
	};
	uint64_t now;
	int r;

	job->mends = true;
	r = job_revision(job, false, &now);
	r = r ? r : restore_run(&restore, in, out);
	kv_rebase_deinit(&restore.rebase);
	kv_buffer_deinit(&restore.input);
	kv_buffer_deinit(&restore.leases);
	cell_arena_deinit(&restore.batch_arena);
	cell_arena_deinit(&restore.leased_arena);
	return r;
}
