#include "columns.h"

#include <cell/internal/table/nested.h>
#include <cell/internal/table/migrate.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/table/value_decimal.h>
#include <errno.h>
#include <string.h>

/* ---- one value ---- */

/* The bits of a double, as a number that sorts as it does; and back. */
static int64_t real_turn(int64_t bits)
{
	return bits < 0 ? bits ^ INT64_MAX : bits;
}

static __int128 number_of(const struct value *value)
{
	switch (value->kind) {
	case VALUE_BOOL: return value->boolean;
	case VALUE_INT: return value->integer;
	case VALUE_UINT: return value->natural;
	case VALUE_REAL: return real_turn(value->integer);
	default: return 0;
	}
}

static struct spread_stamp stamp_of(const struct table_column *column,
				    const struct value *value)
{
	struct spread_stamp stamp = { .column = column->number,
				      .merge = table_merge_of(column),
				      .type = value->kind == VALUE_NULL ? 0 : column->type,
				      .is_list = value->kind == VALUE_LIST,
				      .is_secret = column->encrypted };

	stamp_set_number(&stamp, (unsigned __int128)number_of(value));
	if (value->kind >= VALUE_TEXT) {
		stamp.data = value->bytes;
		stamp.n_data = value->len;
	}
	return stamp;
}

/* False if COLUMN cannot hold it. */
static bool value_of(const struct table_column *column, const struct spread_stamp *stamp,
		     struct value *ret, struct cell_arena *arena)
{
	const struct table_column declaration = { .type = stamp->type,
						  .repeated = stamp->is_list };
	struct value value = { .kind = VALUE_NULL };

	if (stamp->type < 0 || stamp->type > TABLE_COLUMN_TYPE_DATE)
		return false;
	if (stamp->type)
		value.kind = stamp->is_list ? VALUE_LIST : value_kind_of(stamp->type);
	if (value.kind == VALUE_DECIMAL) {
		if (value_decimal_read(&value, stamp->data, stamp->n_data, arena) < 0)
			return false;
	} else if (value.kind >= VALUE_TEXT) {
		/* Text counts as bytes, so that the conversion checks it. */
		value = (struct value){ .kind = stamp->is_list ? VALUE_LIST : VALUE_BYTES,
					.bytes = stamp->data,
					.len = stamp->n_data };
	} else if (value.kind == VALUE_BOOL) {
		value.boolean = stamp->low != 0;
	} else {
		value.integer = value.kind == VALUE_REAL ? real_turn(stamp->low) : stamp->low;
	}
	return migration_convert(&declaration, column, &value, ret, arena);
}

/* Another node may know more members. They stay in the stamp. */
static int nested_of(const struct schema_column *column, const struct spread_stamp *stamp,
		     struct value *ret, struct cell_arena *arena)
{
	if (!stamp->type)
		return 0;
	*ret = (struct value){ .kind = VALUE_TEXT,
			       .bytes = stamp->data,
			       .len = stamp->n_data };
	return nested_finish(column->nested, ret, NESTED_SKIP, arena, NULL);
}

int columns_can_show(const struct schema_column *column, const struct spread_stamp *stamp,
		     struct cell_arena *arena)
{
	struct value value;
	int r;

	if (!column->nested)
		return value_of(column->told, stamp, &value, arena);
	r = nested_of(column, stamp, &value, arena);
	return r == -ENOMEM ? r : r == 0;
}

static struct value nearest(const struct table_column *column, __int128 sum)
{
	bool is_signed = value_kind_of(column->type) == VALUE_INT;
	bool is_wide = column->type == TABLE_COLUMN_TYPE_INT64 ||
		       column->type == TABLE_COLUMN_TYPE_UINT64;
	__int128 max = (is_wide ? UINT64_MAX : UINT32_MAX) >> is_signed;
	__int128 min = is_signed ? -max - 1 : 0;

	if (sum < min)
		sum = min;
	if (sum > max)
		sum = max;
	return (struct value){ .kind = value_kind_of(column->type),
			       .natural = (uint64_t)sum };
}

/* What COLUMN has if nobody has said anything. False without memory. */
static bool blank(const struct schema_column *column, struct cell_arena *arena,
		  struct value *ret)
{
	const struct table_column *declaration = column->told;

	*ret = (struct value){ .kind = declaration->repeated
					       ? VALUE_LIST
					       : value_kind_of(declaration->type) };
	if (column->fallback == SCHEMA_FALLBACK_VALUE) {
		*ret = column->value;
	} else if (declaration->nullable) {
		ret->kind = VALUE_NULL;
	} else if (ret->kind == VALUE_INT && declaration->n_values) {
		ret->integer = declaration->values[0].number;
	} else if (ret->kind == VALUE_DECIMAL) {
		return value_decimal_make(ret, (cell_decimal){ 0 }, arena);
	} else if (ret->kind >= VALUE_TEXT) {
		ret->len = declaration->fixed && !declaration->repeated ? declaration->length
									: 0;
		ret->bytes = cell_arena_calloc(arena, 1, ret->len + 1);
		return ret->bytes != NULL;
	}
	return true;
}

/* ---- rows ---- */

/* A row's stamps of one column. Columns are asked for by rising number. */
struct run {
	const struct spread_row *row;
	size_t first, end;
};

static void run_find(struct run *run, const struct table_column *column)
{
	const struct spread_stamp *stamps = run->row->stamps;
	uint32_t merge = table_merge_of(column);

	for (run->first = run->end; run->end < run->row->n_stamps; run->end++) {
		const struct spread_stamp *stamp = &stamps[run->end];

		if (stamp->column > column->number ||
		    (stamp->column == column->number && stamp->merge > merge))
			break;
		if (stamp->column < column->number || stamp->merge < merge)
			run->first = run->end + 1;
	}
}

/* The stamp that a write of WRITER replaces. A zeroed one if there is none. */
static struct spread_stamp run_replaced(const struct run *run, uint64_t writer)
{
	for (size_t i = run->first; i < run->end; i++)
		if (run->row->stamps[i].merge != MERGE_SUM ||
		    run->row->stamps[i].writer == writer)
			return run->row->stamps[i];
	return (struct spread_stamp){ 0 };
}

int columns_stamp(const struct schema *schema, struct spread_row *row, const struct put *put,
		  struct cell_arena *arena)
{
	struct spread_stamp *stamps =
		cell_arena_calloc(arena, 2 * schema->n_columns, sizeof *stamps);
	struct run run = { .row = row };
	size_t n = 0;

	if (!stamps)
		return -ENOMEM;
	for (size_t k = 0; k < schema->n_columns; k++) {
		size_t i = schema->order[k];
		const struct schema_column *column = &schema->columns[i];
		struct spread_stamp stamp = stamp_of(column->told, &put->after[i]), old;
		/* Nodes that insert a sum, or a table's only row, start from the same
		 * default. */
		bool has_start =
			!put->before && (stamp.merge == MERGE_SUM || !schema->keys[0].n);
		struct value before = put->before ? put->before[i] : (struct value){ 0 };

		if (column->computed || stamp.merge == MERGE_VERSIONS)
			continue;
		if (has_start && !blank(column, arena, &before))
			return -ENOMEM;
		if ((put->before || has_start) && value_is_same(&before, &put->after[i]) &&
		    number_of(&before) == stamp_number(&stamp)) {
			if (has_start)
				stamps[n++] = stamp;
			continue;
		}
		run_find(&run, column->told);
		old = run_replaced(&run, put->writer);
		stamp.writer = put->writer;
		stamp.place = put->place;
		stamp.time = put->time > old.time ? put->time : old.time + 1;
		if (stamp.merge == MERGE_SUM && has_start)
			stamps[n++] = stamp_of(column->told, &before);
		if (stamp.merge == MERGE_SUM)
			stamp_set_number(&stamp,
					 (unsigned __int128)stamp_number(&old) +
						 (unsigned __int128)(stamp_number(&stamp) -
								     number_of(&before)));
		stamps[n++] = stamp;
	}
	if (!put->before)
		row->born = put->time;
	return stamps_add(row, stamps, n, arena);
}

int columns_fill(const struct schema *schema, struct spread_row *row,
		 const struct value *shown, const struct draft_moment *moment,
		 struct cell_arena *arena)
{
	const struct spread_row was = *row;
	struct run run = { .row = &was };
	int r = 0;

	for (size_t k = 0; r == 0 && k < schema->n_columns; k++) {
		size_t i = schema->order[k];
		struct value value = shown ? shown[i] : (struct value){ 0 };
		struct spread_stamp stamp;

		run_find(&run, schema->columns[i].told);
		if (run.first < run.end || schema->columns[i].computed)
			continue;
		if (!shown)
			draft_fall_back(&schema->columns[i], moment, arena, &value);
		stamp = stamp_of(schema->columns[i].told, &value);
		if (value.kind != VALUE_NULL)
			r = stamps_add(row, &stamp, 1, arena);
	}
	return r;
}

/* A write from before a mark may merge into a sealed row. Programs seal rows with stamp 0. */
static void unsealed_flag(const struct table_table *table, struct value *values)
{
	const int stamp = personal_stamp_column(table);

	for (size_t i = 0; stamp >= 0 && i < table->n_columns; i++)
		if (values[i].kind != VALUE_NULL &&
		    personal_is_member(table, table->columns[i].name))
			values[stamp].integer = 0;
}

int columns_show(const struct schema *schema, const struct spread_row *row,
		 struct value *values, struct cell_arena *arena)
{
	struct run run = { .row = row };
	bool is_unfit = false;
	struct cell_error err;
	int r;

	for (size_t k = 0; k < schema->n_columns; k++) {
		const struct schema_column *column = &schema->columns[schema->order[k]];
		struct value *value = &values[schema->order[k]];
		unsigned __int128 sum = 0;
		bool fits = true;

		*value = (struct value){ 0 };
		if (column->computed)
			continue;
		run_find(&run, column->told);
		if (table_merge_of(column->told) == MERGE_SUM) {
			for (size_t i = run.first; i < run.end; i++)
				sum += (unsigned __int128)stamp_number(&row->stamps[i]);
			*value = nearest(column->told, (__int128)sum);
		} else if (run.first < run.end && column->nested) {
			r = nested_of(column, &row->stamps[run.first], value, arena);
			if (r == -ENOMEM)
				return r;
			fits = r == 0;
		} else if (run.first < run.end) {
			fits = value_of(column->told, &row->stamps[run.first], value, arena);
		}
		is_unfit |= !fits;
		if ((!fits || (value->kind == VALUE_NULL && !column->told->nullable)) &&
		    !blank(column, arena, value))
			return -ENOMEM;
	}
	unsealed_flag(schema->told, values);
	r = row_finish(schema, values, false, &(struct row_moment){ 0 }, arena, &err);
	if (r == -ENOMEM)
		return r;
	return r < 0 || is_unfit ? COLUMNS_UNFIT : 0;
}

/* ---- declarations ---- */

static bool is_same_column(const struct table_column *a, const struct table_column *b)
{
	return a->number == b->number && table_merge_of(a) == table_merge_of(b) &&
	       (!strcmp(a->name, b->name) || !strcmp(a->renamed_from, b->name) ||
		!strcmp(a->name, b->renamed_from));
}

int columns_agree(const struct schema *schema, const struct table_table *theirs,
		  struct cell_error *err)
{
	const struct table_index *a = schema->told->key, *b = theirs->key;
	size_t n = a ? a->n_columns : 0;

	if (table_is_custom(theirs) != table_is_custom(schema->told))
		return cell_fail(err, CELL_FAILED_PRECONDITION, "it is %s there, and %s here",
				 table_replicate_name(theirs),
				 table_replicate_name(schema->told));
	for (size_t k = 0; k < theirs->n_columns; k++) {
		const struct table_column *there = &theirs->columns[k], *here;
		int i = schema_column_by_number(schema, there->number);

		if (i < 0)
			i = schema_column_by_name(schema, there->name);
		if (i < 0)
			continue;
		here = schema->columns[i].told;
		if (!is_same_column(here, there))
			return cell_fail(
				err, CELL_FAILED_PRECONDITION,
				"column %u is '%s' (%s) there, column %u is '%s' (%s) here",
				there->number, there->name,
				table_merge_name(table_merge_of(there)), here->number,
				here->name, table_merge_name(table_merge_of(here)));
		/* Its sealed values would show as empty ones. */
		if (personal_is_member(theirs, there->name) &&
		    !personal_is_member(schema->told, here->name))
			return cell_fail(err, CELL_FAILED_PRECONDITION,
					 "'%s' is personal data there, but not here", here->name);
	}
	if (n != (b ? b->n_columns : 0) ||
	    (n && memcmp(a->columns, b->columns, n * sizeof(uint32_t))))
		return cell_fail(err, CELL_FAILED_PRECONDITION, "it has another key there");
	return 0;
}
