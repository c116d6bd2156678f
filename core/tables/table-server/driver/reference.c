/* References. As in celldb, they must hold when a commit ends. Pure. */
#include "apply.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>

/* Of the rows that the cascade of one row reaches directly. */
#define CHILDREN_BYTES_MAX (64u << 20)

const struct schema_key *reference_key(const struct table_reference *reference,
				       const struct schema *target)
{
	int column = schema_column_by_name(target, reference->ref_column);

	if (!*reference->ref_column)
		return target->keys[0].n == 1 ? &target->keys[0] : NULL;
	for (size_t i = 0; i < target->n_keys; i++) {
		const struct schema_key *key = &target->keys[i];

		if ((!i || key->is_unique) && key->n == 1 && key->columns[0] == column)
			return key;
	}
	return NULL;
}

static bool is_table(const struct driver_view *view, const char *store, const char *name)
{
	return strcmp(view->name, name) == 0 && strcmp(view->store, store) == 0;
}

static int link_read(struct applying *a, const struct driver_view *child,
		     const struct table_reference *reference, struct link *ret)
{
	*ret = (struct link){ .child = child,
			      .column = (uint16_t)schema_column_by_number(child->schema,
									  reference->column),
			      .on_delete = reference->on_delete };
	for (size_t i = 0; !ret->parent && i < a->commit->n_views; i++)
		if (is_table(a->commit->views[i], child->store, reference->table))
			ret->parent = a->commit->views[i];
	if (ret->parent)
		ret->key = reference_key(reference, ret->parent->schema);
	if (ret->key)
		return 0;
	return cell_fail(a->env->err, CELL_FAILED_PRECONDITION,
			 "%s.%s refers to a key that table '%s' does not have", child->name,
			 child->columns[ret->column].name, reference->table);
}

bool net_is_referred(const struct driver_commit *commit, const struct driver_view *view)
{
	for (size_t i = 0; i < commit->n_views; i++) {
		const struct driver_view *child = commit->views[i]->now;
		const struct table_table *told = child->schema->told;

		for (size_t k = 0; k < told->n_references; k++)
			if (is_table(view, child->store, told->references[k].table))
				return true;
	}
	return false;
}

int links_to(struct applying *a, const struct driver_view *view, link_fn *fn, void *userdata)
{
	for (size_t i = 0; i < a->commit->n_views; i++) {
		const struct driver_view *child = a->commit->views[i];
		const struct table_table *told = child->schema->told;

		for (size_t k = 0; k < told->n_references; k++) {
			struct link link;
			int r;

			if (child->is_external ||
			    !is_table(view, child->store, told->references[k].table))
				continue;
			r = link_read(a, child, &told->references[k], &link)
				    ?: fn(a, &link, userdata);
			if (r)
				return r;
		}
	}
	return 0;
}

static bool has_parent(const struct applying *a, const struct driver_view *child,
		       const struct table_reference *reference)
{
	for (size_t i = 0; i < a->commit->n_views; i++)
		if (is_table(a->commit->views[i], child->store, reference->table))
			return true;
	return false;
}

int links_from(struct applying *a, const struct driver_view *view, link_fn *fn,
	       void *userdata)
{
	const struct table_table *told = view->schema->told;
	int r = 0;

	for (size_t i = 0; !r && i < told->n_references; i++) {
		struct link link;

		/* A server also keeps references to tables that the store lacks. */
		if (apply_has_server(a) && !has_parent(a, view, &told->references[i]))
			continue;
		r = link_read(a, view, &told->references[i], &link) ?: fn(a, &link, userdata);
	}
	return r;
}

static int search_begin(struct applying *a, const struct driver_view *view,
			const struct schema_key *key, const struct value *value,
			struct net_search *ret)
{
	struct value *values;
	int r = driver_row_new(a->env, view, &values);

	if (r)
		return r;
	values[key->columns[0]] = *value;
	*ret = (struct net_search){ .view = view, .key = key, .values = values };
	return 0;
}

int link_parents(struct applying *a, const struct link *link, const struct value *value,
		 struct net_search *ret)
{
	return search_begin(a, link->parent, link->key, value, ret);
}

int link_children(struct applying *a, const struct link *link, const struct value *value,
		  struct net_search *ret)
{
	struct schema_key *key = cell_arena_alloc(a->env->arena, sizeof *key);

	if (!key)
		return no_memory(a->env->err, "a reference of %s", link->child->name);
	*key = (struct schema_key){ .name = link->child->columns[link->column].name,
				    .n = 1,
				    .columns = &link->column };
	return search_begin(a, link->child, key, value, ret);
}

/* Give READING up to LIMIT stored rows that refer to VALUE. */
static int children_scan(struct applying *a, const struct link *link,
			 const struct value *value, uint64_t limit, struct reading *reading)
{
	struct driver_scan scan = { .n_from = 1, .n_to = 1, .n_fixed = 1, .limit = limit };
	struct net_search search;
	int r = link_children(a, link, value, &search);

	if (r)
		return r;
	scan.view = link->child;
	scan.key = search.key;
	scan.from = scan.to = search.values;
	reading->scan = &scan;
	r = apply_scan(a->txn, reading);
	reading->scan = NULL;
	return r;
}

/* ---- cascades ---- */

static size_t place_of(const struct applying *a, const struct driver_view *view)
{
	size_t i = 0;

	while (a->commit->views[i] != view)
		i++;
	return i;
}

static int parent_need(struct applying *a, const struct link *link, void *userdata)
{
	bool *is_needed = &a->is_needed[place_of(a, link->parent)], *has_grown = userdata;

	*has_grown |= !*is_needed;
	*is_needed = true;
	return 0;
}

int reference_find_needed(struct applying *a)
{
	const struct driver_commit *commit = a->commit;
	bool has_grown = true;
	int r = 0;

	a->is_needed = cell_arena_calloc(a->env->arena, commit->n_views, sizeof(bool));
	if (!a->is_needed)
		return no_memory(a->env->err, "the tables of a commit");
	for (size_t i = 0; i < commit->in->n_writes; i++)
		a->is_needed[place_of(a, commit->writes[i].view)] = true;
	while (!r && has_grown) {
		has_grown = false;
		for (size_t i = 0; !r && i < commit->n_views; i++)
			if (a->is_needed[i])
				r = links_from(a, commit->views[i], parent_need, &has_grown);
	}
	return r;
}

/* A server's own cascade is faster, and has no limit. */
static bool is_left_to_server(const struct applying *a, const struct link *link)
{
	if (a->engine->server_cascades || (apply_has_server(a) && link->child->is_adopted))
		return true;
	return a->is_needed && !a->is_needed[place_of(a, link->child)];
}

/* Whether another row has taken over the VALUE of a deleted parent. */
static int is_taken_over(struct applying *a, const struct link *link,
			 const struct value *value, bool *ret)
{
	struct net_search search;
	int r = link_parents(a, link, value, &search);

	*ret = false;
	for (const struct net_row *row; !r && !*ret && (row = net_next(a, &search));)
		*ret = net_matches(&search, row->after);
	return r;
}

int link_is_in_the_way(struct applying *a, const struct link *link, const struct net_row *row,
		       bool *ret)
{
	const struct value *value = &row->stored[link->key->columns[0]];
	struct reading children = { 0 };
	int r;

	*ret = false;
	if (value->kind == VALUE_NULL)
		return 0;
	if (is_left_to_server(a, link)) {
		r = is_taken_over(a, link, value, ret);
		if (r || !*ret)
			return r;
	}
	r = children_scan(a, link, value, 1, &children);
	*ret = children.n > 0;
	return r;
}

/* The cascade of LINK changes ROW. That may hide a write which is not stored yet. */
static int hidden_write_check(struct applying *a, const struct link *link,
			      const struct net_row *row)
{
	bool is_missed = !apply_has_server(a) && a->last_triggering > row->turn;
	int r = 0;

	if (!row->write || row->state != NET_CHANGED)
		return 0;
	if (!is_missed && link->on_delete == TABLE_ON_DELETE_CASCADE)
		r = net_has_triggers(a, row->write, &is_missed);
	if (r || !is_missed)
		return r;
	return cell_fail(
		a->env->err, CELL_FAILED_PRECONDITION,
		"a trigger would miss a write of a row of %s that a cascade reaches: "
		"make it before the deletions of the transaction",
		row->view->name);
}

/* The parent of ROW is gone. */
static int child_follow(struct applying *a, const struct link *link, struct net_row *row)
{
	const struct schema *schema = link->child->schema;
	struct value *values;
	const int r = hidden_write_check(a, link, row);

	if (r)
		return r;
	if (link->on_delete == TABLE_ON_DELETE_CASCADE) {
		row->turn = a->first_deletion;
		row->has_followed = true;
		return net_change(a, row, NULL);
	}
	values = arena_copy(a->env->arena, row->after, schema->n_columns * sizeof *values);
	if (!values)
		return no_memory(a->env->err, "a row of %s", row->view->name);
	values[link->column] = (struct value){ .kind = VALUE_NULL };
	row->is_cleared = true;
	return row_finish(schema, values, false, &a->commit->moment, a->env->arena,
			  a->env->err)
		       ?: net_change(a, row, values);
}

/* Only triggers care for the order of a cascade, and a server has its own. */
static int order_matters(struct applying *a, bool *ret)
{
	*ret = false;
	return apply_has_server(a) ? 0 : net_may_be_stale(a, ret);
}

static int follower_add(struct applying *a, const struct link *link, struct net_row *parent,
			struct net_row *row)
{
	const struct net_row *root = parent->root ?: parent;
	bool matters;
	int r = order_matters(a, &matters);

	if (r || !matters)
		return r;
	if (!row->root)
		row->root = root;
	if (row->is_cleared || link->on_delete != TABLE_ON_DELETE_CASCADE)
		row->changes_twice |=
			row->root != root || (row->write && row->turn > root->turn);
	if (!parent->followers && !parent->view->is_adopted && parent->stored)
		r = net_adopted_children_check(a, parent);
	return r ?: net_link_add(a, &parent->followers, row);
}

/* The engine has a child of PARENT as FOUND. The commit may have changed it since. */
static int child_change(struct applying *a, const struct link *link, struct net_row *parent,
			const struct value *found)
{
	const struct value *value = &parent->before[link->key->columns[0]];
	struct net_row *row = net_find(a, link->child, found);
	struct value *values;
	int r = 0;

	if (!row)
		r = driver_row_copy(a->env, link->child, found, &values)
			    ?: net_add(a, link->child, values, values, &row);
	if (r)
		return r;
	if (row->after && row->write && !value_equal(&row->after[link->column], value))
		return 0;
	r = follower_add(a, link, parent, row);
	if (r || !row->after)
		return r;
	return child_follow(a, link, row);
}

static int link_cascade(struct applying *a, const struct link *link, void *userdata)
{
	struct net_row *row = userdata;
	const struct value *value = &row->before[link->key->columns[0]];
	struct reading_page page = { .reading.on_row = reading_keep };
	bool is_spared = false;
	int r = 0;

	if (link->on_delete == TABLE_ON_DELETE_RESTRICT || value->kind == VALUE_NULL ||
	    is_left_to_server(a, link))
		return 0;
	if (!row->has_expired)
		r = is_taken_over(a, link, value, &is_spared);
	if (r || is_spared) {
		row->is_cascaded = false;
		return r;
	}
	cell_arena_init(&page.arena, CHILDREN_BYTES_MAX);
	r = children_scan(a, link, value, 0, &page.reading);
	for (size_t i = 0; !r && i < page.n; i++)
		r = child_change(a, link, row, page.rows[i].values);
	cell_arena_deinit(&page.arena);
	return r;
}

static int row_cascade(struct applying *a, struct net_row *row)
{
	if (row->after || !row->before || row->is_cascaded)
		return 0;
	row->is_cascaded = true;
	return links_to(a, row->view, link_cascade, row);
}

/* The list grows meanwhile, so a long chain needs no deep stack. */
static int cascade_from(struct applying *a, size_t first)
{
	int r = 0;

	for (size_t i = first; !r && i < a->deleted.n; i++)
		r = row_cascade(a, a->deleted.all[i]);
	return r;
}

/* A child that the commit has made follows a parent that a later write deletes. */
static int new_child_cascade(struct applying *a, const struct link *link, void *userdata)
{
	struct net_row *child = userdata;
	struct driver_row stored = { 0 };
	struct net_search search;
	bool is_deleted_later = false;
	int r;

	if (link->on_delete == TABLE_ON_DELETE_RESTRICT || !child->after ||
	    child->after[link->column].kind == VALUE_NULL ||
	    (child->before &&
	     value_equal(&child->before[link->column], &child->after[link->column])))
		return 0;
	r = link_parents(a, link, &child->after[link->column], &search);
	for (const struct net_row *row; !r && (row = net_next(a, &search));) {
		if (net_matches(&search, row->after))
			return 0;
		if (row->after || !net_matches(&search, row->last))
			continue;
		/* The child is stored first, and the server then cascades. */
		if (a->engine->server_cascades && row->stored)
			return 0;
		if (row->turn > child->turn)
			is_deleted_later = true;
		else
			a->needs_turns = true;
	}
	if (r || !is_deleted_later)
		return r;
	/* A row that the commit has not met may have that unique value. */
	if (link->key != &link->parent->schema->keys[0])
		r = a->txn->get(a->txn, link->parent, link->key, search.values, &stored);
	if (r || (stored.values && !net_find(a, link->parent, stored.values)))
		return r;
	return child_follow(a, link, child);
}

static int new_children_cascade(struct applying *a)
{
	int r = 0;

	for (size_t i = a->n_changed_stored; !r && a->first_deletion && i < a->changed.n;
	     i++) {
		struct net_row *row = a->changed.all[i];

		if (row->write && row->after && !row->view->is_adopted)
			r = links_from(a, row->view, new_child_cascade, row);
	}
	return r;
}

/* A cascade deletes a row at the turn of the last delete that reaches it. */
static int turn_inherit(struct applying *a, const struct link *link, void *userdata)
{
	struct net_row *row = userdata;
	struct net_search search;
	int r;

	if (link->on_delete != TABLE_ON_DELETE_CASCADE ||
	    row->last[link->column].kind == VALUE_NULL)
		return 0;
	r = link_parents(a, link, &row->last[link->column], &search);
	for (const struct net_row *parent; !r && (parent = net_next(a, &search));) {
		if (parent->after || parent->turn <= row->turn ||
		    !net_matches(&search, parent->last))
			continue;
		row->turn = parent->turn;
		a->has_raised_turn = true;
	}
	return r;
}

static int turns_inherit(struct applying *a)
{
	int r = 0;

	a->has_raised_turn = false;
	for (size_t i = a->n_cascaded; !r && a->needs_turns && i < a->deleted.n; i++) {
		struct net_row *row = a->deleted.all[i];

		if (row->has_followed)
			r = links_from(a, row->view, turn_inherit, row);
	}
	return r;
}

int reference_cascade(struct applying *a)
{
	size_t n;
	int r;

	/* A cascade may delete the very row that has taken over a value. */
	do {
		n = a->deleted.n;
		r = cascade_from(a, a->n_cascaded) ?: new_children_cascade(a) ?: turns_inherit(a);
	} while (!r && (a->deleted.n > n || a->has_raised_turn));
	a->n_cascaded = a->deleted.n;
	return r;
}

int reference_cascade_now(struct applying *a, struct net_row *row)
{
	const size_t first = a->deleted.n;

	return row_cascade(a, row) ?: cascade_from(a, first);
}

/* ---- checks ---- */

/* A parent must have VALUE, or no child may. */
static int value_check(struct applying *a, const struct link *link, const struct value *value)
{
	const struct schema_key column = { .n = 1, .columns = &link->column };
	const struct table_column *told = link->child->columns[link->column].told;
	struct reading children = { 0 };
	struct driver_row parent = { 0 };
	struct value *key;
	int r = driver_row_new(a->env, link->parent, &key);

	if (r)
		return r;
	key[link->key->columns[0]] = *value;
	/* An expired parent counts until it is deleted. */
	r = a->txn->get(a->txn, link->parent, link->key, key, &parent);
	if (r || parent.values)
		return r;
	r = children_scan(a, link, value, 1, &children);
	if (r || !children.n)
		return r;
	apply_violate(a->commit, TABLE_VIOLATION_KIND_REFERENCE, link->child, &column);
	return cell_fail(a->env->err, CELL_FAILED_PRECONDITION,
			 "%s.%s refers to the %s with %s, so that row must exist",
			 link->child->name, told->name, link->parent->name,
			 told->secret ? "a secret key"
				      : row_key_print(link->parent->schema, link->key, key,
						      a->env->arena));
}

/* Check the value in COLUMN of ROW, unless OTHER, which may be NULL, has the same. */
static int change_check(struct applying *a, const struct link *link, size_t column,
			const struct value *row, const struct value *other)
{
	if (row[column].kind == VALUE_NULL ||
	    (other && value_equal(&row[column], &other[column])))
		return 0;
	return value_check(a, link, &row[column]);
}

static int parent_check(struct applying *a, const struct link *link, void *userdata)
{
	const struct net_row *row = userdata;
	bool may_be_stale;
	const int r = order_matters(a, &may_be_stale);

	if (r)
		return r;
	/* Its cascade has left no child, unless a trigger has changed that one's key. */
	if (!row->after && row->is_cascaded && link->on_delete != TABLE_ON_DELETE_RESTRICT &&
	    !may_be_stale)
		return 0;
	return change_check(a, link, link->key->columns[0], row->before, row->after);
}

static int child_check(struct applying *a, const struct link *link, void *userdata)
{
	const struct net_row *row = userdata;

	/* The cascade of an adopted parent comes at once, and a later write may undo it. */
	if (row->was_deleted || row->is_cleared)
		return change_check(a, link, link->column, row->after, NULL);
	return change_check(a, link, link->column, row->after, row->before);
}

int reference_check(struct applying *a)
{
	int r = 0;

	for (size_t i = 0; !r && i < a->changed.n; i++) {
		struct net_row *row = a->changed.all[i];

		if (row->before)
			r = links_to(a, row->view, parent_check, row);
		/* The engine enforces the foreign keys of an external table. */
		if (!r && row->after && !row->view->is_external)
			r = links_from(a, row->view, child_check, row);
	}
	return r;
}
