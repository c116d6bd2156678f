#include "custom.h"

#include "columns.h"
#include "versions.h"

#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/nested.h>
#include <cell/internal/table/row.h>
#include <cell/internal/table/versions.h>

#define ADVICE "let a program get the row, and put it in the same call"

/* One change of a row. */
struct change {
	const struct ledger *ledger;
	struct spread_row *state;
	struct hybrid *clock;
	uint64_t place;
};

static size_t hidden_of(const struct ledger *ledger)
{
	return (size_t)table_versions_column(ledger->table->schema->told);
}

/* The dot of the next write. A writer's times rise, and its number is new at each start. */
static struct spread_stamp dot_next(const struct change *change, uint64_t author)
{
	return (struct spread_stamp){ .writer = change->ledger->writer,
				      .time = hybrid_next(change->clock,
							  change->ledger->now_us),
				      .place = change->place,
				      .low = (int64_t)author };
}

/* The now() of columns that the version HEAD lacks. A put that replaces it passes that on. */
static int64_t origin_of(const struct spread_stamp *head)
{
	return head->high ? head->high : (int64_t)head->time;
}

/* A column that came later has its default. That must be the same on each node. */
static int version_fill(const struct ledger *ledger, const struct spread_row *state,
			const struct spread_stamp *head, struct spread_row *ret)
{
	const struct draft_moment moment = { .now_us = origin_of(head) };

	if (versions_columns(state, head, ledger->arena, ret) < 0)
		return -ENOMEM;
	return columns_fill(ledger->table->schema, ret, NULL, &moment, ledger->arena);
}

static int version_show(const struct ledger *ledger, const struct spread_row *state,
			const struct spread_stamp *head, struct value *values)
{
	struct spread_row columns;

	if (version_fill(ledger, state, head, &columns) < 0)
		return -ENOMEM;
	return columns_show(ledger->table->schema, &columns, values, ledger->arena);
}

/* ---- what a write has seen ---- */

static int seen_read(const struct ledger *ledger, const struct value *values,
		     struct versions *ret)
{
	const struct value *hidden = &values[hidden_of(ledger)];

	if (versions_read(hidden->bytes, hidden->kind == VALUE_NULL ? 0 : hidden->len, ret))
		return 0;
	return cell_fail(ledger->err, CELL_INVALID_ARGUMENT,
			 "%s." VERSIONS_COLUMN " is damaged", ledger->table->name);
}

static bool has_seen(const struct versions *seen, const struct spread_stamp *head)
{
	for (size_t i = 0; i < seen->n_dots; i++) {
		const uint8_t *dot = seen->dots + i * VERSIONS_DOT_SIZE;

		if (cell_load_u64(dot) == head->writer &&
		    cell_load_u64(dot + 8) == head->time)
			return true;
	}
	return seen->author && seen->author == (uint64_t)head->low;
}

/* The heads of the versions that SEEN names, oldest first. */
static int seen_list(const struct change *change, const struct versions *seen,
		     struct spread_stamp **ret, size_t *ret_n)
{
	size_t n;

	if (versions_list(change->state, change->ledger->arena, ret, &n) < 0)
		return -ENOMEM;
	*ret_n = 0;
	for (size_t i = 0; i < n; i++)
		if (has_seen(seen, &(*ret)[i]))
			(*ret)[(*ret_n)++] = (*ret)[i];
	return 0;
}

/* ---- columns that the writer lacks ---- */

static const struct spread_stamp *column_find(const struct spread_row *columns,
					      uint32_t number)
{
	for (size_t i = 0; i < columns->n_stamps; i++)
		if (columns->stamps[i].column == number)
			return &columns->stamps[i];
	return NULL;
}

/* COLUMNS gets those that only the version HEAD has. */
static int columns_inherit(const struct change *change, const struct spread_stamp *head,
			   struct spread_row *columns)
{
	struct cell_arena *arena = change->ledger->arena;
	struct spread_row old;
	int r = versions_columns(change->state, head, arena, &old);

	for (size_t i = 0; r == 0 && i < old.n_stamps; i++)
		if (!column_find(columns, old.stamps[i].column))
			r = stamps_add(columns, &old.stamps[i], 1, arena);
	return r;
}

static struct value text_of(const struct spread_stamp *stamp)
{
	return (struct value){ .kind = VALUE_TEXT,
			       .bytes = stamp->data,
			       .len = stamp->n_data };
}

/* 1 if a declaration of the table has had the column of STAMP, with all its nested members.
 */
static int was_declared(const struct ledger *ledger, const struct spread_stamp *stamp)
{
	const bool is_dropped =
		schema_column_by_number(ledger->table->schema, stamp->column) < 0;
	const struct value text = text_of(stamp);
	struct lineage lineage;
	const int r = catalog_lineage(ledger->table, ledger->view->txn, ledger->arena,
				      &lineage, ledger->err);

	if (r < 0)
		return r;
	for (size_t i = 0; i < lineage.n; i++)
		for (size_t k = 0; k < lineage.versions[i].n_columns; k++) {
			const struct table_column *column = &lineage.versions[i].columns[k];

			if (column->number == stamp->column &&
			    (is_dropped ||
			     (column_is_nested(column) && nested_fits(column, &text))))
				return 1;
		}
	return 0;
}

/* 1 if the writer of ROW lacks the column of STAMP, and that column was not dropped. */
static int column_is_hidden(const struct ledger *ledger, const struct draft_row *row,
			    const struct spread_stamp *stamp)
{
	const int at = schema_column_by_number(ledger->table->schema, stamp->column);
	int r;

	if (at >= 0)
		return row->knows && !row->knows[at];
	r = was_declared(ledger, stamp);
	return r < 0 ? r : !r;
}

/* The members of the nested COLUMN that the writer of ROW has. */
static const struct cell_nested *shape_known(const struct ledger *ledger,
					     const struct draft_row *row,
					     const struct schema_column *column)
{
	const int was =
		row->former ? schema_column_by_number(row->former, column->told->number) : -1;

	if (was >= 0 && nested_grown(&row->former->columns[was], ledger->table->schema) >= 0)
		return row->former->columns[was].nested;
	return column->nested;
}

/* 1 if STAMP has data in members that KNOWN lacks. Another node may know more of them. */
static int members_are_hidden(const struct ledger *ledger, const struct cell_nested *known,
			      const struct schema_column *column,
			      const struct spread_stamp *stamp)
{
	const struct value text = text_of(stamp);
	int r = 0;

	if (known != column->nested)
		r = nested_hides(known, column->nested, &text, ledger->err);
	if (r || nested_fits(column->told, &text))
		return r;
	r = was_declared(ledger, stamp);
	return r < 0 ? r : !r;
}

/* As must_keep(). A nested value stays whole, so the put must agree with all that it knows of
 * it. */
static int members_must_keep(const struct ledger *ledger, const struct draft_row *row,
			     const struct schema_column *column,
			     const struct spread_stamp *old, const struct spread_stamp *put)
{
	const struct cell_nested *known = shape_known(ledger, row, column);
	struct value seen = text_of(old), written = text_of(put), whole = seen;
	struct cell_error why = { .code = 0 };
	int r = members_are_hidden(ledger, known, column, old);

	if (r <= 0)
		return r;
	r = nested_finish(known, &seen, NESTED_SKIP, ledger->arena, ledger->err);
	if (r == 0 && put->type)
		r = nested_finish(known, &written, NESTED_SKIP, ledger->arena, ledger->err);
	if (r < 0)
		return r;
	if (put->type && value_equal(&seen, &written))
		return 1;
	(void)nested_finish(known, &whole, NESTED_REFUSE, ledger->arena, &why);
	return cell_fail(
		ledger->err, CELL_FAILED_PRECONDITION,
		"%s: the write would lose members that this program was built without "
		"(%s); declare them, and build it again",
		rows_print(ledger->table, row->after, ledger->arena), why.text);
}

/* The versions that a put has seen, oldest first. */
struct replaced {
	const struct spread_stamp *heads;
	size_t n;
};

/* Whether each of them has a value in the column NUMBER. */
static bool column_is_always_set(const struct spread_row *state, struct replaced replaced,
				 uint32_t number)
{
	size_t n_set = 0;

	for (size_t i = 0; i < state->n_stamps; i++) {
		const struct spread_stamp *stamp = &state->stamps[i];

		if (stamp->column != number || !stamp->type)
			continue;
		for (size_t k = 0; k < replaced.n; k++)
			n_set += version_has(&replaced.heads[k], stamp);
	}
	return n_set == replaced.n;
}

/*
 * 1 if the writer of ROW cannot have merged OLD, which must then stay in place of PUT. 0 if
 * PUT replaces it. CELL_FAILED_PRECONDITION if either choice would lose a value.
 */
static int must_keep(const struct change *change, const struct draft_row *row,
		     struct replaced replaced, const struct spread_stamp *old,
		     const struct spread_stamp *put)
{
	const struct ledger *ledger = change->ledger;
	const struct schema *schema = ledger->table->schema;
	const int at = schema_column_by_number(schema, old->column);
	int r;

	if (stamp_has_same_value(old, put))
		return 0;
	r = column_is_hidden(ledger, row, old);
	if (r || at < 0)
		return r;
	r = columns_can_show(&schema->columns[at], old, ledger->arena);
	if (r < 0)
		return r;
	if (!r)
		return cell_fail(
			ledger->err, CELL_FAILED_PRECONDITION,
			"%s: the write would lose a value of '%s' that does not fit this "
			"node's table; put the row with a program whose type holds it",
			rows_print(ledger->table, row->after, ledger->arena),
			schema->columns[at].told->name);
	if (!schema->columns[at].nested || !old->type)
		return 0;
	/* The writer means this NULL. One that it has read may only be the result of a merge.
	 */
	if (!put->type && column_is_always_set(change->state, replaced, put->column))
		return 0;
	return members_must_keep(ledger, row, &schema->columns[at], old, put);
}

/*
 * What becomes of the version HEAD: the COLUMNS of the put, but its own values where the
 * writer lacks a column or a member. A column that it never had stays absent, and so keeps
 * its default. A newer program merges those later.
 */
static int successor_make(const struct change *change, const struct draft_row *row,
			  struct replaced replaced, const struct spread_stamp *head,
			  const struct spread_row *columns, struct spread_row *ret)
{
	struct cell_arena *arena = change->ledger->arena;
	struct spread_stamp *stamps =
		cell_arena_calloc(arena, columns->n_stamps, sizeof *stamps);
	struct spread_row old;
	size_t n = 0;

	if (!stamps || version_fill(change->ledger, change->state, head, &old) < 0)
		return -ENOMEM;
	for (size_t i = 0; i < columns->n_stamps; i++) {
		const struct spread_stamp *put = &columns->stamps[i];
		const struct spread_stamp *own = column_find(&old, put->column);
		const int r = own ? must_keep(change, row, replaced, own, put)
				  : column_is_hidden(change->ledger, row, put);

		if (r < 0)
			return r;
		if (!r)
			stamps[n++] = *put;
		else if (own)
			stamps[n++] = *own;
	}
	*ret = (struct spread_row){ .stamps = stamps, .n_stamps = n };
	return 0;
}

static bool successors_are_same(const struct spread_row *a, const struct spread_row *b)
{
	if (a->n_stamps != b->n_stamps)
		return false;
	for (size_t i = 0; i < a->n_stamps; i++)
		if (a->stamps[i].column != b->stamps[i].column ||
		    !stamp_has_same_value(&a->stamps[i], &b->stamps[i]))
			return false;
	return true;
}

/* Whether one of ALL behind the Ith of N is the same. */
static bool successor_repeats(const struct spread_row *all, size_t i, size_t n)
{
	for (size_t later = i + 1; later < n; later++)
		if (successors_are_same(&all[i], &all[later]))
			return true;
	return false;
}

/* The first of ALL that is the same as the Ith. */
static size_t successor_first(const struct spread_row *all, size_t i)
{
	size_t first = 0;

	while (!successors_are_same(&all[first], &all[i]))
		first++;
	return first;
}

/* ---- writes ---- */

static int columns_of(const struct ledger *ledger, const struct value *values,
		      struct spread_row *ret)
{
	*ret = (struct spread_row){ 0 };
	return columns_stamp(ledger->table->schema, ret, &(struct put){ .after = values },
			     ledger->arena);
}

/* FORMER is the head of the version that it replaces, or NULL. */
static int version_add(const struct change *change, const struct spread_row *columns,
		       uint64_t author, const struct spread_stamp *former)
{
	struct spread_stamp dot = dot_next(change, author);

	if (former)
		dot.high = origin_of(former);
	return versions_add(change->state, &dot, columns, change->ledger->arena);
}

/* Add the ROWS that a tool writes back. */
static int others_add(const struct change *change, struct cell_bytes rows,
		      const struct draft_row *row)
{
	const struct ledger *ledger = change->ledger;
	const struct schema *schema = ledger->table->schema;
	struct cell_bytes bytes;

	while (versions_next(&rows, &bytes)) {
		struct value *values = rows_values(ledger->table, ledger->arena);
		struct spread_row columns;
		int r;

		if (!values)
			return -ENOMEM;
		r = row_decode(schema, bytes.at, bytes.len, values, ledger->arena,
			       ledger->err);
		if (r < 0)
			return r;
		for (size_t i = 0; i < schema->n_columns; i++)
			if (schema->columns[i].is_key)
				values[i] = row->after[i];
		r = row_finish(schema, values, false, &(struct row_moment){ 0 },
			       ledger->arena, ledger->err);
		if (r == 0)
			r = columns_of(ledger, values, &columns);
		if (r == 0)
			r = version_add(change, &columns, 0, NULL);
		if (r < 0)
			return r;
	}
	return 0;
}

/* Replace the N versions HEADS by their successors. Equal ones become one. */
static int versions_replace(const struct change *change, const struct draft_row *row,
			    const struct spread_stamp *heads, size_t n,
			    struct spread_row *columns, uint64_t author)
{
	const struct replaced replaced = { .heads = heads, .n = n };
	struct spread_row *all = cell_arena_calloc(change->ledger->arena, n, sizeof *all);
	int r = all ? 0 : -ENOMEM;

	for (size_t i = n; r == 0 && i > 0; i--)
		r = columns_inherit(change, &heads[i - 1], columns);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = successor_make(change, row, replaced, &heads[i], columns, &all[i]);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = versions_remove(change->state, &heads[i], change->ledger->arena);
	for (size_t i = 0; r == 0 && i < n; i++)
		if (!successor_repeats(all, i, n))
			r = version_add(change, &all[i], author,
					&heads[successor_first(all, i)]);
	return r;
}

static int row_put(const struct change *change, const struct draft_row *row)
{
	struct spread_stamp *heads;
	struct spread_row columns;
	struct versions seen;
	int r = seen_read(change->ledger, row->after, &seen);
	size_t n = 0;

	if (r == 0)
		r = columns_of(change->ledger, row->after, &columns);
	if (r == 0)
		r = seen_list(change, &seen, &heads, &n);
	if (r == 0)
		r = others_add(change, seen.others, row);
	if (r < 0)
		return r;
	if (!n)
		return version_add(change, &columns, seen.author, NULL);
	return versions_replace(change, row, heads, n, &columns, seen.author);
}

/* Remove the versions that the call has read; without a read, all that this node has. */
static int row_delete(const struct change *change, const struct draft_row *row)
{
	const struct spread_stamp dot = dot_next(change, 0);
	struct spread_stamp *heads;
	struct versions seen;
	size_t n = 0;
	int r = seen_read(change->ledger, row->read ?: row->before, &seen);

	if (r == 0)
		r = seen_list(change, &seen, &heads, &n);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = versions_remove(change->state, &heads[i], change->ledger->arena);
	if (r < 0)
		return r;
	return versions_advance(change->state, &dot, change->ledger->arena);
}

int custom_stamp(const struct ledger *ledger, struct spread_row *state,
		 const struct draft_row *row, struct hybrid *clock, uint64_t place)
{
	const struct change change = {
		.ledger = ledger, .state = state, .clock = clock, .place = place
	};
	int r = 0;

	if (row->before && row->was_deleted)
		r = row_delete(&change, row);
	if (r == 0 && row->after)
		r = row_put(&change, row);
	if (r == -ENOMEM)
		return no_memory(ledger->err, "a commit");
	return r;
}

int custom_check(const struct ledger *ledger, const struct spread_row *state,
		 const struct draft_row *row, struct hybrid clock)
{
	struct spread_row after = *state;
	size_t n = 0, n_kept = 0;
	const int r = custom_stamp(ledger, &after, row, &clock, UINT64_MAX);

	if (r < 0)
		return r;
	for (; n < after.n_stamps && version_is_head(&after.stamps[n]); n++)
		n_kept += after.stamps[n].place != UINT64_MAX;
	/* A tool may write back all that a merge has left. */
	if (n_kept && n > CUSTOM_VERSIONS_MAX)
		return cell_fail(ledger->err, CELL_RESOURCE_EXHAUSTED,
				 "%s would have %zu versions, limit %d; " ADVICE,
				 rows_print(ledger->table, row->after, ledger->arena), n,
				 CUSTOM_VERSIONS_MAX);
	if (spread_row_type.bound(&after) <= CUSTOM_BYTES_MAX)
		return 0;
	if (n > 1)
		return cell_fail(ledger->err, CELL_RESOURCE_EXHAUSTED,
				 "the versions of %s would have more than %u MiB; " ADVICE,
				 rows_print(ledger->table, row->after, ledger->arena),
				 CUSTOM_BYTES_MAX >> 20);
	return cell_fail(ledger->err, CELL_INVALID_ARGUMENT,
			 "%s is too large; a row of a custom table has at most %u MiB",
			 rows_print(ledger->table, row->after, ledger->arena),
			 CUSTOM_BYTES_MAX >> 20);
}

int custom_restore(const struct ledger *ledger, struct spread_row *state,
		   struct hybrid *clock, uint64_t place)
{
	const struct change change = {
		.ledger = ledger, .state = state, .clock = clock, .place = place
	};
	struct spread_stamp *heads;
	struct spread_row columns;
	size_t n = 0;
	int r = versions_list(state, ledger->arena, &heads, &n);

	for (size_t i = 0; r == 0 && i < n; i++) {
		r = versions_columns(state, &heads[i], ledger->arena, &columns);
		if (r == 0)
			r = versions_remove(state, &heads[i], ledger->arena);
		if (r == 0)
			r = version_add(&change, &columns, 0, &heads[i]);
	}
	return r;
}

/* ---- reads ---- */

int custom_show(const struct ledger *ledger, const struct spread_row *state,
		struct value *values)
{
	struct strbuf hidden = strbuf_new(ledger->arena);
	uint8_t bytes[VERSIONS_DOT_SIZE];
	struct spread_stamp *heads;
	bool is_unfit = false;
	size_t n;

	if (versions_list(state, ledger->arena, &heads, &n) < 0)
		return -ENOMEM;
	(void)versions_head_write(bytes, 0, n);
	strbuf_add(&hidden, (const char *)bytes, VERSIONS_HEAD_SIZE);
	for (size_t i = 0; i < n; i++) {
		cell_store_u64(bytes, heads[i].writer);
		cell_store_u64(bytes + 8, heads[i].time);
		strbuf_add(&hidden, (const char *)bytes, VERSIONS_DOT_SIZE);
	}
	for (size_t i = 0; i < n; i++) {
		const int r = version_show(ledger, state, &heads[i], values);
		struct cell_store_bytes row;

		if (r < 0)
			return r;
		is_unfit |= r == COLUMNS_UNFIT;
		if (i + 1 == n)
			break;
		row = rows_wire_values(ledger->table, values, ledger->arena);
		if (!row.at)
			return -ENOMEM;
		cell_store_u32(bytes, (uint32_t)row.len);
		strbuf_add(&hidden, (const char *)bytes, 4);
		strbuf_add(&hidden, row.at, row.len);
	}
	if (hidden.failed)
		return -ENOMEM;
	values[hidden_of(ledger)] = (struct value){ .kind = VALUE_BYTES,
						    .bytes = (const uint8_t *)hidden.text,
						    .len = hidden.len };
	return is_unfit ? COLUMNS_UNFIT : 0;
}
