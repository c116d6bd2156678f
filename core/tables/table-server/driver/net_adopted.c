/*
 * An adopted row is stored at once, and a cascade of Cell's tables only at the commit. That
 * cascade must not take a row which was written behind the deletion. Pure.
 */
#include "apply.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>

#define ANCESTORS_MAX 1000

/* A write refers to ANCESTOR, which was deleted before it, or to a row below that. */
struct net_late {
	struct net_late *next;
	const struct driver_write *write;
	const struct net_row *ancestor;
};

struct ancestor {
	const struct driver_view *view;
	const struct value *values;
};

/* The row of WRITE comes first. */
struct climb {
	const struct driver_write *write;
	struct ancestor *all;
	size_t n, at;
};

static int ancestor_add(struct applying *a, struct climb *climb, struct ancestor row)
{
	for (size_t i = 0; i < climb->n; i++)
		if (climb->all[i].view == row.view &&
		    driver_key_compare(row.view->schema->keys, climb->all[i].values,
				       row.values) == 0)
			return 0;
	if (climb->n == ANCESTORS_MAX)
		return cell_fail(a->env->err, CELL_FAILED_PRECONDITION,
				 "a row of %s has over %d rows above it: write it before the "
				 "deletions of the transaction",
				 climb->write->view->name, ANCESTORS_MAX);
	if (!array_push(a->env->arena, climb->all, climb->n))
		return no_memory(a->env->err, "the parents of %s", row.view->name);
	climb->all[climb->n - 1] = row;
	return 0;
}

static int late_add(struct applying *a, const struct driver_write *write,
		    const struct net_row *ancestor)
{
	struct net_late *it = cell_arena_alloc(a->env->arena, sizeof *it);

	if (!it)
		return no_memory(a->env->err, "a row of %s", write->view->name);
	*it = (struct net_late){ .next = a->late, .write = write, .ancestor = ancestor };
	a->late = it;
	return 0;
}

static int on_parent(struct applying *a, const struct link *link, void *userdata)
{
	struct climb *climb = userdata;
	const struct value *value = &climb->all[climb->at].values[link->column];
	struct ancestor parent = { .view = link->parent };
	const struct net_row *deleted = NULL;
	struct driver_row stored = { 0 };
	struct net_search search;
	int r;

	if (value->kind == VALUE_NULL || link->on_delete == TABLE_ON_DELETE_RESTRICT ||
	    (climb->at && link->on_delete != TABLE_ON_DELETE_CASCADE))
		return 0;
	r = link_parents(a, link, value, &search);
	for (const struct net_row *row; !r && (row = net_next(a, &search));) {
		if (net_matches(&search, row->after))
			parent.values = row->after;
		else if (!row->after && net_matches(&search, row->stored))
			deleted = row;
	}
	if (!r && !parent.values && deleted)
		return late_add(a, climb->write, deleted);
	if (!r && !parent.values)
		r = a->txn->get(a->txn, link->parent, link->key, search.values, &stored);
	if (!r && stored.values)
		parent.values = stored.values;
	return r || !parent.values ? r : ancestor_add(a, climb, parent);
}

int net_late_note(struct applying *a, const struct driver_write *write)
{
	struct climb climb = { .write = write };
	int r = ancestor_add(a, &climb,
			     (struct ancestor){ .view = write->view,
						.values = write->values });

	for (; !r && climb.at < climb.n; climb.at++)
		r = links_from(a, climb.all[climb.at].view, on_parent, &climb);
	return r;
}

int net_late_check(struct applying *a)
{
	for (; a->late; a->late = a->late->next) {
		const struct driver_write *write = a->late->write;
		const struct net_row *ancestor = a->late->ancestor;

		if (!ancestor->after && ancestor->write < write)
			return cell_fail(a->env->err, CELL_FAILED_PRECONDITION,
					 "%s with %s refers to a %s that the transaction has "
					 "deleted, or to a row below that",
					 write->view->name,
					 driver_write_print(a->commit, write),
					 ancestor->view->name);
	}
	return 0;
}
