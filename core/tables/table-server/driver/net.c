/* The writes of a commit change rows in memory. Pure. */
#include "apply.h"

#include <cell/internal/driver/by_key.h>
#include <cell/internal/driver/unit.h>
#include <cell/internal/table/increment.h>
#include <cell/internal/table/merge.h>
#include <cell/internal/table/nested.h>
#include <cell/internal/table/write_flags.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>

/* ---- the row of a write ---- */

static bool key_needs_finish(const struct schema *schema, const struct value *values)
{
	const struct schema_key *key = &schema->keys[0];

	for (size_t i = 0; i < key->n; i++)
		if (schema->columns[key->columns[i]].computed)
			return true;
	return row_key_has_null(key, values);
}

/* A key may be computed, or be left to its default. */
static int key_make(struct applying *a, const struct driver_write *write, struct value **ret)
{
	const struct schema *schema = write->view->schema;

	*ret = write->values;
	if (driver_write_deletes(write) || write->told->kind == TABLE_WRITE_KIND_INCREMENT ||
	    !key_needs_finish(schema, write->values))
		return 0;
	*ret = arena_copy(a->env->arena, write->values, schema->n_columns * sizeof **ret);
	if (!*ret)
		return no_memory(a->env->err, "a row of %s", write->view->name);
	return driver_write_finish(a->commit, write, *ret);
}

static int expired_delete(struct applying *a, const struct driver_view *view,
			  struct value *stored)
{
	struct net_row *row = cell_arena_alloc(a->env->arena, sizeof *row);

	if (!row)
		return no_memory(a->env->err, "a row of %s", view->name);
	*row = (struct net_row){
		.view = view, .before = stored, .stored = stored, .has_expired = true
	};
	return net_change(a, row, NULL) ?: reference_cascade_now(a, row);
}

/* The engine's row with KEY, or NULL. An expired one is deleted first. */
static int stored_read(struct applying *a, const struct driver_write *write,
		       const struct value *key, struct value **ret)
{
	const struct driver_view *view = write->view;
	struct driver_row row = { 0 };
	int r;

	*ret = NULL;
	if (view->is_adopted && write->told->kind == TABLE_WRITE_KIND_INSERT &&
	    !view->schema->expires)
		return 0;
	a->engine->reading = write;
	r = a->txn->get(a->txn, view, &view->schema->keys[0], key, &row);
	a->engine->reading = NULL;
	if (r || !row.values)
		return r;
	r = driver_row_unseal(a->env, view, row.values, &row.values);
	if (r)
		return r;
	if (unit_is_coarse(view, row.values))
		return unit_fail(a->env->err, view, UNIT_COARSE);
	/* A server goes by its own clock, and has left out such a row. */
	if (!apply_has_server(a) &&
	    reading_is_expired(view->schema, row.values, a->commit->moment.now_us))
		return expired_delete(a, view, row.values);
	*ret = row.values;
	return 0;
}

static int row_of(struct applying *a, const struct driver_write *write, struct net_row **ret)
{
	struct value *key, *stored;
	int r = key_make(a, write, &key);

	if (r)
		return r;
	*ret = net_find(a, write->view, key);
	if (*ret)
		return 0;
	r = stored_read(a, write, key, &stored);
	if (r)
		return r;
	/* A column's type may give one key several spellings. */
	if (stored) {
		key = stored;
		*ret = net_find(a, write->view, key);
	}
	if (*ret)
		return 0;
	return net_add(a, write->view, key, stored, ret);
}

/* ---- its new values ---- */

/* Columns that the writer does not know keep their values, or get their defaults. */
static int unknown_keep(const struct schema *known, const struct net_row *row,
			struct value *values, struct cell_error *err)
{
	const struct schema *now = row->view->schema;

	for (size_t i = 0; known != now && i < now->n_columns; i++) {
		if (schema_column_by_number(known, now->columns[i].told->number) >= 0)
			continue;
		if (row->after)
			values[i] = row->after[i];
		else if (now->columns[i].fallback == SCHEMA_FALLBACK_VALUE)
			values[i] = now->columns[i].value;
	}
	if (known == now || !row->after)
		return 0;
	return nested_keep(known, now, row->after, values, err);
}

/* Unchanged JSON may have members that another program has stored. The engine keeps them. */
static int foreign_members_skip(const struct driver_env *env, const struct table_write *write,
				const struct net_row *row, struct value *values)
{
	const struct schema *schema = row->view->schema;
	int r = 0;

	for (size_t i = 0; !r && row->after && i < schema->n_columns; i++) {
		const struct schema_column *column = &schema->columns[i];

		if (!column->nested || values[i].kind != VALUE_TEXT)
			continue;
		if (!value_equal(&row->after[i], &values[i]))
			continue;
		if (row->view->is_adopted && write_is_verbatim(write, column->told))
			values[i].is_verbatim = true;
		else if (!values[i].is_verbatim)
			r = nested_finish(column->nested, &values[i], NESTED_SKIP, env->arena,
					  env->err);
	}
	return r;
}

/* The engine merges with what it has stored. That lacks what an exec of this commit made. */
static int verbatim_merge(const struct driver_env *env, const struct net_row *row,
			  struct value *values)
{
	const struct schema *schema = row->view->schema;
	int r = 0;

	for (size_t i = 0; !r && row->after && i < schema->n_columns; i++) {
		if (!schema->columns[i].nested || !row->after[i].is_verbatim)
			continue;
		r = merge_json(&schema->columns[i], &row->after[i], &values[i], env->arena,
			       env->err);
		values[i].is_verbatim = true;
	}
	return r;
}

int net_values_make(struct applying *a, const struct driver_write *write,
		    const struct net_row *row, struct value **ret)
{
	const struct schema *schema = row->view->schema;
	bool is_increment = write->told->kind == TABLE_WRITE_KIND_INCREMENT;
	struct value *values =
		arena_copy(a->env->arena, is_increment ? row->after : write->values,
			   schema->n_columns * sizeof *values);
	int r;

	if (!values)
		return no_memory(a->env->err, "a row of %s", row->view->name);
	if (is_increment)
		r = by_key_increment(a->env, write, values);
	else
		r = unknown_keep(a->commit->known[write->told->table]->schema, row, values,
				 a->env->err);
	if (r)
		return r;
	r = foreign_members_skip(a->env, write->told, row, values);
	if (r)
		return r;
	if (row->view->is_adopted && !row->after)
		nested_keep_typed(schema, write->told, values);
	*ret = values;
	r = driver_write_finish(a->commit, write, values);
	if (r)
		return r;
	if (row->view->is_adopted && row->after && !is_increment)
		nested_keep_nulls(schema, write->told, row->after, values);
	return verbatim_merge(a->env, row, values);
}

static int refuse_missing(struct applying *a, const struct driver_write *write)
{
	const int code = write_is_presumed(write->told) ? CELL_ABORTED : CELL_NOT_FOUND;

	return cell_fail(a->env->err, code, "no %s with %s", write->view->name,
			 driver_write_print(a->commit, write));
}

/* Store the effect of the first N_WRITES writes. */
static int settle(struct applying *a, size_t n_writes)
{
	const size_t first = a->n_changed_stored;
	int r = 0;

	if (!a->commit->is_trial)
		r = net_late_read(a) ?: reference_cascade(a);
	if (!r)
		r = net_store_all(a, n_writes) ?: net_late_check(a, first);
	net_forget(a);
	a->cascade_waits = false;
	return r;
}

static bool has_pending_cascade(const struct applying *a)
{
	for (size_t i = a->n_cascaded; i < a->deleted.n; i++)
		if (a->engine->cascades_fire ||
		    net_is_referred(a->commit, a->deleted.all[i]->view))
			return true;
	return false;
}

/* The trigger of another table may change *ROW between two of its writes. */
static int other_trigger_await(struct applying *a, size_t index, struct net_row **row)
{
	bool is_between;
	const int r = net_trigger_since(a, (*row)->turn, index, &is_between);

	if (r || !is_between)
		return r;
	if (!has_pending_cascade(a))
		return settle(a, index) ?: row_of(a, &a->commit->writes[index], row);
	(*row)->spans_trigger = true;
	return 0;
}

/* The owner's triggers must see each write of *ROW, and not only their sum. */
static int earlier_store(struct applying *a, size_t index, struct net_row **row)
{
	const struct driver_write *write = &a->commit->writes[index];
	bool has_triggers;
	const int r = net_has_triggers(a, write, &has_triggers);

	if (r)
		return r;
	if (!has_triggers)
		return other_trigger_await(a, index, row);
	/* A parent that comes back keeps its children. */
	if (has_pending_cascade(a) && !(*row)->after)
		return 0;
	if (has_pending_cascade(a))
		return cell_fail(a->env->err, CELL_FAILED_PRECONDITION,
				 "the triggers of %s would miss one of two writes of a row: "
				 "make those before the deletions of the transaction",
				 write->view->name);
	return settle(a, index) ?: row_of(a, write, row);
}

/* The engine lacks *ROW. But a trigger of a write that is not stored yet may make it. */
static int missing_await(struct applying *a, size_t index, struct net_row **row)
{
	const struct driver_write *write = &a->commit->writes[index];
	bool may_be_stale;
	int r;

	if (write->told->kind <= TABLE_WRITE_KIND_INSERT ||
	    a->n_changed_stored == a->changed.n || has_pending_cascade(a))
		return 0;
	r = net_may_be_stale(a, &may_be_stale);
	if (r || !may_be_stale)
		return r;
	return settle(a, index) ?: row_of(a, write, row);
}

/* The key of WRITE is taken by ROW. But the owner's triggers see the new row before that. */
static int duplicate_try(struct applying *a, const struct driver_write *write,
			 const struct net_row *row)
{
	struct net_step step = { .view = row->view, .write = write };
	int r;

	if (!write_has_flag(write->told, WRITE_FLAG_TRIGGERED, 0))
		return 0;
	r = net_values_make(a, write, row, &step.after) ?: a->engine->step(a->engine, &step);
	if (r || !a->engine->send)
		return r;
	return a->engine->send(a->engine);
}

/* The place of the write INDEX in an exec whose table has triggers, from 1. Otherwise 0. */
static size_t place_of(const struct applying *a, size_t index)
{
	if (index >= a->commit->in->n_writes)
		return 0;
	return write_flag_number(a->commit->writes[index].told, WRITE_FLAG_ROW);
}

/*
 * An exec of several rows begins at FIRST. It has computed them behind all earlier writes, so
 * only its own triggers may change them from here on. A server gets them in one statement.
 */
static int exec_begin(struct applying *a, size_t first)
{
	const struct driver_write *writes = a->commit->writes;
	int r = has_pending_cascade(a) ? 0 : settle(a, first);

	if (r || !writes[first].view->is_adopted)
		return r;
	if (!a->seen)
		a->seen = cell_arena_calloc(a->env->arena, a->commit->in->n_writes,
					    sizeof *a->seen);
	if (!a->seen)
		return no_memory(a->env->err, "the rows of an exec");
	for (size_t i = first + 1; !r && place_of(a, i) == i - first + 1; i++)
		if (writes[i].told->kind == TABLE_WRITE_KIND_INCREMENT)
			r = stored_read(a, &writes[i], writes[i].values, &a->seen[i]);
	return r;
}

/* Refuse the write INDEX of such an exec, if a trigger has made ROW of what it has seen. */
static int exec_check_row(struct applying *a, size_t index, const struct net_row *row)
{
	const struct driver_write *write = &a->commit->writes[index];

	if (!a->seen || !a->seen[index] ||
	    net_rows_are_same(row->view, a->seen[index], row->after))
		return 0;
	/* An upsert may meet a row twice. */
	for (size_t i = index + 1 - place_of(a, index); i < index; i++)
		if (a->written[i] && driver_key_compare(row->view->schema->keys,
							a->written[i]->key, row->key) == 0)
			return 0;
	return net_refuse_overtaken(a, write);
}

static int write_make(struct applying *a, size_t index)
{
	const struct driver_write *write = &a->commit->writes[index];
	const struct schema *schema = write->view->schema;
	enum table_write_kind kind = write->told->kind;
	struct value *values = NULL;
	struct net_row *row;
	int r = row_of(a, write, &row);

	if (!r && row->state == NET_CHANGED)
		r = earlier_store(a, index, &row);
	else if (!r && !row->after)
		r = missing_await(a, index, &row);
	if (!r)
		r = exec_check_row(a, index, row);
	if (r)
		return r;
	/* The server may have a row that has expired. */
	if (!row->after && kind == TABLE_WRITE_KIND_DELETE) {
		if (apply_has_server(a) && schema->expires && !row->stored)
			return a->engine->pass(a->engine, write);
		return 0;
	}
	if (!row->after && kind != TABLE_WRITE_KIND_PUT && kind != TABLE_WRITE_KIND_INSERT)
		return refuse_missing(a, write);
	if (row->after && kind == TABLE_WRITE_KIND_INSERT)
		return duplicate_try(a, write, row)
			       ?: apply_refuse_taken(a->commit, row->view, row->after,
						     &schema->keys[0]);
	if (!driver_write_deletes(write))
		r = net_values_make(a, write, row, &values);
	if (r)
		return r;
	a->written[index] = row;
	if (!row->write || kind != TABLE_WRITE_KIND_INCREMENT) {
		row->base = index;
		row->spans_trigger = false;
	}
	row->write = write;
	row->has_followed = false;
	row->turn = index + 1;
	if (!values && !a->first_deletion)
		a->first_deletion = row->turn;
	if (!values && !write->view->is_adopted && !a->cascade_waits)
		a->cascade_waits =
			apply_has_server(a) || net_is_referred(a->commit, write->view);
	return net_change(a, row, values);
}

/* ---- adopted tables ---- */

enum { FOUND = 1 };

/* A write may give up a unique value that a child has only just left. */
static int on_referrer(struct applying *, const struct link *link, void *)
{
	if (link->key == &link->parent->schema->keys[0])
		return 0;
	return FOUND;
}

static int on_parent(struct applying *a, const struct link *link, void *userdata)
{
	const struct driver_write *write = userdata;
	struct net_search search;
	int r = link_parents(a, link, &write->values[link->column], &search);

	for (const struct net_row *row; !r && (row = net_next(a, &search));)
		if (net_matches(&search, row->after) && !net_matches(&search, row->stored))
			return FOUND;
	return r;
}

/* FOUND if the rules of WRITE's table must see the writes before it. */
static int needs_earlier(struct applying *a, struct driver_write *write)
{
	int r;

	if (driver_write_deletes(write) && net_is_referred(a->commit, write->view))
		return FOUND;
	if (driver_write_deletes(write) || !apply_has_server(a))
		return 0;
	r = links_to(a, write->view, on_referrer, NULL);
	if (r)
		return r;
	return links_from(a, write->view, on_parent, write);
}

/* Whether a write behind INDEX may bring a deleted parent back, or move its child. */
static bool may_undo_cascade(const struct applying *a, size_t index)
{
	for (size_t i = index + 1; i < a->commit->in->n_writes; i++) {
		const struct driver_write *write = &a->commit->writes[i];

		if (!write->view->is_adopted && !driver_write_deletes(write) &&
		    (write->view->schema->told->n_references ||
		     net_is_referred(a->commit, write->view)))
			return true;
	}
	return false;
}

/* FOUND if a trigger needs the earlier writes stored before the write INDEX. */
static int trigger_needs_earlier(struct applying *a, size_t index)
{
	const struct driver_view *earlier;
	const int r = net_earlier_find(a, index, &earlier);

	if (r || !earlier)
		return r;
	if (!has_pending_cascade(a) || !(a->commit->is_trial || may_undo_cascade(a, index)))
		return FOUND;
	return cell_fail(a->env->err,
			 a->commit->is_trial ? CELL_UNIMPLEMENTED : CELL_FAILED_PRECONDITION,
			 NET_ORDER_FORMAT, earlier->name,
			 a->commit->writes[index].view->name);
}

/* The engine checks the other rules of WRITE before it finds the key taken. */
static int proposed_try(struct applying *a, const struct driver_write *write)
{
	const struct net_row none = { .view = write->view };
	struct net_step step = { .view = write->view, .write = write };
	const int r = net_values_make(a, write, &none, &step.after)
			      ?: a->engine->step(a->engine, &step);

	if (r != CELL_ALREADY_EXISTS)
		return r;
	a->commit->violation = (struct table_violation){ 0 };
	return 0;
}

static int late_note(struct applying *a, const struct driver_write *write)
{
	struct value *key;

	if (!a->cascade_waits || a->commit->is_trial || driver_write_deletes(write))
		return 0;
	return key_make(a, write, &key) ?: net_late_add(a, write, key);
}

static int write_adopted(struct applying *a, size_t index)
{
	struct driver_write *write = &a->commit->writes[index];
	int r = needs_earlier(a, write) ?: trigger_needs_earlier(a, index);

	if (r == FOUND)
		r = settle(a, index);
	if (!r)
		r = late_note(a, write);
	if (r)
		return r;
	a->last_adopted = index + 1;
	a->n_steps++;
	if (apply_has_server(a))
		return a->engine->pass(a->engine, write);
	if (a->commit->is_trial && write_has_flag(write->told, WRITE_FLAG_PROPOSED, 0))
		return proposed_try(a, write);
	r = write_make(a, index);
	if (r || !a->written[index] || a->written[index]->after)
		return r;
	r = reference_cascade_now(a, a->written[index]);
	return r ?: net_followers_store(a, a->written[index]);
}

/* ---- the whole ---- */

/* Each write gets its row as the commit leaves it. */
static void replies_share(const struct applying *a)
{
	struct driver_commit *commit = a->commit;

	for (size_t i = 0; i < commit->in->n_writes; i++)
		if (a->written[i])
			commit->rows[i] = commit->rows[a->written[i]->write - commit->writes];
}

/* The write INDEX deletes a parent. Triggers must see the writes so far before its cascade.
 */
static int cascade_begin(struct applying *a, size_t index)
{
	bool has_triggers;
	const int r = net_trigger_since(a, a->n_writes_stored, index + 1, &has_triggers);

	if (r || !has_triggers || has_pending_cascade(a))
		return r;
	return settle(a, index);
}

/* A server has whole statements, and cascades of its own. */
static int write_prepare(struct applying *a, size_t index)
{
	const struct driver_write *write = &a->commit->writes[index];

	if (apply_has_server(a))
		return 0;
	if (place_of(a, index) == 1 && place_of(a, index + 1) == 2)
		return exec_begin(a, index);
	if (driver_write_deletes(write) && net_is_referred(a->commit, write->view))
		return cascade_begin(a, index);
	return 0;
}

static int write_take(struct applying *a, size_t index)
{
	const int r = write_prepare(a, index);

	if (r)
		return r;
	if (a->commit->writes[index].view->is_adopted)
		return write_adopted(a, index);
	return write_make(a, index);
}

int net_apply(struct net_engine *engine)
{
	struct driver_commit *commit = engine->txn->commit;
	const size_t n = commit->in->n_writes;
	struct applying a = {
		.engine = engine,
		.txn = engine->txn,
		.commit = commit,
		.env = &commit->env,
		.written =
			cell_arena_calloc(commit->env.arena, n + 1, sizeof(struct net_row *)),
		.triggers = cell_arena_calloc(commit->env.arena, commit->in->n_tables + 1,
					      sizeof *a.triggers),
	};
	int r = 0;

	if (!a.written || !a.triggers)
		return no_memory(a.env->err, "a commit of %zu writes", n);
	if (engine->is_quick)
		r = reference_find_needed(&a);
	for (size_t i = 0; !r && i < n; i++)
		r = write_take(&a, i);
	if (!r)
		r = settle(&a, n);
	if (!r && engine->send)
		r = engine->send(engine);
	if (r)
		return r;
	replies_share(&a);
	/* The transaction of a trial goes on, and may still write the targets. */
	if (commit->is_trial || engine->is_quick)
		return 0;
	return reference_check(&a);
}
