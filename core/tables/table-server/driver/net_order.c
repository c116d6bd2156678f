/*
 * Stores the changed rows in an order in which each statement keeps the rules. They stay in
 * the order of their writes where they can: tables may have rules that we do not know. Pure.
 */
#include "apply.h"

#include <cell/internal/memory.h>

struct ordering {
	/* The rows that wait. A chain of them may be too long for the C stack. */
	struct net_link *top;
	struct net_row *row; /* whose needs are looked for */
};

static int followers_store(struct applying *a, const struct net_row *row);

int net_link_add(struct applying *a, struct net_link **list, struct net_row *row)
{
	struct net_link *it = cell_arena_alloc(a->env->arena, sizeof *it);

	if (!it)
		return no_memory(a->env->err, "the rows of a commit");
	*it = (struct net_link){ .next = *list, .row = row };
	*list = it;
	return 0;
}

/* In plain SQL, the cascade of ROW comes before its AFTER triggers. */
static int children_store(struct applying *a, struct net_row *row)
{
	bool come_first = false;
	int r = 0;

	if (!row->after && row->stored && !apply_has_server(a))
		r = net_children_come_first(a, row, &come_first);
	if (r || !come_first)
		return r;
	return reference_cascade_now(a, row) ?: followers_store(a, row);
}

int net_followers_store(struct applying *a, struct net_row *row)
{
	bool is_seen = false;
	const int r = row->followers ? net_cascade_is_seen(a, row, &is_seen) : 0;

	return r || !is_seen ? r : followers_store(a, row);
}

/* One cascade clears a reference of ROW, and another deletes it. Triggers see both. */
static int clearing_store(struct applying *a, struct net_row *row)
{
	const struct net_step step = { .view = row->view,
				       .before = row->before,
				       .stored = row->stored,
				       .after = row->last };

	if (row->after || !row->stored || !row->is_cleared || !row->changes_twice)
		return 0;
	row->before = row->stored = row->last;
	return a->engine->step(a->engine, &step);
}

static int step_store(struct applying *a, struct net_row *row)
{
	const struct net_step step = {
		.view = row->view,
		.write = row->write,
		.before = row->before,
		.stored = row->stored,
		.after = row->after,
		.is_replaced = row->was_deleted && row->stored && row->after,
	};

	row->state = NET_STORED;
	row->stored = row->after;
	if (!step.stored && !step.after)
		return 0;
	a->n_steps++;
	a->has_cascaded |= a->engine->cascades_fire && !step.after &&
			   net_is_referred(a->commit, row->view);
	return a->engine->step(a->engine, &step) ?: net_check_memory(a);
}

int net_store(struct applying *a, struct net_row *row)
{
	return clearing_store(a, row) ?: children_store(a, row) ?: step_store(a, row);
}

/* The row that must give up the unique KEY before ROW is stored, or NULL. */
static struct net_row *holder_find(const struct applying *a, const struct net_row *row,
				   const struct schema_key *key)
{
	struct net_search search = { .view = row->view, .key = key, .values = row->after };
	struct net_row *other;

	if (!key->is_unique || !row->after || row_key_has_null(key, row->after) ||
	    net_matches(&search, row->stored))
		return NULL;
	while ((other = net_next(a, &search)))
		if (net_matches(&search, other->stored) &&
		    !net_matches(&search, other->after))
			return other;
	return NULL;
}

/* ---- who comes first ---- */

static int push(struct applying *a, struct ordering *o, struct net_row *row)
{
	if (!row || row->state != NET_CHANGED)
		return 0;
	return net_link_add(a, &o->top, row);
}

/* An adopted follower is stored already, but its own may not be. */
static int followers_push(struct applying *a, struct ordering *o, const struct net_row *row)
{
	int r = 0;

	for (const struct net_link *it = row->followers; !r && it; it = it->next) {
		struct net_row *follower = it->row;

		if (follower->takes_followers || follower->state == NET_WAITING)
			continue;
		if (follower->changes_twice && follower->state == NET_CHANGED)
			return cell_fail(a->env->err, CELL_FAILED_PRECONDITION,
					 "a trigger would see a row of %s between two of its "
					 "changes: use two transactions",
					 follower->view->name);
		follower->takes_followers = true;
		r = net_link_add(a, &o->top, follower);
	}
	return r;
}

/* A new parent comes before its child. */
static int parents_push(struct applying *a, const struct link *link, void *userdata)
{
	struct ordering *o = userdata;
	struct net_search search;
	int r = link_parents(a, link, &o->row->after[link->column], &search);

	for (struct net_row *parent; !r && (parent = net_next(a, &search));)
		if (net_matches(&search, parent->after) &&
		    !net_matches(&search, parent->stored))
			r = push(a, o, parent);
	return r;
}

/* Whether the server's cascade takes CHILD with ROW, whose triggers may have to see it. */
static bool goes_with_parent(const struct applying *a, const struct link *link,
			     const struct net_row *row, const struct net_row *child)
{
	return a->engine->server_cascades && link->on_delete != TABLE_ON_DELETE_RESTRICT &&
	       !row->after && !child->after && child->turn > row->turn;
}

/* Children leave before their parent gives up its value. */
static int children_push(struct applying *a, const struct link *link, void *userdata)
{
	struct ordering *o = userdata;
	const struct net_row *row = o->row;
	struct net_search search;
	int r;

	if (row->after && driver_key_compare(link->key, row->stored, row->after) == 0)
		return 0;
	r = link_children(a, link, &row->stored[link->key->columns[0]], &search);
	for (struct net_row *child; !r && (child = net_next(a, &search));)
		if (net_matches(&search, child->stored) &&
		    !net_matches(&search, child->after) &&
		    !goes_with_parent(a, link, row, child))
			r = push(a, o, child);
	return r;
}

static int needs_push(struct applying *a, struct ordering *o, struct net_row *row)
{
	const struct schema *schema = row->view->schema;
	int r = 0;

	row->state = NET_WAITING;
	for (size_t i = 1; !r && i < schema->n_keys; i++)
		r = push(a, o, holder_find(a, row, &schema->keys[i]));
	if (!apply_has_server(a))
		return r;
	o->row = row;
	if (!r && row->after)
		r = links_from(a, row->view, parents_push, o);
	if (!r && row->stored)
		r = links_to(a, row->view, children_push, o);
	return r;
}

/* ---- what no order can do ---- */

/* A server's cascade cannot be deferred. But it does not follow a key that has changed. */
static int children_detach(struct applying *a, const struct link *link, void *userdata)
{
	struct net_row *row = userdata;
	bool is_in_the_way = false;
	int r = 0;

	if (driver_key_compare(link->key, row->before, row->stored) == 0)
		r = link_is_in_the_way(a, link, row, &is_in_the_way);
	return r || !is_in_the_way ? r : net_park(a, row, link->key);
}

/* A row that still holds a value waits for ROW in turn. */
static int room_make(struct applying *a, struct net_row *row)
{
	const struct schema *schema = row->view->schema;
	int r = 0;

	for (size_t i = 1; !r && i < schema->n_keys; i++) {
		struct net_row *holder = holder_find(a, row, &schema->keys[i]);

		if (holder)
			r = net_park(a, holder, &schema->keys[i]);
	}
	if (r || row->after || !row->stored || !apply_has_server(a))
		return r;
	return links_to(a, row->view, children_detach, row);
}

static int waiting_store(struct applying *a, struct ordering *o)
{
	int r = 0;

	while (!r && o->top) {
		struct net_row *row = o->top->row;

		if (row->state == NET_CHANGED) {
			r = needs_push(a, o, row);
			continue;
		}
		o->top = o->top->next;
		if (row->state == NET_WAITING)
			r = net_rebase(a, row) ?: room_make(a, row) ?: net_store(a, row);
		if (!r && row->takes_followers)
			r = followers_push(a, o, row);
	}
	return r;
}

static int row_place(struct applying *a, struct net_row *row)
{
	struct ordering o = { 0 };

	return push(a, &o, row) ?: waiting_store(a, &o);
}

static int followers_store(struct applying *a, const struct net_row *row)
{
	struct ordering o = { 0 };

	return followers_push(a, &o, row) ?: waiting_store(a, &o);
}

/*
 * A cascade waits for the end, unless the trigger of a later write may see that. A server's
 * deletion waits with it if it fires triggers, unless it has triggers too.
 */
static int write_place(struct applying *a, struct net_row *row)
{
	const bool may_wait = !apply_has_server(a) || a->engine->cascades_fire;
	bool is_now = false;
	int r = 0;

	if (row->after || row->state != NET_CHANGED || (!may_wait && !a->commit->is_trial))
		return row_place(a, row);
	if (a->engine->cascades_fire)
		r = net_has_triggers(a, row->write, &is_now);
	if (!r && !is_now)
		r = net_cascade_is_seen(a, row, &is_now);
	if (r || (!is_now && a->engine->cascades_fire))
		return r;
	row->takes_followers = is_now;
	return row_place(a, row);
}

/* A new row stands at its first write, another at its last. Those of cascades follow. */
int net_store_all(struct applying *a, size_t n_writes)
{
	int r = 0;

	for (size_t i = a->n_writes_stored; !r && i < n_writes; i++) {
		struct net_row *row = a->written[i];

		if (row && (!row->before || row->write == &a->commit->writes[i]))
			r = write_place(a, row);
	}
	for (size_t i = a->n_changed_stored; !r && i < a->changed.n; i++)
		r = row_place(a, a->changed.all[i]);
	a->n_writes_stored = n_writes;
	a->n_changed_stored = a->changed.n;
	return r;
}
