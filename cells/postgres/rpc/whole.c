#include "whole.h"

#include "../sql/whole.h"
#include "adopted.h"
#include "exec.h"
#include "trip.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/driver/net.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/write_flags.h>

/* The server plans each run on its own. */
#define RUNS_MAX 128

enum { SPLIT = 1 }; /* the rows cannot be one statement */

struct whole {
	struct committing *c;
	const struct driver_view *view;
	size_t first, n_rows;
	bool cascades; /* it deletes parents, and that or their cascade fires triggers */
	struct cell_arena arena;
	struct pg_value *items; /* all rows of one column, then of the next */
	const char **casts;
	struct whole_run runs[RUNS_MAX];
	size_t n_runs;
	const char *text; /* that a row of the last run would have alone */
};

/* The write of the program that the write INDEX makes. NULL for a cascade. */
static const struct driver_write *origin_of(const struct committing *c, size_t index)
{
	return c->steps ? c->steps[index].write : &c->commit->writes[index];
}

/* The place of the write INDEX in its exec, from 1. Otherwise 0. */
static size_t place_of(const struct committing *c, size_t index)
{
	const struct driver_write *write;

	if (index >= c->in->n_writes)
		return 0;
	write = origin_of(c, index);
	if (!write)
		return 0;
	return write_flag_number(write->told, WRITE_FLAG_ROW);
}

bool whole_may_begin(const struct committing *c, size_t index)
{
	size_t place;

	if (index < c->n_single)
		return false;
	place = place_of(c, index);
	return place > 1 || (place == 1 && place_of(c, index + 1) == 2);
}

/* ---- parameters ---- */

/* The type of an array of column I, or 0. Lists have none, and we know only built-in ones. */
static uint32_t array_of(const struct driver_view *view, size_t i)
{
	const struct type *type = view_type(view, i);
	struct type known;

	if (type->is_array || type->codec == TYPE_AS_TEXT || !type_by_oid(type->oid, &known))
		return 0;
	return known.array;
}

/* Let the server spell ITEM of column I, and its type. */
static int item_spell(struct whole *whole, size_t i, struct pg_value *item)
{
	struct committing *c = whole->c;
	const struct pg_result *result;
	int r = 0;

	if (item->bytes || !whole->casts[i]) {
		r = pg_do(c->call, c->session,
			  "SELECT $1::text, format_type(pg_typeof($1), -1)", item, 1,
			  &result);
		if (r)
			return r;
		if (!whole->casts[i])
			whole->casts[i] =
				cell_arena_strdup(&whole->arena, pg_text(result, 0, 1));
		if (item->bytes)
			*item = pg_text_value(pg_text(result, 0, 0));
	}
	item->oid = TEXT_OID;
	if (!whole->casts[i])
		return no_memory(slot(c), "a statement");
	return 0;
}

static int item_keep(struct whole *whole, struct pg_value *item, size_t spare_bytes)
{
	if (!item->bytes)
		return 0;
	if (!item->len) {
		item->bytes = "";
		return 0;
	}
	item->bytes = arena_copy(&whole->arena, item->bytes, item->len + spare_bytes);
	if (!item->bytes)
		return no_memory(slot(whole->c), "a row");
	return 0;
}

/* PARAMETERS may point into the last answer of the server, so they are copied first. */
static int items_add(struct whole *whole, size_t row, const struct pg_value *parameters)
{
	const size_t n = whole->view->schema->n_columns;
	int r = 0;

	for (size_t i = 0; !r && i < n; i++) {
		whole->items[i * whole->n_rows + row] = parameters[i];
		r = item_keep(whole, &whole->items[i * whole->n_rows + row],
			      parameters[i].is_text);
	}
	for (size_t i = 0; !r && i < n; i++) {
		struct pg_value *item = &whole->items[i * whole->n_rows + row];

		if (!array_of(whole->view, i))
			r = item_spell(whole, i, item) ?: item_keep(whole, item, 0);
	}
	return r;
}

/* Add ROW to the last run, or begin one. */
static int row_add(struct whole *whole, size_t row)
{
	struct committing *c = whole->c;
	const struct cell_arena_mark mark = cell_mark(c->call);
	struct trip_row made;
	int r = trip_row_make(c, whole->first + row, &made);

	if (!r)
		r = items_add(whole, row, made.parameters);
	if (r)
		return r;
	if (whole->text && strcmp(made.text, whole->text) == 0) {
		whole->runs[whole->n_runs - 1].end++;
		/* A whole row keeps its values there. */
		if (made.kind == TABLE_WRITE_KIND_DELETE ||
		    made.kind == TABLE_WRITE_KIND_INCREMENT)
			cell_rewind(c->call, mark);
		return 0;
	}
	if (whole->n_runs == RUNS_MAX)
		return SPLIT;
	whole->text = made.text;
	whole->runs[whole->n_runs++] = (struct whole_run){ .kind = made.kind,
							   .view = made.view,
							   .values = made.values,
							   .first = row,
							   .end = row + 1 };
	return 0;
}

/* ---- the statement ---- */

static int rows_take(struct whole *whole, const struct pg_result *result)
{
	struct committing *c = whole->c;
	struct trip_answer answer = { .result = result, .column = 1 };
	int r = 0;

	if (whole->runs->kind != TABLE_WRITE_KIND_DELETE && pg_rows(result) < whole->n_rows)
		return cell_refuse(c->call, CELL_FAILED_PRECONDITION,
				   "a row of %s: a trigger has skipped the write, or row "
				   "security keeps the row",
				   whole->view->name);
	for (size_t row = 0; !r && row < whole->n_rows; row++) {
		answer.row += answer.n_rows;
		answer.n_rows = 0;
		while (answer.row + answer.n_rows < pg_rows(result) &&
		       (size_t)pg_integer(result, answer.row + answer.n_rows, 0) == row + 1)
			answer.n_rows++;
		r = trip_take_write(c, whole->first + row, &answer);
	}
	return r;
}

static int rows_write(struct whole *whole)
{
	struct committing *c = whole->c;
	const size_t n = whole->view->schema->n_columns;
	struct pg_value *arrays = cell_arena_calloc(&whole->arena, n, sizeof *arrays);
	const struct pg_result *result;
	const char *text;
	int r = 0;

	whole->items =
		cell_arena_calloc(&whole->arena, n * whole->n_rows, sizeof *whole->items);
	whole->casts = cell_arena_calloc(&whole->arena, n, sizeof *whole->casts);
	if (!arrays || !whole->items || !whole->casts)
		return no_memory(slot(c), "a statement");
	for (size_t row = 0; !r && row < whole->n_rows; row++)
		r = row_add(whole, row);
	if (r)
		return r;
	text = sql_whole(whole->runs, whole->n_runs, whole->casts, &whole->arena);
	for (size_t i = 0; i < n; i++)
		if (!text ||
		    !pg_array(&arrays[i], array_of(whole->view, i) ?: TEXT_ARRAY_OID,
			      whole->items + i * whole->n_rows, whole->n_rows, &whole->arena))
			return no_memory(slot(c), "a statement");
	r = pg_do(c->call, c->session, text, arrays, n, &result);
	if (r)
		return trip_explain_rows(c, r, whole->view);
	return rows_take(whole, result);
}

/* One by one, the rows give the same result unless an AFTER trigger reads. */
static int split_check(const struct whole *whole, unsigned events)
{
	struct committing *c = whole->c;
	const struct driver_view *view = whole->view;
	bool may_read = false;
	const int r = whole->cascades
			      ? adopted_reaches(c->s, view, "select|perform|from", &may_read)
			      : adopted_triggers_may_read(c->s, view, events, &may_read);

	if (r || !may_read)
		return r;
	return cell_refuse(c->call, CELL_FAILED_PRECONDITION,
			   "%s trigger of %s would not see the later rows of this "
			   "exec: " EXEC_ADVICE,
			   whole->cascades ? "a" : "an AFTER", view->name);
}

/* Whether the query TEXT gives a row for the relation of VIEW. */
static int catalog_has(struct committing *c, const struct driver_view *view, const char *text,
		       bool *ret)
{
	const struct pg_value relation = pg_text_value(view->relation);
	const struct pg_result *result;
	const int r = pg_do(c->call, c->session, text, &relation, 1, &result);

	*ret = !r && pg_rows(result);
	return r;
}

int whole_write(struct committing *c, size_t *at)
{
	const size_t place = place_of(c, *at);
	struct whole whole = { .c = c, .view = c->commit->writes[*at].view, .first = *at };
	const char *after, *before = "";
	bool has_excluded = false, refers_to_itself = false;
	unsigned events = 0;
	int r;

	for (; place_of(c, *at + whole.n_rows) == place + whole.n_rows; whole.n_rows++) {
		const struct driver_write *write = origin_of(c, *at + whole.n_rows);

		events |= exec_event_of(write->told);
		has_excluded |= exec_excluded_of(write).len > 0;
	}
	c->n_single = *at + whole.n_rows;
	r = exec_trigger_find(c, whole.view, TRIGGER_AFTER_ROW, events, &after);
	/* In one statement, the server refuses it if such a trigger changes a later row. */
	if (!r && !*after && events == TRIGGER_ON_UPDATE)
		r = exec_trigger_find(c, whole.view, TRIGGER_BEFORE_ROW, events, &after);
	if (!r && !*after && whole.view->is_adopted && events & TRIGGER_ON_INSERT)
		r = catalog_has(c, whole.view, SELF_REFERENCE_SQL, &refers_to_itself);
	if (!r && events == TRIGGER_ON_DELETE)
		r = catalog_has(c, whole.view, adopted_cascades_sql, &whole.cascades);
	if (!r && (*after || refers_to_itself) && has_excluded)
		r = exec_trigger_find(c, whole.view, TRIGGER_BEFORE_ROW, TRIGGER_ON_INSERT,
				      &before);
	if (r || (!*after && !refers_to_itself && !whole.cascades))
		return r;
	/* exec_check_excluded() fires a row's BEFORE triggers in a statement of its own. */
	if (place > 1 || *before)
		return split_check(&whole, events);
	r = rows_write(&whole);
	cell_arena_deinit(&whole.arena);
	if (r == SPLIT)
		return split_check(&whole, events);
	*at += whole.n_rows;
	return r;
}
