#include "search.h"

#include <stdlib.h>
#include <string.h>

static unsigned score_of(const struct snapshot_row *row, const struct strings *words)
{
	unsigned score = 0;

	for (size_t i = 0; i < words->n; i++)
		if (!strcasecmp(row->name, words->items[i]))
			score += 4;
		else if (strcasestr(row->name, words->items[i]))
			score += 2;
		else if (strcasestr(row->keywords, words->items[i]))
			score += 1;
	return score;
}

static int best_first(const void *a, const void *b)
{
	const struct hit *left = a, *right = b;

	if (left->score != right->score)
		return left->score > right->score ? -1 : 1;
	return strcmp(left->row.name, right->row.name) ?: strcmp(left->index, right->index);
}

static void hits_add(struct hits *hits, const struct index *index,
		     const struct strings *words)
{
	size_t n;
	const struct snapshot_row *rows = snapshot_search(index->snapshot, words, &n);

	for (size_t i = 0; i < n; i++)
		if (rows[i].version[0])
			array_add(hits->items, hits->n,
				  (struct hit){ rows[i], index->name,
						score_of(&rows[i], words) });
}

struct hits indexes_search(const struct indexes *indexes, const struct strings *words)
{
	struct hits hits = { 0 };

	for (size_t i = 0; i < indexes->n; i++)
		hits_add(&hits, &indexes->items[i], words);
	if (hits.n)
		qsort(hits.items, hits.n, sizeof *hits.items, best_first);
	return hits;
}
