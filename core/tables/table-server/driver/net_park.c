/*
 * Finds a value for a row to hold while it makes room for another. Only the commit itself
 * sees it. Values near the present one are tried, because they have the column's form and are
 * likely to pass its checks. Pure.
 */
#include "apply.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/expression.h>
#include <cell/time.h>

/* First NULL, then distances that double, then all short ones. Each goes up and down. */
#define DOUBLINGS  31
#define CANDIDATES (1 + 2 * DOUBLINGS + 2 * 128)
#define SECOND_US  1000000

enum { FOUND = 1, TAKEN };

static int64_t distance_of(unsigned candidate)
{
	const unsigned step = (candidate - 1) / 2;
	const int64_t distance = step < DOUBLINGS ? INT64_C(1) << step : step - DOUBLINGS + 3;

	return candidate % 2 ? distance : -distance;
}

/* Digits take the place of the last characters. That keeps a number or a UUID well-formed. */
static bool text_vary(struct value *value, uint64_t number, struct cell_arena *arena)
{
	uint8_t digits[20], *first = digits + sizeof digits, *bytes;
	size_t n, kept;

	do
		*--first = (uint8_t)('0' + number % 10);
	while (number /= 10);
	n = (size_t)(digits + sizeof digits - first);
	kept = value->len > n ? value->len - n : 0;
	while (value->kind == VALUE_TEXT && kept && (value->bytes[kept] & 0xc0) == 0x80)
		kept--;
	if (value->kind == VALUE_DECIMAL && !memchr(value->bytes, '.', kept))
		kept = 0;
	bytes = cell_arena_alloc(arena, kept + n);
	if (!bytes)
		return false;
	memcpy(bytes + kept, first, n);
	if (kept)
		memcpy(bytes, value->bytes, kept);
	value->bytes = bytes;
	value->len = kept + n;
	return true;
}

/* Make VALUE of COLUMN the CANDIDATE. False if there is no such value. */
static bool value_vary(struct value *value, const struct table_column *column,
		       unsigned candidate, struct cell_arena *arena)
{
	int64_t by;

	if (candidate == 0) {
		*value = (struct value){ .kind = VALUE_NULL };
		return column->nullable;
	}
	by = distance_of(candidate);
	switch (value->kind) {
	case VALUE_BOOL: value->boolean = !value->boolean; return by == 1;
	case VALUE_INT:
		if (column->type == TABLE_COLUMN_TYPE_TIME)
			by *= SECOND_US;
		if (__builtin_add_overflow(value->integer, by, &value->integer))
			return false;
		if (column->type == TABLE_COLUMN_TYPE_TIME)
			return cell_time_is_valid(value->integer);
		return column->type == TABLE_COLUMN_TYPE_INT64 ||
		       value->integer == (int32_t)value->integer;
	case VALUE_UINT:
		return !__builtin_add_overflow(value->natural, by, &value->natural) &&
		       (column->type == TABLE_COLUMN_TYPE_UINT64 ||
			value->natural <= UINT32_MAX);
	case VALUE_REAL: value->real = (float)(value->real + (double)by); return true;
	case VALUE_DECIMAL:
	case VALUE_TEXT:
	case VALUE_BYTES: return by > 0 && text_vary(value, (uint64_t)by, arena);
	default: return false;
	}
}

/* ---- whether a candidate is free ---- */

struct parking {
	const struct net_row *row;
	struct value *values;
};

static bool is_new(const struct parking *p, const struct schema_key *key)
{
	return !row_key_has_null(key, p->values) &&
	       driver_key_compare(key, p->values, p->row->stored) != 0;
}

/* A child that waits for its parent would go with the parked row. */
static int children_look(struct applying *a, const struct link *link, void *userdata)
{
	const struct parking *p = userdata;
	struct net_search search;
	int r;

	if (!is_new(p, link->key))
		return 0;
	r = link_children(a, link, &p->values[link->key->columns[0]], &search);
	return r || !net_next(a, &search) ? r : TAKEN;
}

static int key_look(struct applying *a, const struct parking *p, const struct schema_key *key)
{
	struct net_search search = { .view = p->row->view, .key = key, .values = p->values };
	struct driver_row other = { 0 };
	int r;

	if (!is_new(p, key))
		return 0;
	if (net_next(a, &search))
		return TAKEN;
	r = a->txn->get(a->txn, search.view, key, p->values, &other);
	/* The engine's type for the column is narrower than ours. */
	if (r == CELL_OUT_OF_RANGE || r == CELL_INVALID_ARGUMENT)
		return TAKEN;
	return r || !other.values ? r : TAKEN;
}

/* FOUND if the values of P free KEY, and may be stored. */
static int candidate_try(struct applying *a, struct parking *p, const struct schema_key *key)
{
	const struct schema *schema = p->row->view->schema;
	int r = 0;

	if (apply_has_server(a) && row_finish(schema, p->values, false, &a->commit->moment,
					      a->env->arena, a->env->err))
		return 0;
	if (driver_key_compare(key, p->values, p->row->stored) == 0)
		return 0;
	for (size_t i = 0; !r && i < schema->n_keys; i++)
		if (!i || schema->keys[i].is_unique)
			r = key_look(a, p, &schema->keys[i]);
	if (!r)
		r = links_to(a, p->row->view, children_look, p);
	if (r == TAKEN)
		return 0;
	return r ?: FOUND;
}

/* ---- the search ---- */

/* Whether parking may set COLUMN to free KEY. A server computes columns by itself. */
static bool can_free(const struct applying *a, const struct net_row *row,
		     const struct schema_key *key, size_t column)
{
	const struct schema *schema = row->view->schema;
	const struct schema_column *it = &schema->columns[column];

	if (it->told->encrypted || (apply_has_server(a) && it->computed))
		return false;
	if (it->is_key && key != &schema->keys[0])
		return false;
	for (size_t i = 0; i < key->n; i++) {
		const struct expression *computed = schema->columns[key->columns[i]].computed;

		if (key->columns[i] == column ||
		    (apply_has_server(a) && computed && expression_uses(computed, column)))
			return true;
	}
	return false;
}

static int column_try(struct applying *a, struct parking *p, const struct schema_key *key,
		      size_t column)
{
	const struct schema *schema = p->row->view->schema;

	/* Many rows of a commit tend to find room at the same distance. */
	for (unsigned i = 0; i <= CANDIDATES; i++) {
		const unsigned candidate = i ? i - 1 : a->last_candidate;
		int r;

		memcpy(p->values, p->row->stored, schema->n_columns * sizeof *p->values);
		if (!value_vary(&p->values[column], schema->columns[column].told, candidate,
				a->env->arena))
			continue;
		r = candidate_try(a, p, key);
		if (r == FOUND)
			a->last_candidate = candidate;
		if (r)
			return r;
	}
	return 0;
}

int net_park(struct applying *a, struct net_row *row, const struct schema_key *key)
{
	const struct schema *schema = row->view->schema;
	struct net_step step = { .view = row->view,
				 .stored = row->stored,
				 .is_parking = true,
				 .is_detaching = !row->after };
	struct parking p = { .row = row };
	int r = driver_row_new(a->env, row->view, &p.values);

	for (size_t i = 0; !r && i < schema->n_columns; i++) {
		step.column = (uint16_t)i;
		if (can_free(a, row, key, i))
			r = column_try(a, &p, key, i);
	}
	if (r < 0)
		return r;
	if (r != FOUND)
		return cell_fail(
			a->env->err, CELL_FAILED_PRECONDITION,
			"%s with %s must hold another value while rows exchange it, "
			"and none is free: let the column be NULL, or widen its check",
			row->view->name,
			row_key_print(schema, key, row->stored, a->env->arena));
	step.after = row->stored = p.values;
	return a->engine->step(a->engine, &step);
}
