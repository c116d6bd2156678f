/* The statement for each write, and its answer. */
#include "trip.h"

#include "adopted.h"
#include "exec.h"
#include "generated.h"
#include "hold.h"
#include "reorder.h"
#include "whole.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/driver/by_key.h>
#include <cell/internal/driver/external.h>
#include <cell/internal/driver/unit.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/float_member.h>
#include <cell/internal/table/merge.h>
#include <cell/internal/table/row.h>
#include <cell/internal/table/time_unit.h>
#include <cell/internal/table/value_decimal.h>
#include <cell/internal/table/write_flags.h>

/* A row that row security keeps counts as missing. The statement ends with a condition. */
static const char *remove_text(const struct driver_view *view, const struct driver_view *now,
			       struct cell_arena *arena)
{
	const char *text = sql_delete_row(view, now, arena), *relation;

	if (!text || !view->is_adopted)
		return text;
	text = sql_or_spared(text, view, now, arena);
	relation = sql_literal(view->relation, arena);
	if (!text || !relation)
		return NULL;
	return cell_arena_printf(arena, "%s AND NOT row_security_active(%s::text)", text,
				 relation);
}

static const char *write_text(const struct driver_view *view, const struct driver_view *now,
			      enum table_write_kind kind, const struct value *row,
			      struct cell_arena *arena)
{
	switch (kind) {
	case TABLE_WRITE_KIND_PUT: return sql_put_row(view, now, row, arena);
	case TABLE_WRITE_KIND_INSERT: return sql_insert_row(view, now, row, arena);
	case TABLE_WRITE_KIND_INCREMENT:
	case TABLE_WRITE_KIND_UPDATE: return sql_update_row(view, now, arena);
	case TABLE_WRITE_KIND_REMOVE: return remove_text(view, now, arena);
	case TABLE_WRITE_KIND_DELETE: break;
	}
	return sql_delete_row(view, now, arena);
}

static int missing_code(const struct driver_write *write)
{
	return write_is_presumed(write->told) ? CELL_ABORTED : CELL_NOT_FOUND;
}

static int refuse_missing(struct committing *c, const struct driver_write *write)
{
	return cell_refuse(c->call, missing_code(write), "no %s with %s", write->view->name,
			   driver_write_print(c->commit, write));
}

/* The row of VIEW in RESULT, from column FIRST on; not sealed. */
static int row_read(struct committing *c, const struct driver_view *view,
		    const struct pg_result *result, size_t row, size_t first,
		    struct value **ret)
{
	int r = rows_check(c->call, view, result, first);

	if (r) {
		c->commit->is_stale = true;
		return r;
	}
	return rows_values(c->call, view, result, row, first, ret)
		       ?: driver_row_unseal(&c->commit->env, view, *ret, ret);
}

/* Other programs may have stored more members. VALUE may then only stay as it is. */
static int foreign_keep(struct committing *c, const struct schema_column *column,
			const struct value *stored, struct value *value)
{
	struct value seen = *stored;
	int r;

	if (stored->kind != VALUE_TEXT || value->kind != VALUE_TEXT)
		return 0;
	if (value_equal(stored, value))
		return 0;
	if (nested_fits(column->told, stored))
		return merge_json(column, stored, value, c->commit->env.arena, slot(c));
	r = nested_finish(column->nested, &seen, NESTED_SKIP, c->commit->env.arena, slot(c));
	if (r)
		return r;
	if (value->is_verbatim || !value_equal(&seen, value))
		return cell_refuse(
			c->call, CELL_FAILED_PRECONDITION,
			"%s: the write would lose members that its struct lacks; declare them",
			column->told->name);
	*value = *stored;
	return 0;
}

/* Keep the nested members of the row STORED that VIEW lacks. *RET is a copy of VALUES. */
static int members_keep(struct committing *c, const struct driver_view *view,
			const struct value *stored, const struct value *values,
			struct value **ret)
{
	const struct schema *then = view->schema, *now = view->now->schema;
	int r = driver_row_copy(&c->commit->env, view, values, ret);

	for (size_t i = 0; !r && i < then->n_columns; i++) {
		int grown = nested_grown(&then->columns[i], now);

		if (grown >= 0)
			r = nested_keep_value(then->columns[i].nested,
					      now->columns[grown].nested, &stored[i],
					      &(*ret)[i], slot(c));
		else if (view->is_adopted && then->columns[i].nested)
			r = foreign_keep(c, &then->columns[i], &stored[i], &(*ret)[i]);
	}
	return r;
}

/* Finish VALUES. The owner's JSON that they have as it is STORED may have unknown members. */
static int values_finish(struct committing *c, const struct driver_write *write,
			 const struct value *stored, struct value *values)
{
	const struct schema *schema = write->view->schema;
	int r = 0;

	for (size_t i = 0; !r && write->view->is_adopted && i < schema->n_columns; i++) {
		const struct schema_column *column = &schema->columns[i];

		if (!column->nested || stored[i].kind != VALUE_TEXT ||
		    !value_is_same(&stored[i], &values[i]))
			continue;
		if (write_is_verbatim(write->told, column->told))
			values[i].is_verbatim = true;
		else
			r = nested_finish(column->nested, &values[i], NESTED_SKIP,
					  c->commit->env.arena, slot(c));
	}
	return r ?: driver_write_finish(c->commit, write, values);
}

/* The row in FOUND, as the increment or patch WRITE changes it. */
static int row_patch(struct committing *c, const struct driver_write *write,
		     const struct pg_result *found, struct value **ret)
{
	const struct driver_env *env = &c->commit->env;
	struct value *stored;
	int r = row_read(c, write->view, found, 0, 1, &stored);

	if (!r)
		r = driver_row_copy(env, write->view, stored, ret);
	if (!r)
		r = by_key_increment(env, write, *ret);
	if (!r)
		r = generated_check_patch(c, write, stored, *ret)
			    ?: values_finish(c, write, stored, *ret);
	if (r || !write->view->is_adopted)
		return r;
	return members_keep(c, write->view, stored, *ret, ret);
}

/* The row that WRITE makes, not sealed. FOUND has its old row, if needs_row() says so. */
static int row_make(struct committing *c, const struct driver_write *write,
		    const struct pg_result *found, struct value **ret)
{
	struct value *values = write->values, *stored = NULL;
	bool increments = write->told->kind == TABLE_WRITE_KIND_INCREMENT;
	int r;

	*ret = values;
	if (c->steps)
		return 0;
	if (increments && !pg_rows(found))
		return refuse_missing(c, write);
	if (increments)
		return row_patch(c, write, found, ret);
	if (!found || !pg_rows(found)) {
		if (write->view->is_adopted)
			nested_keep_typed(write->view->schema, write->told, values);
		return driver_write_finish(c->commit, write, values);
	}
	r = row_read(c, write->view, found, 0, 1, &stored)
		       ?: values_finish(c, write, stored, values)
		       ?: members_keep(c, write->view, stored, values, ret);
	if (!r && write->view->is_adopted)
		nested_keep_nulls(write->view->schema, write->told, stored, *ret);
	return r;
}

/* Whether column I is a list or a nested struct whose floats may stand for doubles. */
static bool may_round(const struct driver_view *view, size_t i)
{
	const struct schema_column *column = &view->schema->columns[i];

	if (view_rounds_list(view, i))
		return true;
	return column->nested && !column->told->encrypted && float_is_in(column);
}

/* Whether WRITE may replace such a column. */
static bool may_lose_digits(const struct driver_write *write)
{
	if (write->told->kind == TABLE_WRITE_KIND_INSERT || driver_write_deletes(write))
		return false;
	for (size_t i = 0; i < write->view->schema->n_columns; i++)
		if (may_round(write->view, i))
			return !row_key_has_null(write->view->schema->keys, write->values);
	return false;
}

/* If VALUE differs from column I in FOUND only by rounding, PARAMETER gets the stored bytes.
 */
static int floats_keep(struct committing *c, const struct driver_view *view, size_t i,
		       const struct pg_result *found, const struct value *value,
		       struct pg_value *parameter)
{
	const struct schema_column *column = &view->schema->columns[i];
	const struct table_column wide =
		column->nested ? *column->told : float_widened(column->told);
	struct cell_arena *arena = cell_arena(c->call);
	struct value stored;
	size_t len = 0;
	const uint8_t *bytes = pg_cell(found, 0, i + 1, &len);
	int r;

	/* A whole row may replace values that no member can hold. */
	if (!bytes ||
	    type_decode(&stored, view_type(view, i), &wide, bytes, len, arena, slot(c)) < 0)
		return 0;
	r = float_write_check(column, &stored, value, slot(c));
	if (r != FLOAT_KEEP)
		return r;
	*parameter = (struct pg_value){ .bytes = arena_copy(arena, bytes, len),
					.len = len,
					.oid = parameter->oid };
	return parameter->bytes ? 0 : no_memory(slot(c), "a row of %s", view->name);
}

/* The program's write that WRITE makes, or NULL. */
static const struct table_write *original_find(const struct committing *c,
					       const struct driver_write *write)
{
	if (c->steps)
		write = c->steps[write - c->commit->writes].write;
	return write ? write->told : NULL;
}

/* The same, if it is of an exec, and Cell's table has triggers. */
static const struct table_write *triggered_find(const struct committing *c,
						const struct driver_write *write)
{
	const struct table_write *told = original_find(c, write);

	return write_has_flag(told, WRITE_FLAG_TRIGGERED, 0) ? told : NULL;
}

/* Whether the caller reports the deletion WRITE as done. */
static bool is_counted(const struct committing *c, const struct driver_write *write)
{
	return write_has_flag(original_find(c, write), WRITE_FLAG_COUNTED, 0);
}

/* Set *RET_VIEW to the one whose settable columns the statement names. */
static int parameters_make(struct committing *c, const struct driver_write *write,
			   const struct pg_result *found, struct value **ret_values,
			   struct pg_value **ret, const struct driver_view **ret_view)
{
	const struct driver_view *view = write->view;
	struct driver_write named = *write;
	struct value *values, *stored = NULL;
	int r = row_make(c, write, found, &values);

	if (!r)
		r = driver_row_seal(&c->commit->env, view, values, ret_values)
			    ?: rows_parameters(c->call, view, *ret_values,
					       write->told->kind == TABLE_WRITE_KIND_INSERT,
					       ret);
	for (size_t i = 0; !r && found && pg_rows(found) && i < view->schema->n_columns; i++)
		if (may_round(view, i) && write->told->kind != TABLE_WRITE_KIND_INSERT)
			r = floats_keep(c, view, i, found, &values[i], &(*ret)[i]);
	if (!view->is_adopted)
		named.told = triggered_find(c, write);
	if (!named.told && adopted_minds_columns(view))
		named.told = write->told;
	if (r || !named.told)
		return r;
	if (c->steps)
		stored = c->steps[write - c->commit->writes].stored;
	/* A whole row may replace values that no member can hold. */
	if (found && pg_rows(found) && write->told->kind != TABLE_WRITE_KIND_INSERT &&
	    row_read(c, view, found, 0, 1, &stored) < 0)
		stored = NULL;
	*ret_view = adopted_narrow(&named, stored, values, *ret, cell_arena(c->call));
	return *ret_view ? 0 : no_memory(slot(c), "a statement");
}

/* An upsert needs each required column, and fires the owner's triggers for an insert. */
static enum table_write_kind kind_choose(struct committing *c,
					 const struct driver_write *write,
					 const struct pg_result *found)
{
	const enum table_write_kind kind = write->told->kind;

	if (!adopted_minds_columns(write->view) || kind > TABLE_WRITE_KIND_INSERT)
		return kind;
	if (kind == TABLE_WRITE_KIND_PUT && found && pg_rows(found))
		return TABLE_WRITE_KIND_UPDATE;
	if (write->view->is_external)
		driver_external_note_insert(c->s, write->view);
	return kind;
}

int trip_add_write(struct committing *c, struct trip *trip, size_t index,
		   const struct pg_result *found)
{
	const struct driver_write *write = &c->commit->writes[index];
	const struct driver_view *view = write->view;
	const struct schema_key *key = &view->schema->keys[0];
	struct value *values = write->values;
	size_t n = view->schema->n_columns;
	struct pg_value *parameters;
	enum table_write_kind kind;
	const char *text;
	int r;

	if (driver_write_deletes(write)) {
		r = rows_key(c->call, view, key, values, &parameters);
		n = key->n;
	} else {
		r = parameters_make(c, write, found, &values, &parameters, &view);
	}
	if (r)
		return r;
	kind = kind_choose(c, write, found);
	if (kind > TABLE_WRITE_KIND_INSERT)
		view = hold_locate(c->s, view, values);
	if (exec_is_proposed(write))
		text = exec_proposed_text(write, view, values, cell_arena(c->call));
	else
		text = write_text(view, view->now, kind, values, cell_arena(c->call));
	if (text && kind == TABLE_WRITE_KIND_DELETE &&
	    (view->is_adopted || triggered_find(c, write) || is_counted(c, write)))
		text = sql_or_spared(text, view, view->now, cell_arena(c->call));
	if (!text)
		return no_memory(slot(c), "a statement");
	trip_add(c, trip, STEP_WRITE, index, text, parameters, n);
	return 0;
}

/* Whether write INDEX is an increment, or may lose nested members or digits. */
static bool needs_row(const struct committing *c, size_t index)
{
	const struct driver_view *view;

	if (index >= c->in->n_writes)
		return false;
	if (may_lose_digits(&c->commit->writes[index]))
		return true;
	if (c->steps)
		return false;
	view = c->commit->writes[index].view;
	if (adopted_needs_row(c, &c->commit->writes[index]))
		return !row_key_has_null(view->schema->keys, c->commit->writes[index].values);
	for (size_t i = 0; i < view->schema->n_columns; i++)
		if ((view->is_adopted && view->schema->has_nested) ||
		    (view != view->now &&
		     nested_grown(&view->schema->columns[i], view->now->schema) >= 0))
			return !row_key_has_null(view->schema->keys,
						 c->commit->writes[index].values);
	return c->in->writes[index].kind == TABLE_WRITE_KIND_INCREMENT;
}

bool trip_may_read_ahead(const struct committing *c, size_t table)
{
	if (c->commit->views[table]->is_adopted)
		return false;
	for (size_t i = 0; i < c->in->n_writes; i++)
		if (c->in->writes[i].table == table && needs_row(c, i) && needs_row(c, i + 1))
			return true;
	return false;
}

/* Whether WRITE leaves the row of LATER alone, unless its table has triggers. */
static bool is_apart(const struct driver_write *write, const struct driver_write *later)
{
	const struct driver_view *view = write->view;

	if (view == later->view)
		return driver_key_compare(view->schema->keys, write->values, later->values) !=
		       0;
	return write->told->kind == TABLE_WRITE_KIND_INCREMENT && !view->is_adopted &&
	       strcmp(view->relation, later->view->relation) != 0;
}

/*
 * Whether the write INDEX may read its row before those from FIRST on have written
 * theirs. In an adopted table, other keys may mean the same row.
 */
static bool is_independent(const struct committing *c, size_t first, size_t index)
{
	const struct driver_write *writes = c->commit->writes;
	const struct driver_view *view = writes[index].view;
	const struct schema_key *key = &view->schema->keys[0];

	if (c->changes_others || view->is_adopted || exec_excluded_of(&writes[index]).len)
		return false;
	for (size_t i = 0; i < key->n; i++) {
		const struct table_column *told = view->columns[key->columns[i]].told;

		if (told->type == TABLE_COLUMN_TYPE_TEXT && *told->native)
			return false;
	}
	for (size_t i = first; i < index; i++)
		if (!is_apart(&writes[i], &writes[index]))
			return false;
	return true;
}

/* Ask for the rows of such writes from *AT on. The next trip writes them. */
static int add_rows(struct committing *c, struct trip *trip, size_t *at)
{
	const size_t first = *at;
	const char *text = NULL;

	do {
		const struct driver_write *write = &c->commit->writes[*at];
		const struct schema_key *key = &write->view->schema->keys[0];
		const enum step_kind kind = *at == first ? STEP_ROW : STEP_ROW_AHEAD;
		struct pg_value *parameters;
		const int r = rows_key(c->call, write->view, key, write->values, &parameters);

		if (r)
			return r;
		/* Only an adopted table is located, and its rows come one by one. */
		if (*at == first || write->view != write[-1].view)
			text = sql_get(hold_locate(c->s, write->view, write->values), key,
				       cell_arena(c->call));
		if (!text)
			return no_memory(slot(c), "a statement");
		trip_add(c, trip, kind, (*at)++, text, parameters, key->n);
	} while (trip->n < TRIP_MAX / 2 && needs_row(c, *at) && !whole_may_begin(c, *at) &&
		 is_independent(c, first, *at));
	return 0;
}

static int row_fetch(struct committing *c, const struct driver_write *write,
		     const struct pg_result **ret)
{
	const struct schema_key *key = &write->view->schema->keys[0];
	const char *text = sql_get(write->view, key, cell_arena(c->call));
	struct pg_value *parameters;

	if (!text)
		return no_memory(slot(c), "a statement");
	return rows_key(c->call, write->view, key, write->values, &parameters)
		       ?: pg_do(c->call, c->session, text, parameters, key->n, ret);
}

/* The columns outside of the key are NULL. */
static int deletion_make(struct committing *c, struct trip_row *row)
{
	static const struct value none = { .kind = VALUE_NULL };
	const struct schema *schema = row->view->schema;
	int r = 0;

	row->parameters = cell_arena_calloc(cell_arena(c->call), schema->n_columns,
					    sizeof *row->parameters);
	if (!row->parameters)
		return no_memory(slot(c), "a statement");
	for (size_t i = 0; !r && i < schema->n_columns; i++)
		r = rows_parameter(c->call, row->view, i,
				   schema->columns[i].is_key ? &row->values[i] : &none,
				   &row->parameters[i]);
	return r;
}

int trip_row_make(struct committing *c, size_t index, struct trip_row *ret)
{
	const struct driver_write *write = &c->commit->writes[index];
	const struct pg_result *found = NULL;
	int r = needs_row(c, index) ? row_fetch(c, write, &found) : 0;

	*ret = (struct trip_row){ .kind = kind_choose(c, write, found),
				  .view = write->view,
				  .values = write->values };
	if (!r && driver_write_deletes(write))
		r = deletion_make(c, ret);
	else if (!r)
		r = parameters_make(c, write, found, &ret->values, &ret->parameters,
				    &ret->view);
	if (r)
		return r;
	ret->text = write_text(ret->view, ret->view->now, ret->kind, ret->values,
			       cell_arena(c->call));
	return ret->text ? 0 : no_memory(slot(c), "a statement");
}

static int check_kept_key(struct committing *c, const struct driver_write *write,
			  const struct value *after)
{
	const struct driver_view *view = write->view;
	const struct schema_key *key = &view->schema->keys[0];

	if (!write_has_flag(original_find(c, write), WRITE_FLAG_KEEPS_KEY, 0))
		return 0;
	for (size_t i = 0; i < key->n; i++) {
		const size_t column = key->columns[i];
		const struct driver_column *it = &view->columns[column];
		const int at = schema_column_by_number(view->now->schema, it->told->number);
		const struct type *type = view_type(view, column);
		struct value given = write->values[column];

		/* The server may also generate a key, or spell it in its own way. */
		if (at < 0 || it->is_generated ||
		    (it->is_identity && !write->values[column].integer) ||
		    (it->told->type == TABLE_COLUMN_TYPE_TEXT && *it->told->native &&
		     !starts_with(it->told->native, "varchar")))
			continue;
		if (type->codec == TYPE_TIMESTAMP)
			given.integer = time_unit_floor(type_time_unit(type), given.integer);
		if (value_compare(&given, &after[at]) != 0)
			return cell_refuse(
				c->call, CELL_FAILED_PRECONDITION,
				"%s with %s: a trigger sets another '%s'; only an insert "
				"outside of a transaction can return that",
				view->name, driver_write_print(c->commit, write), it->name);
	}
	return 0;
}

/* WRITE has changed no row. A trigger that returns NULL does that too. */
static int refuse_unwritten(struct committing *c, const struct driver_write *write)
{
	const struct driver_view *view = write->view;
	const struct schema_key *key = &view->schema->keys[0];
	struct strbuf sql = strbuf_new(cell_arena(c->call));
	const bool updates = write->told->kind > TABLE_WRITE_KIND_INSERT;
	const char *why = "a trigger has skipped the write";
	int code = CELL_FAILED_PRECONDITION;
	const struct pg_result *result;
	struct pg_value *values;
	bool is_there;

	strbuf_put(&sql, "SELECT row_security_active(tableoid) FROM %s WHERE ",
		   view->relation);
	sql_put_key_is(&sql, view, key);
	if (!strbuf_text(&sql))
		return no_memory(slot(c), "a statement");
	is_there = rows_key(c->call, view, key, write->values, &values) == 0 &&
		   pg_do(c->call, c->session, sql.text, values, key->n, &result) == 0 &&
		   pg_rows(result);
	if (updates && !is_there)
		return refuse_missing(c, write);
	if (is_there && pg_integer(result, 0, 0)) {
		why = "row security or a trigger keeps the row";
		/* As in SQL, where such an UPDATE finds no row. */
		if (updates)
			code = missing_code(write);
	}
	return cell_refuse(c->call, code, "%s with %s: %s", view->name,
			   driver_write_print(c->commit, write), why);
}

static bool is_as_given(const struct committing *c, const struct driver_write *write,
			const struct value *after)
{
	if (c->in->n_writes > 1 || c->in->n_ranges || write->view != write->view->now ||
	    write->told->kind != TABLE_WRITE_KIND_INSERT ||
	    write_has_flag(write->told, WRITE_FLAG_NAMED, 0))
		return false;
	for (size_t i = 0; i < write->view->schema->n_columns; i++)
		if (!value_is_same(&write->values[i], &after[i]))
			return false;
	return true;
}

/* A DEFERRABLE key may be taken twice for a while. Only a delete by key means both rows. */
static bool may_mean_several(const struct committing *c, const struct driver_write *write)
{
	return write->view->now->defers_key && driver_write_deletes(write) &&
	       !write_is_of_sql(write->told) && !is_counted(c, write);
}

int trip_take_write(struct committing *c, size_t index, const struct trip_answer *answer)
{
	const struct driver_write *write = &c->commit->writes[index];
	const struct driver_view *now = write->view->now;
	const struct pg_result *result = answer->result;
	const size_t row = answer->row, was = answer->column;
	size_t n = now->schema->n_columns;
	struct value *before = NULL, *after = NULL;
	bool had = answer->n_rows && pg_cell(result, row, was, &(size_t){ 0 });
	bool had_expired = had && !pg_integer(result, row, was);
	int r = 0;

	if (exec_is_proposed(write))
		return 0;
	if (answer->n_rows > 1 && !may_mean_several(c, write))
		return rows_refuse_several(c->call, now,
					   driver_write_print(c->commit, write));
	if (had_expired && write->told->kind == TABLE_WRITE_KIND_PUT)
		return cell_refuse(c->call, CELL_ALREADY_EXISTS,
				   "%s with %s has expired, but its key is not free: this "
				   "transaction wrote it, or other rows refer to it",
				   now->name, driver_write_print(c->commit, write));
	if (!answer->n_rows && (now->is_adopted || triggered_find(c, write)) &&
	    !now->expired && !driver_write_deletes(write))
		return refuse_unwritten(c, write);
	if ((!answer->n_rows || had_expired) && write->told->kind != TABLE_WRITE_KIND_DELETE)
		return refuse_missing(c, write);
	if (!answer->n_rows)
		return 0;
	if (!had && is_counted(c, write))
		return cell_refuse(c->call, CELL_FAILED_PRECONDITION, WRITE_KEPT_FORMAT,
				   now->name);
	/* The log must not show that a row was parked. */
	if (c->steps && c->steps[index].before != c->steps[index].stored)
		before = c->steps[index].before;
	else if (had)
		r = row_read(c, now, result, row, was + 1, &before);
	/* A read takes such a row for missing, as expiry's does. Only a blind delete may go
	 * on. */
	if (!r && had_expired && c->in->n_reads && unit_is_coarse(now, before))
		return unit_fail(slot(c), now, UNIT_COARSE);
	if (!r && pg_integer(result, row, was + n + 1))
		r = row_read(c, now, result, row, was + n + 2, &after);
	if (!r && after && write->told->kind != TABLE_WRITE_KIND_INSERT)
		r = generated_check_row(c, write, before, after);
	else if (!r && after)
		r = check_kept_key(c, write, after)
			    ?: generated_check_insert(c, write, after);
	c->is_as_given = !r && after && is_as_given(c, write, after);
	if (!r && (before || after))
		r = driver_commit_record(c->commit, write, now, before, after);
	return r;
}

int trip_add_writes(struct committing *c, struct trip *trip, size_t *at)
{
	while (*at < c->in->n_writes && trip->n < TRIP_MAX / 2) {
		const struct driver_write *write = &c->commit->writes[*at];
		int r;

		if (whole_may_begin(c, *at))
			return trip->n ? 0 : whole_write(c, at);
		if (c->steps)
			write = c->steps[*at].write;
		if (write && exec_excluded_of(write).len) {
			/* The check must see the writes before it. */
			if (trip->n)
				return 0;
			r = exec_check_excluded(c, write);
			if (r)
				return r;
		}
		if (needs_row(c, *at))
			return add_rows(c, trip, at);
		r = trip_add_write(c, trip, (*at)++, NULL);
		if (r)
			return r;
	}
	return 0;
}
