/*
 * A commit reads its rows first, and stores them later. In between, a trigger of one row may
 * change another. Storing that one as it was computed would undo the trigger's work. Pure.
 */
#include "apply.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/increment.h>
#include <cell/internal/table/value_decimal.h>
#include <cell/internal/table/write_flags.h>

int net_has_triggers(struct applying *a, const struct driver_write *write, bool *ret)
{
	struct net_triggers *known = &a->triggers[write->told->table];
	int r = 0;

	if (!known->is_asked && a->txn->has_triggers)
		r = a->txn->has_triggers(a->txn, write->view, &known->has_some);
	known->is_asked = true;
	*ret = known->has_some;
	return r;
}

int net_may_be_stale(struct applying *a, bool *ret)
{
	int r = 0;

	if (!a->knows_effects && a->txn->changes_others)
		r = a->txn->changes_others(a->txn, &a->changes_others);
	a->knows_effects = true;
	*ret = a->changes_others;
	return r;
}

int net_trigger_since(struct applying *a, size_t turn, size_t index, bool *ret)
{
	int r;

	*ret = false;
	if (turn == index)
		return 0;
	r = net_may_be_stale(a, ret);
	if (r || !*ret)
		return r;
	for (; !r && a->n_searched < index; a->n_searched++) {
		r = net_has_triggers(a, &a->commit->writes[a->n_searched], ret);
		if (*ret)
			a->last_triggering = a->n_searched + 1;
	}
	*ret = a->last_triggering > turn;
	return r;
}

/* The index behind the last write of ROW. */
static size_t writes_end(const struct applying *a, const struct net_row *row)
{
	return row->write ? (size_t)(row->write - a->commit->writes) + 1 : 0;
}

static int writes_repeat(struct applying *a, struct net_row *row, struct value *fresh)
{
	int r = 0;

	row->after = fresh;
	for (size_t i = row->base; !r && i < writes_end(a, row); i++)
		if (a->written[i] == row)
			r = net_values_make(a, &a->commit->writes[i], row, &row->after);
	return r;
}

/* Whether the commit sets COLUMN of ROW, even if to the value that it had. */
static bool is_written(const struct applying *a, const struct net_row *row, size_t column)
{
	const uint32_t number = row->view->columns[column].told->number;

	for (size_t i = row->base; i < writes_end(a, row); i++) {
		const struct table_write *write = a->commit->writes[i].told;

		if (a->written[i] == row &&
		    (write->kind != TABLE_WRITE_KIND_INCREMENT || patch_has(write, number)))
			return true;
	}
	return !value_is_same(&row->stored[column], &row->after[column]);
}

static int refuse_changed(const struct applying *a, const struct net_row *row)
{
	const struct schema *schema = row->view->schema;
	/* After a broken rule, a read would try again without these writes. */
	const int code = a->commit->is_trial ? CELL_UNIMPLEMENTED : CELL_FAILED_PRECONDITION;

	return cell_fail(a->env->err, code,
			 "a trigger changes %s with %s, and the transaction writes that row "
			 "too: write it in another transaction",
			 row->view->name,
			 row_key_print(schema, &schema->keys[0], row->stored, a->env->arena));
}

/* The order does not matter if the trigger has changed other columns than the commit. */
static int columns_merge(struct applying *a, struct net_row *row, const struct value *fresh)
{
	const struct schema *schema = row->view->schema;
	struct value *merged =
		arena_copy(a->env->arena, row->after, schema->n_columns * sizeof *merged);

	if (!merged)
		return no_memory(a->env->err, "a row of %s", row->view->name);
	for (size_t i = 0; i < schema->n_columns; i++) {
		if (value_is_same(&row->stored[i], &fresh[i]))
			continue;
		if (is_written(a, row, i))
			return refuse_changed(a, row);
		merged[i] = fresh[i];
	}
	row->after = merged;
	return row_finish(schema, merged, false, &a->commit->moment, a->env->arena,
			  a->env->err);
}

bool net_rows_are_same(const struct driver_view *view, const struct value *a,
		       const struct value *b)
{
	if (!a || !b)
		return a == b;
	for (size_t i = 0; i < view->schema->n_columns; i++)
		if (!value_is_same(&a[i], &b[i]))
			return false;
	return true;
}

int net_refuse_overtaken(const struct applying *a, const struct driver_write *write)
{
	return cell_fail(
		a->env->err, CELL_FAILED_PRECONDITION,
		"a trigger or a cascade changes %s with %s before the exec writes it: get "
		"and update each row in a transaction",
		write->view->name, driver_write_print(a->commit, write));
}

/* Whether the writes of ROW from its base on belong behind all triggers so far. */
static bool follows_triggers(const struct applying *a, const struct net_row *row)
{
	if (!row->write || row->is_cleared || row->spans_trigger ||
	    a->last_adopted > row->base)
		return false;
	if (!a->has_cascaded)
		return true;
	/* No read of the program has seen the cascade. A lone sum rests on no read. */
	return row->write == &a->commit->writes[row->base] &&
	       row->write->told->kind == TABLE_WRITE_KIND_INCREMENT &&
	       !write_increments(row->write->told, 0);
}

/* The engine has FRESH in place of the row's `stored`. */
static int row_rebase(struct applying *a, struct net_row *row, struct value *fresh)
{
	const int r = follows_triggers(a, row) ? writes_repeat(a, row, fresh)
					       : columns_merge(a, row, fresh);

	if (row->before == row->stored)
		row->before = fresh;
	row->stored = fresh;
	return r;
}

/* Whether ROW is of an exec on a table with triggers, and is not its first. */
static bool is_later_row(const struct net_row *row)
{
	return row->write && write_flag_number(row->write->told, WRITE_FLAG_ROW) > 1;
}

static bool has_same_parents(const struct net_row *row, const struct value *fresh)
{
	const struct schema *schema = row->view->schema;

	for (size_t i = 0; i < schema->told->n_references; i++) {
		const int at =
			schema_column_by_number(schema, schema->told->references[i].column);

		if (!value_is_same(&row->stored[at], &fresh[at]))
			return false;
	}
	return true;
}

/* A cascade is about to delete ROW. The engine has it as FRESH; without, it may have a new
 * key. */
static int followed_check(const struct applying *a, const struct net_row *row,
			  const struct value *fresh)
{
	const struct schema *schema = row->view->schema;

	if (fresh ? has_same_parents(row, fresh) : apply_has_server(a))
		return 0;
	return cell_fail(a->env->err, CELL_FAILED_PRECONDITION,
			 "a trigger changes %s with %s, which a cascade deletes: "
			 "change that row before the deletion",
			 row->view->name,
			 row_key_print(schema, &schema->keys[0], row->stored, a->env->arena));
}

int net_rebase(struct applying *a, struct net_row *row)
{
	const struct driver_view *view = row->view;
	struct driver_row fresh = { 0 };
	bool may_be_stale;
	int r;

	if (!row->stored || row->n_steps_seen == a->n_steps)
		return 0;
	if (!row->has_followed && (!row->after || row->was_deleted))
		return 0;
	/* A read would split the exec's statement. It sets only the columns that it names. */
	if (apply_has_server(a) && is_later_row(row) && !a->has_cascaded)
		return 0;
	r = net_may_be_stale(a, &may_be_stale);
	if (r || !may_be_stale)
		return r;
	r = a->txn->get(a->txn, view, &view->schema->keys[0], row->stored, &fresh);
	if (r)
		return r;
	if (row->has_followed)
		return followed_check(a, row, fresh.values);
	if (!fresh.values && row->write)
		return refuse_changed(a, row);
	/* A trigger has deleted a child that only a cascade would have changed. */
	if (!fresh.values) {
		row->stored = row->after = NULL;
		return 0;
	}
	r = driver_row_unseal(a->env, view, fresh.values, &fresh.values);
	if (r || net_rows_are_same(view, row->stored, fresh.values))
		return r;
	if (!apply_has_server(a) && is_later_row(row))
		return net_refuse_overtaken(a, row->write);
	return row_rebase(a, row, fresh.values);
}
