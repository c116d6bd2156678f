/*
 * A commit stores its cascades last, and the rows of adopted tables at once. The owner's
 * triggers must not notice that. This file finds where they could, by the tables that their
 * texts name. Pure.
 */
#include "apply.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>

/* An answer of the engine's `triggers_name`. */
struct net_naming {
	const struct driver_view *view, *table;
	unsigned firings;
	bool names;
};

/* A table that a cascade changes, and the triggers that this fires. */
struct below {
	const struct driver_view *view;
	unsigned firings;
};

/* The deletion of a row of VIEW changes the tables BELOW. */
struct net_cascade {
	struct net_cascade *next;
	const struct driver_view *view;
	struct below *below;
	size_t n_below;
	bool knows_reader;
	size_t last_reader; /* the turn of the last write whose triggers may see it, or 0 */
};

static int names(struct applying *a, const struct driver_view *view, unsigned firings,
		 const struct driver_view *table, bool *ret)
{
	struct net_naming it = { .view = view, .table = table, .firings = firings };
	int r;

	for (size_t i = 0; i < a->n_namings; i++) {
		const struct net_naming *known = &a->namings[i];

		if (known->view == view && known->table == table &&
		    known->firings == firings) {
			*ret = known->names;
			return 0;
		}
	}
	r = a->txn->triggers_name(a->txn, view, firings, table, &it.names);
	if (r)
		return r;
	if (!array_push(a->env->arena, a->namings, a->n_namings))
		return no_memory(a->env->err, "the triggers of %s", view->name);
	a->namings[a->n_namings - 1] = it;
	*ret = it.names;
	return 0;
}

static unsigned firings_of(const struct driver_write *write)
{
	if (driver_write_deletes(write))
		return FIRING_DELETE;
	if (write->told->kind == TABLE_WRITE_KIND_INSERT)
		return FIRING_INSERT;
	if (write->told->kind == TABLE_WRITE_KIND_PUT)
		return FIRING_INSERT | FIRING_UPDATE;
	return FIRING_UPDATE;
}

/* ---- the tables of a cascade ---- */

static int below_add(struct applying *a, const struct link *link, void *userdata)
{
	struct net_cascade *it = userdata;
	const bool deletes = link->on_delete == TABLE_ON_DELETE_CASCADE;
	const struct below below = { .view = link->child,
				     .firings = deletes ? FIRING_DELETE : FIRING_UPDATE };

	if (link->on_delete == TABLE_ON_DELETE_RESTRICT)
		return 0;
	for (size_t i = 0; i < it->n_below; i++)
		if (it->below[i].view == below.view && it->below[i].firings == below.firings)
			return 0;
	if (!array_push(a->env->arena, it->below, it->n_below))
		return no_memory(a->env->err, "the references of %s", it->view->name);
	it->below[it->n_below - 1] = below;
	return deletes ? links_to(a, link->child, below_add, it) : 0;
}

static int cascade_of(struct applying *a, const struct driver_view *view,
		      struct net_cascade **ret)
{
	struct net_cascade *it = a->cascades;

	while (it && it->view != view)
		it = it->next;
	*ret = it;
	if (it)
		return 0;
	it = cell_arena_alloc(a->env->arena, sizeof *it);
	if (!it)
		return no_memory(a->env->err, "the references of %s", view->name);
	*it = (struct net_cascade){ .next = a->cascades, .view = view };
	*ret = a->cascades = it;
	return links_to(a, view, below_add, it);
}

/* Whether the triggers of WRITE, or those of its cascade, name TABLE. */
static int write_names(struct applying *a, const struct driver_write *write,
		       const struct driver_view *table, bool *ret)
{
	struct net_cascade *cascade;
	int r = net_has_triggers(a, write, ret);

	if (!r && *ret)
		r = names(a, write->view, firings_of(write), table, ret);
	if (r || *ret || !driver_write_deletes(write))
		return r;
	r = cascade_of(a, write->view, &cascade);
	for (size_t i = 0; !r && !*ret && i < cascade->n_below; i++)
		r = names(a, cascade->below[i].view, cascade->below[i].firings, table, ret);
	return r;
}

/* *RET is a table of CASCADE that WRITE names, or NULL. */
static int write_names_below(struct applying *a, const struct driver_write *write,
			     const struct net_cascade *cascade,
			     const struct driver_view **ret)
{
	*ret = NULL;
	for (size_t i = 0; i < cascade->n_below; i++) {
		bool is_named;
		const int r = write_names(a, write, cascade->below[i].view, &is_named);

		if (r)
			return r;
		if (is_named) {
			*ret = cascade->below[i].view;
			break;
		}
	}
	return 0;
}

static int on_link(struct applying *a, const struct link *link, void *userdata)
{
	bool is_in_the_way = false;
	int r = 0;

	if (link->on_delete != TABLE_ON_DELETE_RESTRICT)
		r = link_is_in_the_way(a, link, userdata, &is_in_the_way);
	return r ?: is_in_the_way;
}

/* Returns 1 if ROW has children that a cascade changes. */
static int has_children(struct applying *a, struct net_row *row)
{
	if (row->followers)
		return 1;
	return links_to(a, row->view, on_link, row);
}

/* A trial has no cascade. So its read would show other work of a trigger than the commit. */
static int trial_check(struct applying *a, struct net_row *row)
{
	const int r =
		a->commit->is_trial && !row->view->is_adopted ? has_children(a, row) : 0;

	if (r <= 0)
		return r;
	return cell_fail(a->env->err, CELL_UNIMPLEMENTED,
			 "a trigger would see the children of a deleted %s, which stay until "
			 "the commit: delete it behind the reads and execs",
			 row->view->name);
}

/* ---- the triggers of later writes ---- */

/* A server deletes the parent only with its children, so a trigger may see either. */
static int reader_find(struct applying *a, struct net_cascade *cascade)
{
	int r = 0;

	cascade->knows_reader = true;
	for (size_t turn = a->commit->in->n_writes; !r && turn > 1; turn--) {
		const struct driver_write *write = &a->commit->writes[turn - 1];
		const struct driver_view *below = NULL;
		bool names_parent = false;

		if (apply_has_server(a))
			r = write_names(a, write, cascade->view, &names_parent);
		else
			r = write_names_below(a, write, cascade, &below);
		if (below || names_parent) {
			cascade->last_reader = turn;
			break;
		}
	}
	return r;
}

static int cascade_fires(struct applying *a, const struct net_cascade *cascade, bool *ret)
{
	int r = 0;

	for (size_t i = 0; !r && !*ret && i < cascade->n_below; i++)
		r = names(a, cascade->below[i].view, cascade->below[i].firings, NULL, ret);
	return r;
}

/* *RET is NULL if VIEW has no cascade, or the commit fires no trigger. */
static int cascade_find(struct applying *a, const struct driver_view *view,
			struct net_cascade **ret)
{
	bool may_be_stale = false;
	int r = cascade_of(a, view, ret);

	if (!r && ((*ret)->n_below || apply_has_server(a)))
		r = net_may_be_stale(a, &may_be_stale);
	if (!may_be_stale)
		*ret = NULL;
	return r;
}

int net_cascade_is_seen(struct applying *a, struct net_row *row, bool *ret)
{
	struct net_cascade *cascade;
	int r = cascade_find(a, row->view, &cascade);

	*ret = false;
	if (r || !cascade)
		return r;
	if (!cascade->knows_reader)
		r = reader_find(a, cascade);
	*ret = !r && cascade->last_reader > row->turn;
	if (!*ret)
		return r;
	if (row->followers)
		return cascade_fires(a, cascade, &a->has_cascaded);
	return row->stored ? trial_check(a, row) : 0;
}

/* ---- the triggers of the parent ---- */

/* Whether triggers notice it if the rows of BELOW change before their parent in VIEW. */
static int needs_parent_first(struct applying *a, const struct driver_view *view,
			      struct below below, bool *ret)
{
	int r = names(a, view, FIRING_BEFORE_DELETE, below.view, ret);

	if (r || *ret)
		return r;
	r = names(a, below.view, below.firings, NULL, ret);
	if (r || !*ret || (below.view == view && below.firings == FIRING_DELETE))
		return r;
	r = names(a, view, FIRING_BEFORE_DELETE, NULL, ret);
	if (r || *ret)
		return r;
	return names(a, below.view, below.firings, view, ret);
}

int net_children_come_first(struct applying *a, struct net_row *row, bool *ret)
{
	const struct driver_view *seen = NULL;
	struct net_cascade *cascade;
	bool is_so = false;
	int r = cascade_find(a, row->view, &cascade);

	*ret = false;
	if (r || !cascade)
		return r;
	for (size_t i = 0; !r && !seen && i < cascade->n_below; i++) {
		r = names(a, row->view, FIRING_AFTER_DELETE, cascade->below[i].view, &is_so);
		if (is_so)
			seen = cascade->below[i].view;
	}
	if (r || !seen)
		return r;
	r = trial_check(a, row) ?: has_children(a, row);
	if (r <= 0)
		return r;
	for (size_t i = 0; i < cascade->n_below; i++) {
		r = needs_parent_first(a, row->view, cascade->below[i], &is_so);
		if (r)
			return r;
		if (is_so)
			return cell_fail(
				a->env->err, CELL_FAILED_PRECONDITION,
				"an AFTER DELETE trigger of %s would see rows of %s before "
				"their cascade: delete those first",
				row->view->name, seen->name);
	}
	*ret = true;
	return cascade_fires(a, cascade, &a->has_cascaded);
}

/* ---- adopted tables beside Cell's ---- */

/* *RET is the table of Cell's that the triggers of the writes OWN and ADOPTED share, or NULL.
 */
static int writes_meet(struct applying *a, const struct driver_write *own,
		       const struct driver_write *adopted, const struct driver_view **ret)
{
	struct net_cascade *cascade;
	bool is_named;
	int r = write_names(a, adopted, own->view, &is_named);

	if (!r && !is_named)
		r = write_names(a, own, adopted->view, &is_named);
	*ret = !r && is_named ? own->view : NULL;
	if (r || *ret || !driver_write_deletes(own))
		return r;
	return cascade_of(a, own->view, &cascade)
		       ?: write_names_below(a, adopted, cascade, ret);
}

/* One write stands for all of its table and kind. */
static int unstored_add(struct applying *a, const struct driver_write *write)
{
	for (size_t i = 0; i < a->n_unstored; i++)
		if (a->unstored[i]->view == write->view &&
		    firings_of(a->unstored[i]) == firings_of(write))
			return 0;
	if (!array_push(a->env->arena, a->unstored, a->n_unstored))
		return no_memory(a->env->err, "the writes of a commit");
	a->unstored[a->n_unstored - 1] = write;
	return 0;
}

/* Bring `unstored` up to the first N_WRITES. It may have later ones already. */
static int unstored_find(struct applying *a, size_t n_writes)
{
	const struct driver_write *writes = a->commit->writes;
	int r = 0;

	if (a->n_sorted <= a->n_writes_stored) {
		a->n_sorted = a->n_writes_stored;
		a->n_unstored = 0;
	}
	for (; !r && a->n_sorted < n_writes; a->n_sorted++)
		if (!writes[a->n_sorted].view->is_adopted)
			r = unstored_add(a, &writes[a->n_sorted]);
	return r;
}

int net_earlier_find(struct applying *a, size_t index, const struct driver_view **ret)
{
	bool may_be_stale = false;
	int r = unstored_find(a, index);

	*ret = NULL;
	if (!r && a->n_unstored)
		r = net_may_be_stale(a, &may_be_stale);
	for (size_t i = 0; !r && may_be_stale && !*ret && i < a->n_unstored; i++)
		r = writes_meet(a, a->unstored[i], &a->commit->writes[index], ret);
	return r;
}

/* Whether triggers notice it if the rows of BELOW change before the writes ahead of LAST. */
static int needs_writes_first(struct applying *a, const struct driver_write *last,
			      struct below below, bool *ret)
{
	int r = unstored_find(a, (size_t)(last - a->commit->writes));

	for (size_t i = 0; !r && !*ret && i < a->n_unstored && a->unstored[i] < last; i++) {
		r = write_names(a, a->unstored[i], below.view, ret);
		if (!r && !*ret)
			r = names(a, below.view, below.firings, a->unstored[i]->view, ret);
	}
	return r;
}

int net_adopted_children_check(struct applying *a, const struct net_row *row)
{
	struct net_cascade *cascade;
	int r = cascade_of(a, row->view, &cascade);

	for (size_t i = 0; !r && i < cascade->n_below; i++) {
		const struct below below = cascade->below[i];
		bool is_noticed = false;

		if (!below.view->is_adopted)
			continue;
		r = needs_parent_first(a, row->view, below, &is_noticed);
		if (!r && !is_noticed && row->write)
			r = needs_writes_first(a, row->write, below, &is_noticed);
		if (!r && is_noticed)
			return cell_fail(
				a->env->err, CELL_FAILED_PRECONDITION,
				"a trigger would notice that a cascade changes the "
				"adopted table %s before %s: delete the children first",
				below.view->name, row->view->name);
	}
	return r;
}
