#include "index.h"

#include <cell/internal/array.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* The limit of a run of several entries: a read searches it from its start. */
#define RUN_BYTES 4096

void wal_index_deinit(struct wal_index *index)
{
	free(index->runs);
	free(index->terms);
	*index = (struct wal_index){ 0 };
}

static bool reserve_more(struct wal_index *index)
{
	return array_reserve(index->runs, index->room_runs, index->n_runs + 2) &&
	       array_reserve(index->terms, index->room_terms, index->n_terms + 1);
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
		    uint64_t entry, struct wal_spot spot)
{
	return before->index + before->n == entry && before->place >= spot.page &&
	       before->place >= index->closed &&
	       spot.place + spot.bytes - before->place <= RUN_BYTES;
}

static void insert_run(struct wal_index *index, size_t at, struct wal_run run)
{
	memmove(index->runs + at + 1, index->runs + at, (index->n_runs - at) * sizeof run);
	index->runs[at] = run;
	index->n_runs++;
	index->bytes += run.bytes;
	if (index->needs > wal_place_file(run.place))
		index->needs = wal_place_file(run.place);
}

/* ENTRY follows the first K runs: add it to the last of them, or start a new one. */
static void put(struct wal_index *index, size_t k, uint64_t entry, struct wal_spot spot)
{
	struct wal_run *before = k ? &index->runs[k - 1] : NULL;
	uint32_t span;

	if (!before || !extends(index, before, entry, spot)) {
		insert_run(index, k, (struct wal_run){ entry, spot.place, 1, spot.bytes });
		return;
	}
	span = (uint32_t)(spot.place - before->place) + spot.bytes;
	index->bytes += span - before->bytes;
	before->bytes = span;
	before->n++;
}

/* Carried entries come in any order. Terms never fall, so each term needs only its start. */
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
	if (!n)
		return;
	index->needs = 0;
	for (size_t i = at; i < at + n; i++)
		index->bytes -= index->runs[i].bytes;
	index->n_runs -= n;
	memmove(index->runs + at, index->runs + at + n,
		(index->n_runs - at) * sizeof *index->runs);
}

int wal_index_add(struct wal_index *index, uint64_t term, struct wal_spot spot)
{
	if (!reserve_more(index))
		return -ENOMEM;
	index->last++;
	put_term(index, index->last, term);
	put(index, index->n_runs, index->last, spot);
	return 0;
}

/* Take ENTRY out of its run, if it has one. */
static void take_out(struct wal_index *index, uint64_t entry)
{
	size_t k = runs_up_to(index, entry);
	struct wal_run rest, *run = k ? &index->runs[k - 1] : NULL;

	if (!run || entry - run->index >= run->n)
		return;
	rest = *run;
	run->n = (uint32_t)(entry - run->index);
	rest.n -= run->n + 1;
	rest.index = entry + 1;
	if (rest.n && run->n)
		insert_run(index, k, rest);
	else if (rest.n)
		*run = rest;
	else if (!run->n)
		drop_runs(index, k - 1, 1);
}

int wal_index_carry(struct wal_index *index, uint64_t entry, uint64_t term,
		    struct wal_spot spot)
{
	if (!reserve_more(index))
		return -ENOMEM;
	put_term(index, entry, term);
	take_out(index, entry);
	put(index, runs_up_to(index, entry), entry, spot);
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

	for (k = 0; k < index->n_runs && index->runs[k].index + index->runs[k].n <= first;)
		k++;
	drop_runs(index, 0, k);
	if (index->n_runs && index->runs[0].index < first) {
		index->runs[0].n -= (uint32_t)(first - index->runs[0].index);
		index->runs[0].index = first;
	}
	k = terms_up_to(index, first);
	if (k > 1) {
		index->n_terms -= k - 1;
		memmove(index->terms, index->terms + k - 1,
			index->n_terms * sizeof *index->terms);
	}
	index->first = first;
	index->before_term = before_term;
	if (index->last < first)
		index->n_terms = 0;
}

void wal_index_reset(struct wal_index *index, uint64_t last, uint64_t term)
{
	drop_runs(index, 0, index->n_runs);
	index->n_terms = 0;
	index->first = last + 1;
	index->last = last;
	index->before_term = term;
}

const struct wal_run *wal_index_find(const struct wal_index *index, uint64_t entry)
{
	size_t k = runs_up_to(index, entry);
	const struct wal_run *run = k ? &index->runs[k - 1] : NULL;

	if (!run || entry - run->index >= run->n)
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

const struct wal_run *wal_index_in_file(const struct wal_index *index, uint64_t file,
					uint64_t after)
{
	for (size_t i = runs_up_to(index, after); i < index->n_runs; i++)
		if (wal_place_file(index->runs[i].place) == file)
			return &index->runs[i];
	return NULL;
}

uint64_t wal_index_needs(struct wal_index *index)
{
	if (index->needs)
		return index->needs;
	index->needs = UINT64_MAX;
	for (size_t i = 0; i < index->n_runs; i++)
		if (wal_place_file(index->runs[i].place) < index->needs)
			index->needs = wal_place_file(index->runs[i].place);
	return index->needs;
}

bool wal_index_is_whole(const struct wal_index *index)
{
	uint64_t next = index->first;

	for (size_t i = 0; i < index->n_runs; i++) {
		if (index->runs[i].index > next)
			return false;
		next = index->runs[i].index + index->runs[i].n;
	}
	return next == index->last + 1;
}
