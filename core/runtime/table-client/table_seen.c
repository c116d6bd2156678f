#include "tables.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* Sets. */
#define SEEN_FIRST 8u
/* What is kept for the next call. */
#define SEEN_KEPT 256u

/* Where HASH is, or would be. */
static struct seen_set *set_of(const struct seen *seen, uint64_t hash)
{
	return &seen->sets[hash & (seen->n_sets - 1)];
}

static struct seen_row *find(const struct seen *seen, uint64_t hash)
{
	struct seen_set *set;

	if (!seen->n_sets)
		return NULL;
	set = set_of(seen, hash);
	for (unsigned i = 0; i < SEEN_WAYS; i++)
		if (set->rows[i].hash == hash)
			return &set->rows[i];
	return NULL;
}

bool table_seen_find(const struct seen *seen, uint64_t hash, uint64_t *ret_version)
{
	const struct seen_row *row = hash == seen->last.hash ? &seen->last : find(seen, hash);

	if (row)
		*ret_version = row->version;
	return row != NULL;
}

void table_seen_update(struct seen *seen, uint64_t hash, uint64_t version)
{
	struct seen_row *row = hash == seen->last.hash ? &seen->last : find(seen, hash);

	if (row)
		row->version = version;
}

/* Put ROW first in SET. It replaces its older self, or else the oldest row. */
static inline void set_add(struct seen_set *set, struct seen_row row)
{
	uint64_t hash = row.hash;

#pragma GCC unroll 4
	for (unsigned i = 0; i < SEEN_WAYS; i++) {
		struct seen_row older = set->rows[i];

		set->rows[i] = row;
		if (older.hash == hash)
			return;
		row = older;
	}
}

/* A set becomes two, neither of which has more than it had. */
static __attribute__((noinline)) int grow(struct seen *seen)
{
	uint32_t n = seen->n_sets ? seen->n_sets * 2 : SEEN_FIRST;
	struct seen more = { .n_sets = n, .last = seen->last };

	more.sets = aligned_alloc(sizeof *more.sets, n * sizeof *more.sets);
	if (!more.sets)
		return -ENOMEM;
	memset(more.sets, 0, n * sizeof *more.sets);
	for (uint32_t i = 0; i < seen->n_sets; i++)
		for (unsigned way = SEEN_WAYS; way-- > 0;) {
			const struct seen_row *row = &seen->sets[i].rows[way];

			if (row->hash)
				set_add(set_of(&more, row->hash), *row);
		}
	free(seen->sets);
	*seen = more;
	return 0;
}

/* Whether adding HASH would push out another row. */
static bool is_full(const struct seen *seen, uint64_t hash)
{
	return !seen->n_sets ||
	       (set_of(seen, hash)->rows[SEEN_WAYS - 1].hash && !find(seen, hash));
}

/* A row enters its set one call later, when the processor has fetched that set from memory.
 */
int table_seen_note(struct seen *seen, uint64_t hash, uint64_t version)
{
	struct seen_row before = seen->last;

	if (before.hash) {
		while (seen->n_sets < TABLE_SEEN_MAX / SEEN_WAYS &&
		       is_full(seen, before.hash))
			if (grow(seen) < 0)
				return -ENOMEM;
		set_add(set_of(seen, before.hash), before);
		__builtin_prefetch(set_of(seen, hash), 1);
	}
	seen->last = (struct seen_row){ .hash = hash, .version = version };
	return 0;
}

void table_seen_free(struct seen *seen)
{
	free(seen->sets);
	*seen = (struct seen){ 0 };
}

void table_seen_clear(struct seen *seen)
{
	if (seen->n_sets > SEEN_KEPT)
		table_seen_free(seen);
	else if (seen->n_sets)
		memset(seen->sets, 0, seen->n_sets * sizeof *seen->sets);
	seen->last.hash = 0;
}
