/* db::find: picks an index, makes bounds of the conditions on it, and filters by the rest. */
#include "table_filter.h"
#include "table_page.h"
#include "table_time.h"
#include "sealed.h"
#include "txn_foreign.h"

#include <cell/date.h>
#include <cell/internal/table/schema.h>
#include <limits.h>
#include <math.h>

/* A database may limit its primary keys, and refuses a longer bound on them. */
#define BOUND_BYTES_MAX 500

struct finding {
	struct cell_call *call;
	const struct cell_table *table;
	struct table_filter filter;
	const struct cell_column *order; /* or NULL */
	bool is_descending;
	struct cell_arena arena;
};

/* A way to read the rows. */
struct plan {
	struct cell_scan range;
	void *from, *to;
	unsigned n_equal; /* leading columns of the index that have one value */
	bool *is_met;     /* for each term: by all rows of the range */
};

/* --- what is asked --- */

static int term_add(struct finding *it, const struct cell_column *column,
		    struct cell_find_test test)
{
	const bool is_text =
		column->kind == CELL_COLUMN_TEXT || column->kind == CELL_COLUMN_CHARS;

	if ((unsigned)test.op > CELL_FIND_NOT_NULL)
		return call_refuse(it->call, CELL_INVALID_ARGUMENT,
				   "%s.%s: the condition is not one of db-find(7)",
				   it->table->name, column->name);
	if (is_text && test.op < CELL_FIND_NULL) {
		if (!test.text)
			return call_refuse(
				it->call, CELL_INVALID_ARGUMENT,
				"%s.%s is compared with a null pointer: write DB_NULL",
				it->table->name, column->name);
		test.bytes = DB_BYTES(strlen(test.text), (const uint8_t *)test.text);
		if (!cell_text_is_valid(test.bytes.at, test.bytes.len))
			return call_refuse(it->call, CELL_INVALID_ARGUMENT,
					   "%s.%s is compared with text that is not UTF-8",
					   it->table->name, column->name);
	}
	it->filter.terms[it->filter.n++] = (struct filter_term){ column, test };
	return 0;
}

/* A transaction's own rows lack their computed values. */
static int check_computed(struct finding *it, const struct cell_column *column)
{
	const struct txn_table *where;

	if (!(column->flags & CELL_COLUMN_COMPUTED) || !call_has_txn(it->call))
		return 0;
	where = table_txn_table(it->call, it->table);
	if (!where)
		return CELL_RESOURCE_EXHAUSTED;
	if (!where->n_writes)
		return 0;
	return call_refuse(it->call, CELL_UNIMPLEMENTED,
			   "the transaction has written %s, and only its commit computes %s: "
			   "find before you write",
			   it->table->name, column->name);
}

static int member_read(struct finding *it, const struct cell_find_member *member)
{
	const struct cell_column *column = &it->table->columns[member->column];
	const size_t n_before = it->filter.n;
	int r = 0;

	if (member->order && it->order)
		return call_refuse(it->call, CELL_INVALID_ARGUMENT,
				   "%s is ordered by both %s and %s: name only the first",
				   it->table->name, it->order->name, column->name);
	if (member->order) {
		it->order = column;
		it->is_descending = member->order == DB_DESC;
	}
	for (size_t i = 0; r == 0 && i < CELL_FIND_TESTS_MAX; i++)
		if (member->tests[i]->op)
			r = term_add(it, column, *member->tests[i]);
	if (r < 0 || (!member->order && it->filter.n == n_before))
		return r;
	return check_computed(it, column);
}

/* --- bounds --- */

static bool integer_is_within(const struct cell_find_test *test, int64_t min, uint64_t max)
{
	return test->is_negative ? (int64_t)test->integer >= min : test->integer <= max;
}

static bool bytes_store(const struct cell_column *column, struct cell_bytes bytes, void *row)
{
	void *at = column_member_of(column, row);

	if (column->kind == CELL_COLUMN_TEXT || column->kind == CELL_COLUMN_BYTES) {
		memcpy(at, &bytes.at, sizeof bytes.at);
		if (column->kind == CELL_COLUMN_BYTES)
			*column_count_in(column, row) = bytes.len;
		return true;
	}
	if (bytes.len > column->size ||
	    (column->kind == CELL_COLUMN_BLOCK && bytes.len < column->size))
		return false;
	memset(at, 0, column->size);
	memcpy(at, bytes.at, bytes.len);
	return true;
}

/*
 * Give ROW the value of TERM; false if its member cannot hold that. A float or a time may be
 * rounded. The bound still holds, because all stored values are rounded the same way.
 */
static bool value_store(const struct filter_term *term, void *row)
{
	const struct cell_column *column = term->column;
	const struct cell_find_test *test = &term->test;
	void *at = column_member_of(column, row);

	if (column->has_offset != UINT32_MAX)
		*((bool *)row + column->has_offset) = true;
	switch ((enum cell_column_kind)column->kind) {
	case CELL_COLUMN_BOOL: *(bool *)at = test->integer; return test->integer <= 1;
	case CELL_COLUMN_INT32:
	case CELL_COLUMN_ENUM:
		*(int32_t *)at = (int32_t)test->integer;
		if (column_is_date(column))
			return integer_is_within(test, CELL_DATE_MIN, CELL_DATE_MAX);
		return integer_is_within(test, INT32_MIN, INT32_MAX);
	case CELL_COLUMN_UINT32:
		*(uint32_t *)at = (uint32_t)test->integer;
		return integer_is_within(test, 0, UINT32_MAX);
	case CELL_COLUMN_INT64:
		*(int64_t *)at = (int64_t)test->integer;
		table_time_round(column, row);
		if (column->flags & CELL_COLUMN_TIME)
			return integer_is_within(test, CELL_TIME_MIN, CELL_TIME_MAX);
		return integer_is_within(test, INT64_MIN, INT64_MAX);
	case CELL_COLUMN_UINT64: *(uint64_t *)at = test->integer; return !test->is_negative;
	case CELL_COLUMN_FLOAT:
		*(float *)at = (float)test->real;
		return isfinite(*(float *)at);
	case CELL_COLUMN_DOUBLE: *(double *)at = test->real; return isfinite(test->real);
	case CELL_COLUMN_MESSAGE: *(cell_decimal *)at = test->decimal; return true;
	default: return bytes_store(column, test->bytes, row);
	}
}

/* Whether the first N columns of the primary key surely fit that limit. */
static bool primary_fits(const struct cell_table *table, unsigned n, const void *row)
{
	size_t size = 0;

	for (unsigned i = 0; i < n; i++) {
		const struct cell_column *column = &table->columns[table->keys[0].columns[i]];
		size_t len = column->size;

		if (column_has_bytes(column))
			(void)column_bytes(column, row, &len);
		size += 3 + (column->kind == CELL_COLUMN_TEXT ? len : 2 * len);
	}
	return size <= BOUND_BYTES_MAX;
}

/* Make a test OP of the plan's next column a bound in ROW. False if there is none. */
static bool bound_set(const struct finding *it, struct plan *plan, enum cell_find_operator op,
		      void *row)
{
	const struct cell_table *table = it->table;
	const unsigned key = plan->range.key;
	const struct cell_column *column =
		&table->columns[table->keys[key].columns[plan->n_equal]];
	/* The range begins with the NULLs, and a database's own type has its own equality. */
	const bool is_exact = !txn_key_is_foreign(table, key) &&
			      (op == CELL_FIND_EQ || op == CELL_FIND_GE ||
			       (op == CELL_FIND_LE && column->has_offset == UINT32_MAX));

	for (size_t i = 0; i < it->filter.n; i++) {
		const struct filter_term *term = &it->filter.terms[i];

		if (term->column != column || term->test.op != op || !value_store(term, row))
			continue;
		if (!key && !primary_fits(table, plan->n_equal + 1, row))
			continue;
		plan->is_met[i] = is_exact && filter_term_compare(term, row) == 0;
		return true;
	}
	return false;
}

/* Bound the column behind the equal ones. */
static void plan_narrow(const struct finding *it, struct plan *plan)
{
	struct cell_scan *range = &plan->range;
	const struct cell_table_key *key = &it->table->keys[range->key];
	const struct cell_column *column = &it->table->columns[key->columns[plan->n_equal]];
	const bool descends = table_key_descends(key, plan->n_equal);
	void *low = descends ? plan->to : plan->from,
	     *high = descends ? plan->from : plan->to;
	bool has_low, has_high;

	/* PostgreSQL may order these by their labels, or by a type of its own. */
	if (column->kind == CELL_COLUMN_ENUM ||
	    (column_has_bytes(column) && txn_key_is_foreign(it->table, range->key)))
		return;
	if (bound_set(it, plan, CELL_FIND_PREFIX, plan->from)) {
		range->is_prefix = true;
		range->n_from++;
		range->n_to = 0;
		return;
	}
	has_low = bound_set(it, plan, CELL_FIND_GE, low) ||
		  bound_set(it, plan, CELL_FIND_GT, low);
	has_high = bound_set(it, plan, CELL_FIND_LE, high) ||
		   bound_set(it, plan, CELL_FIND_LT, high);
	range->n_from += descends ? has_high : has_low;
	range->n_to += descends ? has_low : has_high;
}

static int plan_make(struct finding *it, unsigned key, struct plan *plan)
{
	const size_t size = it->table->row_size;
	const unsigned n = it->table->keys[key].n;

	*plan = (struct plan){
		.range.key = key,
		.from = cell_arena_calloc(&it->arena, 1, size),
		.to = cell_arena_calloc(&it->arena, 1, size),
		.is_met = cell_arena_calloc(&it->arena, it->filter.n + 1, sizeof(bool)),
	};
	if (!plan->from || !plan->to || !plan->is_met)
		return no_memory(cell_error_slot(it->call), "a find in %s", it->table->name);
	while (plan->n_equal < n && bound_set(it, plan, CELL_FIND_EQ, plan->from))
		plan->n_equal++;
	plan->range.from = plan->from;
	plan->range.to = memcpy(plan->to, plan->from, size);
	plan->range.n_from = plan->range.n_to = plan->n_equal;
	if (plan->n_equal < n)
		plan_narrow(it, plan);
	return 0;
}

/* --- the choice of an index --- */

static bool has_one_value(const struct finding *it, const struct cell_column *column)
{
	for (size_t i = 0; i < it->filter.n; i++) {
		const struct filter_term *term = &it->filter.terms[i];

		if (term->column == column &&
		    (term->test.op == CELL_FIND_EQ || term->test.op == CELL_FIND_NULL))
			return true;
	}
	return false;
}

static bool plan_gives_one(const struct finding *it, const struct plan *plan)
{
	const struct cell_table_key *key = &it->table->keys[plan->range.key];

	return key->is_unique && plan->n_equal == key->n;
}

/* Give PLAN the direction of the order. False if its index cannot give that order. */
static bool plan_direct(const struct finding *it, struct plan *plan)
{
	const struct table_order order = { .table = it->table, .key = plan->range.key };
	const struct cell_column *column;
	unsigned i = 0;

	if (!it->order || has_one_value(it, it->order) || plan_gives_one(it, plan))
		return true;
	while ((column = table_order_column(&order, i)) && has_one_value(it, column))
		i++;
	plan->range.is_backwards =
		it->is_descending != table_key_descends(&it->table->keys[order.key], i);
	return column == it->order;
}

/* There are no statistics: each equal column counts more than both ends of a range. */
static unsigned plan_score(const struct finding *it, const struct plan *plan)
{
	const struct cell_scan *range = &plan->range;

	if (plan_gives_one(it, plan))
		return UINT_MAX;
	if (range->is_prefix)
		return 3 * plan->n_equal + 2;
	return plan->n_equal + range->n_from + range->n_to;
}

static int plan_choose(struct finding *it, struct plan *best)
{
	for (unsigned key = 0; key < it->table->n_keys; key++) {
		struct plan plan;
		int r;

		if (strcmp(it->table->keys[key].name, SCHEMA_EXPIRES) == 0)
			continue;
		r = plan_make(it, key, &plan);
		if (r < 0)
			return r;
		if (plan_direct(it, &plan) &&
		    (!best->is_met || plan_score(it, &plan) > plan_score(it, best)))
			*best = plan;
	}
	if (best->is_met)
		return 0;
	return call_refuse(it->call, CELL_FAILED_PRECONDITION,
			   "no index of %s gives these rows in the order of %s: add an index "
			   "on that member alone",
			   it->table->name, it->order->name);
}

/* A token does not say how many rows came before it. */
static int check_limit(const struct finding *it, const struct cell_find *find)
{
	const struct call_page *page = it->call->page;

	if (!find->limit || !page || (!page->ret_next && !(page->token && *page->token)))
		return 0;
	return call_refuse(
		it->call, CELL_INVALID_ARGUMENT,
		"a find in %s cannot have a limit and page tokens: leave .limit out, "
		"and stop when you have enough rows",
		it->table->name);
}

static int find_plan(struct finding *it, const struct cell_find *find, struct plan *plan)
{
	struct table_filter *filter = &it->filter;
	size_t n_left = 0;
	int r = check_limit(it, find);

	if (r < 0)
		return r;
	filter->terms = cell_arena_calloc(&it->arena, find->n_members * CELL_FIND_TESTS_MAX,
					  sizeof *filter->terms);
	if (!filter->terms)
		return no_memory(cell_error_slot(it->call), "a find in %s", it->table->name);
	for (size_t i = 0; r == 0 && i < find->n_members; i++)
		r = member_read(it, &find->members[i]);
	if (r == 0)
		r = plan_choose(it, plan);
	if (r < 0)
		return r;
	for (size_t i = 0; i < filter->n; i++)
		if (!plan->is_met[i])
			filter->terms[n_left++] = filter->terms[i];
	filter->n = n_left;
	/* As in cell_page(). */
	plan->range.limit = find->limit < INT64_MAX / 2 ? find->limit : 0;
	return 0;
}

struct cell_cursor cell_table_find(struct cell_call *call, const struct cell_table *table,
				   const struct cell_find *find)
{
	struct finding it = { .call = call, .table = table_meant(call, table) };
	struct plan plan = { 0 };
	const int r = find_plan(&it, find, &plan);
	struct cell_cursor cursor = table_cursor_failed(call, r);

	if (r == 0)
		cursor = table_scan_open(call, it.table, &plan.range,
					 it.filter.n ? &it.filter : NULL, call->page);
	cell_arena_deinit(&it.arena);
	return cursor;
}

struct cell_cursor cell_sealed_find(struct cell_call *call,
				    const struct cell_sealed_table *sealed,
				    const struct cell_find *find)
{
	const int r = cell_sealed_migrate(call, sealed);

	if (r < 0)
		return table_cursor_failed(call, r);
	return sealed_cursor_wrap(cell_table_find(call, sealed->table, find), &sealed->row,
				  table_scan_ahead);
}
