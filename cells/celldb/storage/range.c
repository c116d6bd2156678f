#include "range.h"

#include "ties.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <string.h>

int range_index(const struct catalog_version *version, uint32_t index, size_t *ret,
		struct cell_error *err)
{
	const struct catalog_table *table = version->table;

	for (size_t i = 0; index > RANGE_BY_COLUMN && i < table->n_indexes; i++) {
		const struct schema_key *key = &table->indexes[i].key;

		*ret = i;
		if (key->n == 1 &&
		    catalog_key_column(table->schema, key, 0) == index - RANGE_BY_COLUMN)
			return 0;
	}
	if (index >= version->n_indexes)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s has no index %u",
				 version->table->name, index);
	if (version->indexes[index] == UINT16_MAX)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "%s: the index was dropped since the program was built",
				 version->table->name);
	*ret = version->indexes[index];
	return 0;
}

/* Put behind KEY what the row BYTES gives of the index's first columns. */
static int bound(struct range *range, struct layout_key *key, struct range_bound *exact,
		 const uint8_t *bytes, size_t len, bool as_prefix, struct cell_arena *arena,
		 struct cell_error *err)
{
	const struct catalog_table *table = range->table;
	const struct schema_key *columns = &table->indexes[range->index].key;
	struct value *values;
	size_t n;
	int r;

	if (!len)
		return 0;
	values = rows_values(table, arena);
	if (!values)
		return no_memory(err, "a key");
	r = row_decode(table->schema, bytes, len, values, arena, err);
	if (r < 0)
		return r;
	n = row_key_given(columns, values);
	if (n == 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s: the bounds of the scan do not match its index",
				 table->name);
	*exact = (struct range_bound){ .values = values, .n = n };
	return rows_bound(table, range->index, values, n, as_prefix, key, err);
}

static bool is_before(const struct layout_key *low, struct cell_store_bytes key)
{
	size_t n = key.len < low->len ? key.len : low->len;
	int order = memcmp(key.at, low->bytes, n);

	return order < 0 || (order == 0 && key.len < low->len);
}

static bool is_behind(const struct layout_key *high, struct cell_store_bytes key)
{
	size_t n = key.len < high->len ? key.len : high->len;

	return memcmp(key.at, high->bytes, n) > 0;
}

/*
 * Leave only what comes after the position WHERE. No key begins with another, so the next
 * one is found by counting the bytes up or down. A column's first byte ends the carry.
 */
static int narrow(struct range *range, const char *where, bool backwards,
		  struct cell_arena *arena, struct cell_error *err)
{
	const struct catalog_table *table = range->table;
	struct cell_store_bytes own;
	struct layout_key next;
	struct value *values;
	int r = row_position_read(table->schema, where, &values, arena, err);

	if (r == 0)
		r = rows_key(table, values, arena, &own, err);
	if (r == 0 && range->index)
		r = rows_index_key(table, range->index, values, own, &next, err);
	else if (r == 0)
		rows_place(table, own, &next);
	if (r != 0)
		return r;
	range->after = values;
	range->is_backwards = backwards;
	if (range->index && next.len > TIES_SHARED) {
		next.len = TIES_SHARED;
	} else {
		while (next.bytes[next.len - 1] == (backwards ? 0x00 : 0xff))
			next.len--;
		next.bytes[next.len - 1] += backwards ? -1 : 1;
	}
	if (!backwards && !is_before(&range->low, layout_bytes(&next)))
		range->low = next;
	/* As an upper end, a key includes all that begin with it. */
	if (backwards && !is_behind(&range->high, layout_bytes(&next)) &&
	    !layout_begins(layout_bytes(&range->high), &next))
		range->high = next;
	return 0;
}

/* TEXT calls the columns by the names that they have in VERSION. */
static int where_read(struct range *range, const struct catalog_version *version,
		      const char *text, struct cell_arena *arena, struct cell_error *err)
{
	const struct schema *now = range->table->schema, *then = version->former ?: now;
	struct table_column *columns =
		arena_copy(arena, now->told->columns, now->n_columns * sizeof *columns);
	int r;

	if (!columns)
		return no_memory(err, "a filter");
	for (size_t i = 0; i < now->n_columns; i++) {
		const int k = schema_column_by_number(then, columns[i].number);

		columns[i].name = k < 0 ? "" : then->columns[k].told->name;
	}
	r = expression_parse(&range->where, text, columns, now->n_columns, arena, NULL, err);
	if (r == 0 && expression_kind(range->where) != VALUE_BOOL &&
	    expression_kind(range->where) != VALUE_NULL)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "'%s' is not a condition", text);
	return r;
}

int range_of(struct range *ret, const struct catalog_version *version,
	     const struct table_scan_request *scan, struct cell_arena *arena,
	     struct cell_error *err)
{
	const struct catalog_table *table = version->table;
	struct range *range = ret;
	int r;

	range->table = table;
	range->where = NULL;
	range->after = NULL;
	range->from.n = range->to.n = 0;
	range->is_prefix = scan->prefix;
	r = range_index(version, scan->index, &range->index, err);
	if (r < 0)
		return r;
	if (range->index == 0)
		layout_rows(&range->low, table->id);
	else
		layout_index(&range->low, table->id, table->indexes[range->index].id);
	range->high = range->low;
	r = bound(range, &range->low, &range->from, scan->from, scan->n_from, scan->prefix,
		  arena, err);
	if (r == 0 && scan->prefix)
		range->high = range->low;
	else if (r == 0)
		r = bound(range, &range->high, &range->to, scan->to, scan->n_to, false, arena,
			  err);
	if (r == 0 && row_is_position(scan->where))
		r = narrow(range, scan->where, scan->backwards, arena, err);
	else if (r == 0 && *scan->where)
		r = where_read(range, version, scan->where, arena, err);
	if (r < 0)
		return cell_wrap(err, r, "scan of '%s'", table->name);
	return 0;
}

int range_of_expired(struct range *ret, const struct catalog_table *table, int64_t first_us,
		     int64_t last_us, struct cell_arena *arena, struct cell_error *err)
{
	const struct cell_store_bytes any = { "", 0 };
	struct value *values = rows_values(table, arena), *time;
	int r;

	if (!values)
		return no_memory(err, "a key");
	*ret = (struct range){ .table = table, .index = table->schema->expires };
	time = &values[table->indexes[ret->index].key.columns[0]];
	*time = (struct value){ .kind = VALUE_INT, .integer = first_us };
	r = rows_index_key(table, ret->index, values, any, &ret->low, err);
	time->integer = last_us;
	if (r < 0)
		return r;
	return rows_index_key(table, ret->index, values, any, &ret->high, err);
}

/* Whether KEY, of the store, is in it. */
static bool range_has_key(const struct range *range, struct cell_store_bytes key)
{
	return !is_before(&range->low, key) && !is_behind(&range->high, key);
}

bool range_is_past(const struct range *range, bool backwards, struct cell_store_bytes key)
{
	return backwards ? is_before(&range->low, key) : is_behind(&range->high, key);
}

static bool has_prefix(const struct schema_key *key, const struct value *values,
		       struct range_bound prefix)
{
	uint16_t last = key->columns[prefix.n - 1];
	struct value start = values[last];

	if (start.kind >= VALUE_TEXT && start.len > prefix.values[last].len)
		start.len = prefix.values[last].len;
	return row_key_compare(key, values, prefix.values, prefix.n - 1) == 0 &&
	       value_equal(&start, &prefix.values[last]);
}

bool range_has_long(const struct range *range, const struct value *values)
{
	const struct schema_key *key = &range->table->indexes[range->index].key;

	if (range->after) {
		int order = ties_compare(range->table, range->index, values, range->after);

		if (range->is_backwards ? order >= 0 : order <= 0)
			return false;
	}
	if (range->is_prefix && range->from.n)
		return has_prefix(key, values, range->from);
	return row_key_compare(key, values, range->from.values, range->from.n) >= 0 &&
	       row_key_compare(key, values, range->to.values, range->to.n) <= 0;
}

int range_matches(const struct range *range, const struct value *values,
		  struct cell_arena *arena, bool *ret, struct cell_error *err)
{
	struct value value;
	int r;

	*ret = true;
	if (!range->where)
		return 0;
	r = expression_value(range->where, values, &value, arena, err);
	if (r == 0)
		*ret = value.kind == VALUE_BOOL && value.boolean;
	return r;
}

int range_has(const struct range *range, const struct value *values,
	      struct cell_store_bytes key, struct cell_arena *arena, bool *ret,
	      struct cell_error *err)
{
	struct layout_key place;
	int r = 0;

	if (range->index == 0)
		rows_place(range->table, key, &place);
	else
		r = rows_index_key(range->table, range->index, values, key, &place, err);
	if (r < 0)
		return r;
	*ret = range_has_key(range, layout_bytes(&place));
	if (*ret && range->index && place.len > TIES_SHARED)
		*ret = range_has_long(range, values);
	return *ret ? range_matches(range, values, arena, ret, err) : 0;
}
