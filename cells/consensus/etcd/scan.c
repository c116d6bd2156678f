#include "scan.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "methods.h"

#define PAGE_BYTES ((size_t)1 << 20)
/* So many of the largest values fit into one answer. */
#define PAGE_SAFE 4
/* A page has at most so many times the keys of the last one: larger values may follow. */
#define PAGE_GROWTH 8

#define SORT_BY_VALUE 4

/* Move the span behind the present page. Returns how many keys the next one should have. */
static uint64_t page_turn(struct scan *scan)
{
	const struct etcd_range_reply *page = &scan->page;
	struct etcd_key *from = &scan->span.key;
	size_t n = page->n_pairs, bytes = 1;

	if (!n)
		return scan->wanted ? MIN(scan->wanted, SCAN_FIRST_PAGE) : SCAN_FIRST_PAGE;
	for (size_t i = 0; i < n; i++)
		bytes += sizeof *page->pairs + page->pairs[i].n_key + page->pairs[i].n_value;
	/* job_pair() has checked its length. */
	from->len = page->pairs[n - 1].n_key;
	memcpy(from->at, page->pairs[n - 1].key, from->len);
	from->at[from->len++] = 0;
	return MIN(PAGE_GROWTH * n, PAGE_BYTES * n / bytes + 1);
}

static int by_key(const void *a, const void *b)
{
	const struct etcd_pair *x = a, *y = b;

	return kv_bytes_order((struct cell_store_bytes){ x->key, x->n_key },
			      (struct cell_store_bytes){ y->key, y->n_key });
}

static bool may_lack_leases(const struct etcd_range_reply *page)
{
	for (size_t i = 0; i < page->n_pairs; i++)
		if (page->pairs[i].lease)
			return false;
	return page->n_pairs;
}

/*
 * etcd 3.7 takes keys without values from its index, which has no leases. To sort by value it
 * must read the whole pairs. That order cannot be paged, so this reads the page's keys again.
 */
static int page_add_leases(struct scan *scan, struct etcd_range range)
{
	const struct etcd_pair *last = &scan->page.pairs[scan->page.n_pairs - 1];
	uint8_t *end = cell_arena_calloc(&scan->arena, last->n_key + 1, 1);
	struct etcd_range_reply again;
	int r;

	if (!end)
		return no_memory(cell_error_slot(scan->job->call), "a key");
	range.end = memcpy(end, last->key, last->n_key);
	range.n_end = last->n_key + 1;
	range.limit = 0;
	range.revision = scan->revision;
	range.sort_by = SORT_BY_VALUE;
	r = job_read(scan->job, &range, &scan->arena, &again);
	if (r < 0 || !again.n_pairs)
		return r;
	qsort((void *)again.pairs, again.n_pairs, sizeof *again.pairs, by_key);
	scan->page.pairs = again.pairs;
	scan->page.n_pairs = again.n_pairs;
	return 0;
}

static int page_read(struct scan *scan)
{
	uint64_t limit = page_turn(scan);
	struct etcd_range range = { ETCD_SPAN(&scan->span), .limit = limit,
				    .revision = scan->revision, .stale = scan->stale,
				    .keys_only = scan->keys_only };
	int r;

	cell_arena_reset(&scan->arena);
	scan->at = 0;
	r = job_read(scan->job, &range, &scan->arena, &scan->page);
	if (r == -EMSGSIZE) {
		range.limit = PAGE_SAFE;
		r = job_read(scan->job, &range, &scan->arena, &scan->page);
	}
	if (r == 0 && !scan->revision)
		scan->revision = scan->page.header->revision;
	if (r == 0 && scan->keys_only && scan->needs_leases && may_lack_leases(&scan->page))
		r = page_add_leases(scan, range);
	return r == CELL_OUT_OF_RANGE ? CELL_ABORTED : r;
}

bool scan_next(struct scan *scan, struct kv_pair *ret_pair)
{
	if (scan->at == scan->page.n_pairs && (!scan->page.header || scan->page.more))
		scan->error = page_read(scan);
	if (scan->error || scan->at == scan->page.n_pairs)
		return false;
	scan->error = job_pair(scan->job, &scan->page.pairs[scan->at++], ret_pair);
	return !scan->error;
}

bool scan_has_more(const struct scan *scan)
{
	return scan->at < scan->page.n_pairs || scan->page.more;
}

void scan_deinit(struct scan *scan)
{
	cell_arena_deinit(&scan->arena);
}

int etcd_range(struct job *job, const struct kv_range_request *in, struct kv_range_reply *out)
{
	cell_cleanup(scan_deinit) struct scan scan = { .job = job,
						       .wanted = in->limit,
						       .keys_only = in->keys_only,
						       .needs_leases = true,
						       .stale = in->stale };
	struct kv_pairs pairs = { .arena = cell_arena(job->call), .max_bytes = KV_REPLY_MAX };
	struct cell_error *err = cell_error_slot(job->call);
	struct kv_span span;
	struct kv_pair pair;
	int r = kv_span_check(in->key, in->n_key, in->end, in->n_end, in->prefix, &span, err);

	if (r < 0)
		return r;
	job_span(job, &span, &scan.span);
	while (!pairs.more && scan_next(&scan, &pair)) {
		if (kv_pairs_add(&pairs, &pair, false) < 0)
			return no_memory(err, "an answer");
		if (pairs.n == in->limit)
			pairs.more = scan_has_more(&scan);
	}
	*out = (struct kv_range_reply){ .n_pairs = pairs.n,
					.pairs = pairs.items,
					.revision = scan.revision + job->base.offset,
					.more = pairs.more };
	return scan.error;
}
