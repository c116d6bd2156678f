#include "index.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* So many bytes are looked through for an entry, unless it has more itself. */
#define RUN_BYTES 4096

void wal_index_deinit(struct wal_index *index)
{
	free(index->runs);
	free(index->terms);
	*index = (struct wal_index){ 0 };
}

/* Room for MORE behind N of SIZE bytes. */
static int reserve(void **items, size_t *room, size_t n, size_t more, size_t size)
{
	size_t wanted = *room ? *room : 8;
	void *grown;

	while (wanted < n + more)
		wanted *= 2;
	if (wanted == *room)
		return 0;
	grown = realloc(*items, wanted * size);
	if (!grown)
		return -ENOMEM;
	*items = grown;
	*room = wanted;
	return 0;
}

static int reserve_more(struct wal_index *index)
{
	int r = reserve((void **)&index->runs, &index->room_runs, index->n_runs, 2,
			sizeof *index->runs);

	return r < 0 ? r
		     : reserve((void **)&index->terms, &index->room_terms, index->n_terms, 1,
			       sizeof *index->terms);
}

/* How many runs begin at or before ENTRY. */
static size_t runs_up_to(const struct wal_index *index, uint64_t entry)
{
	size_t low = 0, high = index->n_runs;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (index->runs[middle].index <= entry)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static size_t terms_up_to(const struct wal_index *index, uint64_t entry)
{
	size_t low = 0, high = index->n_terms;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (index->terms[middle].from <= entry)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* Whether the run BEFORE can take ENTRY, too. */
static bool extends(const struct wal_index *index, const struct wal_run *before,
		    uint64_t entry, uint64_t place, uint32_t bytes, uint64_t from)
{
	return before->index + before->n == entry && before->place >= from &&
	       before->place >= index->closed && before->place < place &&
	       before->place >> 32 == place >> 32 &&
	       place + bytes - before->place <= RUN_BYTES;
}

/* ENTRY, which no run has, becomes the last of the first K runs, or one of its own. */
static void put(struct wal_index *index, size_t k, uint64_t entry, uint64_t place,
		uint32_t bytes, uint64_t from)
{
	struct wal_run *before = k ? &index->runs[k - 1] : NULL;

	if (before && extends(index, before, entry, place, bytes, from)) {
		uint32_t span = (uint32_t)(place - before->place) + bytes;

		index->bytes += span - before->bytes;
		before->bytes = span;
		before->n++;
		return;
	}
	memmove(index->runs + k + 1, index->runs + k,
		(index->n_runs - k) * sizeof *index->runs);
	index->runs[k] = (struct wal_run){ entry, place, 1, bytes };
	index->n_runs++;
	index->bytes += bytes;
}

/* Terms never fall, so those on both sides of ENTRY say enough about all others. */
static void put_term(struct wal_index *index, uint64_t entry, uint64_t term)
{
	size_t k = terms_up_to(index, entry);

	if (k && index->terms[k - 1].term == term)
		return;
	if (k < index->n_terms && index->terms[k].term == term) {
		index->terms[k].from = entry;
		return;
	}
	memmove(index->terms + k + 1, index->terms + k,
		(index->n_terms - k) * sizeof *index->terms);
	index->terms[k] = (struct wal_term){ entry, term };
	index->n_terms++;
}

static void drop_runs(struct wal_index *index, size_t at, size_t n)
{
	for (size_t i = at; i < at + n; i++)
		index->bytes -= index->runs[i].bytes;
	index->n_runs -= n;
	memmove(index->runs + at, index->runs + at + n,
		(index->n_runs - at) * sizeof *index->runs);
}

int wal_index_add(struct wal_index *index, uint64_t term, uint64_t place, uint32_t bytes,
		  uint64_t from)
{
	uint64_t entry = index->last + 1;

	if (reserve_more(index) < 0)
		return -ENOMEM;
	put_term(index, entry, term);
	put(index, index->n_runs, entry, place, bytes, from);
	index->last = entry;
	return 0;
}

int wal_index_carry(struct wal_index *index, uint64_t entry, uint64_t term, uint64_t place,
		    uint32_t bytes, uint64_t from)
{
	size_t k = runs_up_to(index, entry);
	struct wal_run *run;

	if (entry < index->first || entry > index->last)
		return 0;
	if (reserve_more(index) < 0)
		return -ENOMEM;
	put_term(index, entry, term);
	run = k ? &index->runs[k - 1] : NULL;
	if (run && entry - run->index < run->n) {
		struct wal_run rest = *run;

		rest.n -= (uint32_t)(entry - run->index) + 1;
		rest.index = entry + 1;
		run->n = (uint32_t)(entry - run->index);
		if (rest.n) {
			memmove(run + 2, run + 1, (index->n_runs - k) * sizeof *run);
			run[1] = rest;
			index->n_runs++;
			index->bytes += rest.bytes;
		}
		if (!run->n)
			drop_runs(index, --k, 1);
	}
	put(index, k, entry, place, bytes, from);
	return 0;
}

void wal_index_truncate(struct wal_index *index, uint64_t from, uint64_t place)
{
	size_t k;

	if (from > index->last)
		return;
	if (from < index->first)
		from = index->first;
	k = runs_up_to(index, from - 1);
	drop_runs(index, k, index->n_runs - k);
	if (k && index->runs[k - 1].index + index->runs[k - 1].n > from)
		index->runs[k - 1].n = (uint32_t)(from - index->runs[k - 1].index);
	index->n_terms = terms_up_to(index, from - 1);
	index->last = from - 1;
	index->closed = place;
}

void wal_index_compact(struct wal_index *index, uint64_t first, uint64_t before_term)
{
	size_t k;

	if (first < index->first)
		return;
	for (k = 0; k < index->n_runs && index->runs[k].index + index->runs[k].n <= first;)
		k++;
	drop_runs(index, 0, k);
	k = terms_up_to(index, first);
	if (k > 1) {
		index->n_terms -= k - 1;
		memmove(index->terms, index->terms + k - 1,
			index->n_terms * sizeof *index->terms);
	}
	index->first = first;
	index->before_term = before_term;
	if (index->last < first - 1)
		index->last = first - 1;
	if (index->last < first)
		index->n_terms = 0;
}

void wal_index_reset(struct wal_index *index, uint64_t last, uint64_t term, uint64_t place)
{
	drop_runs(index, 0, index->n_runs);
	index->n_terms = 0;
	index->first = last + 1;
	index->last = last;
	index->before_term = term;
	index->closed = place;
}

const struct wal_run *wal_index_find(const struct wal_index *index, uint64_t entry)
{
	size_t k = runs_up_to(index, entry);
	const struct wal_run *run = k ? &index->runs[k - 1] : NULL;

	if (!run || entry < index->first || entry - run->index >= run->n)
		return NULL;
	return run;
}

uint64_t wal_index_term(const struct wal_index *index, uint64_t entry)
{
	size_t k;

	if (entry == index->first - 1)
		return index->before_term;
	if (entry < index->first || entry > index->last)
		return 0;
	k = terms_up_to(index, entry);
	return k ? index->terms[k - 1].term : 0;
}

uint64_t wal_index_needs(const struct wal_index *index)
{
	uint64_t oldest = UINT64_MAX;

	for (size_t i = 0; i < index->n_runs; i++)
		if (index->runs[i].place >> 32 < oldest)
			oldest = index->runs[i].place >> 32;
	return oldest;
}

bool wal_index_is_whole(const struct wal_index *index)
{
	uint64_t next = index->first;

	for (size_t i = 0; i < index->n_runs; i++) {
		if (index->runs[i].index > next)
			return false;
		next = index->runs[i].index + index->runs[i].n;
	}
	return next == index->last + 1 && (index->last < index->first || index->n_terms) &&
	       (!index->n_terms || index->terms[0].from <= index->first);
}
