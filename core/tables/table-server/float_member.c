#include <cell/internal/table/column_note.h>
#include <cell/internal/table/float_member.h>

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/nested.h>
#include <cell/internal/table/nested_json.h>
#include <float.h>
#include <jansson.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

double float_as_printed(double real)
{
	char text[40];

	for (int digits = FLT_DIG; digits <= FLT_DECIMAL_DIG; digits++) {
		(void)snprintf(text, sizeof text, "%.*g", digits, real);
		if (strtof(text, NULL) == (float)real)
			return strtod(text, NULL);
	}
	return real;
}

bool float_holds(double real)
{
	if (!isfinite(real))
		return true;
	return fabs(real) <= (double)FLT_MAX && (double)(float)real == real;
}

bool float_shows(double real)
{
	return float_as_printed((double)(float)real) == real;
}

bool float_is_in(const struct schema_column *column)
{
	const struct cell_nested *shape = column->nested;

	for (const struct cell_nested *it = shape; shape && it < nested_next(shape); it++)
		if (it->kind == CELL_COLUMN_FLOAT)
			return true;
	return column->told->type == TABLE_COLUMN_TYPE_FLOAT;
}

/* ---- notes ---- */

bool float_is_noted(const struct driver_view *view, size_t i)
{
	return column_note_find(COLUMN_NOTE_ROUNDED, view, i, "") &&
	       float_is_in(&view->schema->columns[i]);
}

int float_note(const struct driver_view *view, size_t i, struct cell_error *err)
{
	const char *name = view->columns[i].name;
	const int r = column_note_add(COLUMN_NOTE_ROUNDED, view, i, "", err);

	if (r || !view->schema->columns[i].is_key)
		return r;
	return cell_fail(err, CELL_OUT_OF_RANGE,
			 "a float would round the key '%s'; make that member a double", name);
}

/* ---- the floats in a list or a nested struct ---- */

struct floats {
	struct cell_arena *arena;
	bool only_rounded;
	bool has_failed;
	float *at;
	size_t n;
};

static void floats_add(struct floats *all, double real)
{
	float *it = array_push(all->arena, all->at, all->n);

	if (it)
		*it = (float)real;
	all->has_failed |= !it;
}

/* JSON is a value of MEMBER, and has floats as they are printed. The parser limits its depth.
 */
static void floats_add_json(struct floats *all, json_t *json,
			    const struct cell_nested *member)
{
	const char *name;
	json_t *inner;
	size_t i;

	if (json_is_number(json) && member->kind == CELL_COLUMN_FLOAT &&
	    !(all->only_rounded && float_shows(json_number_value(json))))
		floats_add(all, json_number_value(json));
	json_array_foreach(json, i, inner)
		floats_add_json(all, inner, member);
	json_object_foreach(json, name, inner) {
		const struct cell_nested *below =
			nested_find(member, member->form == CELL_NESTED_MAP ? "value" : name);

		if (below)
			floats_add_json(all, inner, below);
	}
}

/* A stored list has doubles, and a written one floats. Others refuse a text that is no JSON.
 */
static struct floats floats_of(const struct schema_column *column, struct value value,
			       bool is_stored, struct cell_arena *arena)
{
	const enum table_column_type type =
		is_stored ? TABLE_COLUMN_TYPE_DOUBLE : TABLE_COLUMN_TYPE_FLOAT;
	struct floats all = { .arena = arena, .only_rounded = is_stored };
	json_auto_t *json = NULL;
	struct value item;

	while (value.kind == VALUE_LIST && value_next(&value, type, &item))
		if (!is_stored || !float_holds(item.real))
			floats_add(&all, item.real);
	if (value.kind == VALUE_TEXT && column->nested) {
		json = json_loadb((const char *)value.bytes, value.len,
				  JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL,
				  NULL);
		floats_add_json(&all, json, column->nested);
	}
	return all;
}

/* ---- reading and writing ---- */

bool float_rounds(const struct schema_column *column, const struct value *stored)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	struct floats rounded;

	if (stored->kind == VALUE_REAL)
		return !float_holds(stored->real);
	rounded = floats_of(column, *stored, true, &scratch);
	return rounded.n || rounded.has_failed;
}

int float_read(const struct driver_view *view, size_t i, struct value *stored,
	       struct cell_error *err)
{
	const struct schema_column *column = &view->schema->columns[i];
	bool rounds;

	if (view->columns[i].stored != column->told || !float_is_in(column))
		return 0;
	if (stored->kind != VALUE_REAL && float_is_noted(view, i))
		return 0;
	rounds = float_rounds(column, stored);
	if (stored->kind == VALUE_REAL)
		stored->real = (double)(float)stored->real;
	return rounds ? float_note(view, i, err) : 0;
}

static bool reads_as(const struct schema_column *column, struct value stored,
		     struct value value, struct cell_arena *arena)
{
	struct value wide, narrow;

	if (column->nested)
		return nested_finish(column->nested, &stored, NESTED_SKIP, arena, NULL) ==
			       0 &&
		       value_equal(&stored, &value);
	while (value_next(&stored, TABLE_COLUMN_TYPE_DOUBLE, &wide)) {
		wide.real = (double)(float)wide.real;
		if (!value_next(&value, TABLE_COLUMN_TYPE_FLOAT, &narrow) ||
		    value_compare(&wide, &narrow) != 0)
			return false;
	}
	return value.len == 0;
}

/* Any order serves, and this one also has NaN. */
static int bytes_compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(float));
}

int float_write_check(const struct schema_column *column, const struct value *stored,
		      const struct value *value, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	struct floats rounded, written;

	if (column->told->encrypted || stored->kind != value->kind || !float_is_in(column))
		return 0;
	if (column->nested && value_equal(stored, value))
		return 0;
	rounded = floats_of(column, *stored, true, &scratch);
	if (!rounded.n && !rounded.has_failed)
		return 0;
	if (reads_as(column, *stored, *value, &scratch))
		return FLOAT_KEEP;
	written = floats_of(column, *value, false, &scratch);
	if (rounded.has_failed || written.has_failed)
		return no_memory(err, "column '%s'", column->told->name);
	qsort(rounded.at, rounded.n, sizeof(float), bytes_compare);
	for (size_t i = 0; i < written.n; i++)
		if (bsearch(&written.at[i], rounded.at, rounded.n, sizeof(float),
			    bytes_compare))
			return cell_fail(
				err, CELL_FAILED_PRECONDITION,
				"the write would round a stored number in '%s'; make its float a double",
				column->told->name);
	return 0;
}

/* ---- migrations ---- */

int float_refuse_change(const struct driver_view *view, size_t i, struct cell_error *err)
{
	return cell_fail(
		err, CELL_FAILED_PRECONDITION,
		"this change would round a stored number in '%s'; make its float a double",
		view->columns[i].told->name);
}

int floats_widen(struct driver_view *stored, const struct schema *after,
		 struct cell_error *err)
{
	for (size_t i = 0; i < stored->schema->n_columns; i++) {
		const struct schema_column *column = &stored->schema->columns[i];
		const int next = schema_column_by_number(after, column->told->number);
		struct table_column *wide;

		if (column->told->encrypted || !float_is_in(column) ||
		    (next >= 0 && float_is_in(&after->columns[next])))
			continue;
		wide = arena_copy(&stored->arena, column->told, sizeof *wide);
		if (!wide)
			return no_memory(err, "table %s", stored->name);
		if (!column->nested)
			wide->type = TABLE_COLUMN_TYPE_DOUBLE;
		stored->columns[i].stored = wide;
	}
	return 0;
}

bool floats_become_doubles(const struct table_column *before,
			   const struct table_column *after)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct table_column wide = *before;
	struct table_enum_value *entries =
		arena_copy(&arena, before->values, before->n_values * sizeof *entries);

	if (!entries)
		return false;
	/* An entry reads ".side one float". */
	for (struct table_enum_value *it = entries; it < entries + before->n_values; it++) {
		const char *kind = strrchr(it->name, ' ');

		if (kind && strcmp(kind, " float") == 0)
			it->name = cell_arena_printf(&arena, "%.*s double",
						     (int)(kind - it->name), it->name);
		if (!it->name)
			return false;
	}
	wide.values = entries;
	return !nested_lacks(&wide, after);
}
