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
	return float_holds(real) || float_as_printed((double)(float)real) == real;
}

int float_refuse(const char *name, struct cell_error *err)
{
	return cell_fail(
		err, CELL_OUT_OF_RANGE,
		"'%s' has a number that a float would round; make that member a double",
		name);
}

int float_list_check(struct value doubles, const char *name, struct cell_error *err)
{
	struct value item;

	while (doubles.kind == VALUE_LIST &&
	       value_next(&doubles, TABLE_COLUMN_TYPE_DOUBLE, &item))
		if (!float_holds(item.real))
			return float_refuse(name, err);
	return 0;
}

static bool has_float(const struct schema_column *column)
{
	const struct cell_nested *shape = column->nested;

	for (const struct cell_nested *it = shape; shape && it < nested_next(shape); it++)
		if (it->kind == CELL_COLUMN_FLOAT)
			return true;
	return column->told->type == TABLE_COLUMN_TYPE_FLOAT;
}

/* JSON is a value of MEMBER. The parser has limited its depth. */
static bool json_rounds(json_t *json, const struct cell_nested *member)
{
	const char *name;
	json_t *inner;
	size_t i;

	if (json_is_number(json))
		return member->kind == CELL_COLUMN_FLOAT &&
		       !float_shows(json_number_value(json));
	json_array_foreach(json, i, inner)
		if (json_rounds(inner, member))
			return true;
	json_object_foreach(json, name, inner) {
		const struct cell_nested *below =
			nested_find(member, member->form == CELL_NESTED_MAP ? "value" : name);

		if (below && json_rounds(inner, below))
			return true;
	}
	return false;
}

/* The program refuses a text that is no JSON. */
static bool nested_rounds(const struct cell_nested *shape, const struct value *value)
{
	json_auto_t *json =
		json_loadb((const char *)value->bytes, value->len,
			   JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, NULL);

	return json && json_rounds(json, shape);
}

/* A search for the float would not find a double that differs from it. */
static bool is_indexed(const struct schema *schema, size_t column)
{
	for (const struct schema_key *key = schema->keys; key < schema->keys + schema->n_keys;
	     key++)
		for (size_t i = 0; i < key->n; i++)
			if (key->columns[i] == column)
				return true;
	return false;
}

int float_read(const struct driver_view *view, size_t i, struct value *value,
	       struct cell_error *err)
{
	const struct schema_column *column = &view->schema->columns[i];
	const char *name = view->columns[i].name;

	if (view->columns[i].stored != column->told || !has_float(column))
		return 0;
	if (value->kind == VALUE_TEXT && nested_rounds(column->nested, value))
		return float_refuse(name, err);
	if (value->kind != VALUE_REAL || float_holds(value->real))
		return 0;
	if (!float_shows(value->real) || is_indexed(view->schema, i))
		return float_refuse(name, err);
	value->real = (double)(float)value->real;
	return 0;
}

int floats_widen(struct driver_view *stored, const struct schema *after,
		 struct cell_error *err)
{
	for (size_t i = 0; i < stored->schema->n_columns; i++) {
		const struct schema_column *column = &stored->schema->columns[i];
		const int next = schema_column_by_number(after, column->told->number);
		struct table_column *wide;

		if (column->told->encrypted || !has_float(column) ||
		    (next >= 0 && has_float(&after->columns[next])))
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
