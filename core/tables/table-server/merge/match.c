/*
 * The items of a list have no identity, so they are known by their values. The list's
 * unchanged start and end come first, then the unchanged items between them, then the changed
 * ones. Twins are items that the program sees as equal. They may be stored differently.
 */
#include "inside.h"

#include <stdlib.h>

/* Limits the search for the origins of changed items. */
#define COMPARISONS_MAX (1u << 22)

struct item {
	const struct merge_node *seen;
	const struct merge_node *stored; /* NULL: it is of the new list */
	size_t index;
};

struct matching {
	const struct merge *merge;
	const struct merge_part *list;
	size_t n_old, n_new;
	size_t n_start, n_end; /* the unchanged items at each end */
	size_t *sources;       /* of each new item */
	bool *is_taken;        /* of each old one */
};

static const struct merge_node *old_item(const struct matching *m, size_t i)
{
	return &m->list->before->below[i];
}

static const struct merge_node *new_item(const struct matching *m, size_t i)
{
	return &m->list->after->below[i];
}

static const struct merge_node *stored_item(const struct matching *m, size_t i)
{
	return &m->list->stored->below[i];
}

static void take(struct matching *m, size_t index, size_t source)
{
	m->sources[index] = source;
	m->is_taken[source] = true;
}

static int refuse_unknown(const struct matching *m, const char *name)
{
	return cell_fail(m->merge->err, CELL_FAILED_PRECONDITION,
			 "%s: the write does not show which item keeps '%.63s', which the "
			 "struct lacks; add that member to the struct",
			 m->merge->column, name);
}

/* ---- unchanged items ---- */

static void ends_measure(struct matching *m)
{
	const size_t n = m->n_old < m->n_new ? m->n_old : m->n_new;
	size_t start = 0, end = 0;

	while (start < n && merge_node_equal(old_item(m, start), new_item(m, start)))
		start++;
	while (end < n && merge_node_equal(old_item(m, m->n_old - 1 - end),
					   new_item(m, m->n_new - 1 - end)))
		end++;
	/* Where both ends overlap, the change may be anywhere. */
	m->n_start = start < n - end ? start : n - end;
	m->n_end = end < n - start ? end : n - start;
	if (m->n_new >= m->n_old)
		return;
	/* A removed item may also be the twin beside it. */
	while (m->n_start &&
	       merge_node_equal(old_item(m, m->n_start - 1), old_item(m, m->n_start)))
		m->n_start--;
	while (m->n_end && merge_node_equal(old_item(m, m->n_old - m->n_end),
					    old_item(m, m->n_old - m->n_end - 1)))
		m->n_end--;
}

static void ends_match(struct matching *m)
{
	ends_measure(m);
	for (size_t i = 0; i < m->n_start; i++)
		take(m, i, i);
	for (size_t i = 1; i <= m->n_end; i++)
		take(m, m->n_new - i, m->n_old - i);
	for (size_t i = 0; m->n_old == m->n_new && i < m->n_old; i++)
		if (merge_node_equal(old_item(m, i), new_item(m, i)))
			take(m, i, i);
}

/* Twins are neighbours: first the old ones, then the new ones, each in their order. */
static int item_compare(const void *a, const void *b)
{
	const struct item *left = a, *right = b;
	const int order = merge_node_compare(left->seen, right->seen);

	if (order)
		return order;
	if (!left->stored != !right->stored)
		return left->stored ? -1 : 1;
	return (left->index > right->index) - (left->index < right->index);
}

struct twins {
	const struct item *old, *new;
	size_t n_old, n_new;
};

/* An unknown member must stay with its item, so no twin may be mistaken for another. */
static int unknown_check(const struct matching *m, const struct twins *twins)
{
	bool is_touched = false, differ = twins->n_new > twins->n_old;
	const char *name = NULL;

	for (const struct item *it = twins->old; it < twins->old + twins->n_old; it++) {
		is_touched |= it->index >= m->n_start && it->index < m->n_old - m->n_end;
		differ |= !merge_node_equal(it->stored, twins->old->stored);
		if (!name)
			name = merge_unknown_find(it->stored, m->list->old_shape);
	}
	if (name && differ && is_touched && twins->n_new)
		return refuse_unknown(m, name);
	return 0;
}

static int twins_match(struct matching *m, const struct twins *twins)
{
	const struct item *new = twins->new, *end = twins->new + twins->n_new;
	const struct merge_node *first = NULL;
	bool differ = false, has_kept = false, has_lost = false;

	for (const struct item *it = twins->old; it < twins->old + twins->n_old; it++) {
		if (m->is_taken[it->index])
			continue;
		if (!first)
			first = it->stored;
		differ |= !merge_node_equal(it->stored, first);
		while (new < end && m->sources[new->index] != MERGE_FRESH)
			new ++;
		if (new < end)
			take(m, new->index, it->index);
		has_kept |= new < end;
		has_lost |= new == end;
	}
	if (differ && has_kept && has_lost)
		return cell_fail(
			m->merge->err, CELL_FAILED_PRECONDITION,
			"%s: the write removes one of several items that read the same, "
			"but are stored differently; remove them all, and add the others "
			"in the next transaction",
			m->merge->column);
	return 0;
}

static int unchanged_match(struct matching *m)
{
	const size_t n = m->n_old + m->n_new;
	struct item *items = cell_arena_calloc(m->merge->arena, n + 1, sizeof *items);
	int r = 0;

	if (!items)
		return no_memory(m->merge->err, "%s", m->merge->column);
	for (size_t i = 0; i < m->n_old; i++)
		items[i] = (struct item){ .seen = old_item(m, i),
					  .stored = stored_item(m, i),
					  .index = i };
	for (size_t i = 0; i < m->n_new; i++)
		items[m->n_old + i] = (struct item){ .seen = new_item(m, i), .index = i };
	qsort(items, n, sizeof *items, item_compare);
	for (size_t i = 0; !r && i < n;) {
		struct twins twins = { .old = &items[i] };

		for (; i < n && merge_node_equal(items[i].seen, twins.old->seen); i++) {
			twins.n_old += items[i].stored != NULL;
			twins.n_new += items[i].stored == NULL;
		}
		twins.new = twins.old + twins.n_old;
		r = unknown_check(m, &twins) ?: twins_match(m, &twins);
	}
	return r;
}

/* ---- changed items ---- */

/* The old items that no new one is equal to. */
struct gone {
	size_t *indexes;
	size_t n;
	bool have_one_form; /* so it does not matter which of them an item comes from */
};

static int refuse_several(const struct matching *m)
{
	return cell_fail(m->merge->err, CELL_FAILED_PRECONDITION,
			 "%s: the write does not show which stored item each changed one "
			 "comes from; change one item of a list in each transaction",
			 m->merge->column);
}

/* The new item I comes from the one that has most of its values, and is fresh without any. */
static int origin_find(struct matching *m, const struct gone *gone, size_t i)
{
	bool is_tie = false;
	size_t most = 0;

	for (size_t k = 0; k < gone->n; k++) {
		const size_t source = gone->indexes[k];
		const size_t n = merge_count_shared(old_item(m, source), new_item(m, i));

		if (n > most) {
			most = n;
			m->sources[i] = source;
			is_tie = false;
		} else if (n && n == most) {
			is_tie |= !merge_form_is_same(stored_item(m, source),
						      stored_item(m, m->sources[i]));
		}
	}
	return is_tie || (most && m->merge->has_rounded) ? refuse_several(m) : 0;
}

static int changed_place(struct matching *m, const struct gone *gone, size_t n_changed)
{
	for (size_t i = 0; i < m->n_new; i++) {
		const bool is_in_place = i < m->n_old && !m->is_taken[i];
		int r;

		if (m->sources[i] != MERGE_FRESH)
			continue;
		if (new_item(m, i)->kind != MERGE_OBJECT) {
			m->sources[i] = is_in_place ? i : MERGE_FRESH;
			continue;
		}
		if (is_in_place && ((gone->n == 1 && n_changed == 1) ||
				    (gone->have_one_form && gone->n == n_changed))) {
			m->sources[i] = i;
			continue;
		}
		if (gone->n > COMPARISONS_MAX / n_changed)
			return refuse_several(m);
		r = origin_find(m, gone, i);
		if (r)
			return r;
	}
	return 0;
}

/* An edit and a replacement look alike. Only the first would keep an unknown member. */
static int changed_match(struct matching *m)
{
	struct gone gone = { .have_one_form = !m->merge->has_rounded };
	size_t n_changed = 0;

	for (size_t i = 0; i < m->n_new; i++)
		n_changed += m->sources[i] == MERGE_FRESH;
	if (!n_changed)
		return 0;
	gone.indexes = cell_arena_calloc(m->merge->arena, m->n_old + 1, sizeof *gone.indexes);
	if (!gone.indexes)
		return no_memory(m->merge->err, "%s", m->merge->column);
	for (size_t i = 0; i < m->n_old; i++) {
		const char *name;

		if (m->is_taken[i])
			continue;
		name = merge_unknown_find(stored_item(m, i), m->list->old_shape);
		if (name)
			return refuse_unknown(m, name);
		gone.indexes[gone.n++] = i;
		gone.have_one_form &= merge_form_is_same(stored_item(m, i),
							 stored_item(m, gone.indexes[0]));
	}
	return changed_place(m, &gone, n_changed);
}

int merge_match(const struct merge *merge, const struct merge_part *list, size_t **ret)
{
	struct matching m = {
		.merge = merge,
		.list = list,
		.n_old =
			list->before->n < list->stored->n ? list->before->n : list->stored->n,
		.n_new = list->after->n,
	};
	int r = 0;

	m.sources = cell_arena_calloc(merge->arena, m.n_new + 1, sizeof *m.sources);
	m.is_taken = cell_arena_calloc(merge->arena, m.n_old + 1, sizeof *m.is_taken);
	if (!m.sources || !m.is_taken)
		return no_memory(merge->err, "%s", merge->column);
	for (size_t i = 0; i < m.n_new; i++)
		m.sources[i] = MERGE_FRESH;
	if (merge->is_migration && m.n_old == m.n_new) {
		for (size_t i = 0; i < m.n_new; i++)
			take(&m, i, i);
	} else {
		ends_match(&m);
		r = unchanged_match(&m) ?: changed_match(&m);
	}
	if (!r)
		*ret = m.sources;
	return r;
}
