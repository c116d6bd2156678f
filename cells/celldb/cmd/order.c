/* Rows in an order that no key has: all that match are held, and sorted. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <stdlib.h>
#include <string.h>

/* With a limit no more rows are held than twice that, and these. */
#define SLACK 1024

struct held {
	uint8_t *bytes;
	size_t len;
	uint64_t number; /* equal ones stay as they came */
	struct value by[];
};

struct order {
	const struct db_table *table;
	size_t n_by;
	uint16_t *by; /* columns */
	struct held **rows;
	size_t n, max;
	uint64_t limit, number;
	bool is_backwards;
	struct value *values;
};

static int held_compare(const void *a, const void *b, void *userdata)
{
	const struct held *left = *(struct held *const *)a, *right = *(struct held *const *)b;
	const struct order *order = userdata;

	for (size_t i = 0; i < order->n_by; i++) {
		int r = value_compare(&left->by[i], &right->by[i]);

		if (r)
			return order->is_backwards ? -r : r;
	}
	return left->number < right->number ? -1 : 1;
}

static void held_free(struct held *held)
{
	free(held->bytes);
	free(held);
}

static void sort(struct order *order)
{
	if (order->n)
		qsort_r(order->rows, order->n, sizeof *order->rows, held_compare, order);
	while (order->n > order->limit)
		held_free(order->rows[--order->n]);
}

static int columns_read(struct order *order, const char *names)
{
	const struct db_table *table = order->table;
	const struct schema *schema = table->schema;

	order->by = cell_arena_calloc(cell_arena(table->call), strlen(names) + 1,
				      sizeof *order->by);
	if (!order->by)
		return command_fail(table->command, -ENOMEM, "no memory for an order");
	for (const char *end;; names = end + 1) {
		const char *name;
		int column;

		end = strchrnul(names, ',');
		name = cell_arena_strndup(cell_arena(table->call), names,
					  (size_t)(end - names));
		column = name ? schema_column_by_name(schema, name) : -1;
		if (column < 0)
			return command_fail(table->command, CELL_INVALID_ARGUMENT,
					    "%s has no column '%.60s'", table->info->name,
					    name ? name : "");
		if (schema->columns[column].told->repeated)
			return command_fail(table->command, CELL_INVALID_ARGUMENT,
					    "column '%s' is a list, and lists have no order",
					    name);
		order->by[order->n_by++] = (uint16_t)column;
		if (!*end)
			return 0;
	}
}

/* The row's values point into its bytes, so these are copied first. */
static int hold(void *userdata, const uint8_t *bytes, size_t len)
{
	struct order *order = userdata;
	struct held *held = calloc(1, sizeof *held + order->n_by * sizeof *held->by);
	int r;

	if (held)
		held->bytes = malloc(len + 1);
	if (!held || !held->bytes || !array_reserve(order->rows, order->max, order->n + 1)) {
		free(held);
		return command_fail(order->table->command, -ENOMEM,
				    "no memory to sort so many rows");
	}
	memcpy(held->bytes, bytes, len);
	held->len = len;
	held->number = order->number++;
	order->rows[order->n++] = held;
	r = db_row_decode(order->table, held->bytes, len, order->values);
	for (size_t i = 0; r == 0 && i < order->n_by; i++)
		held->by[i] = order->values[order->by[i]];
	if (order->limit < SIZE_MAX / 4 && order->n > 2 * order->limit + SLACK)
		sort(order);
	return r;
}

static int show(struct order *order, struct db_rows *rows)
{
	struct cell_call *call = order->table->call;
	int r = 0;

	sort(order);
	for (size_t i = 0; r == 0 && i < order->n; i++) {
		struct cell_arena_mark mark = cell_mark(call);

		r = db_row_decode(order->table, order->rows[i]->bytes, order->rows[i]->len,
				  order->values);
		if (r == 0)
			r = db_rows_add(rows, order->values);
		cell_rewind(call, mark);
	}
	return r;
}

int db_scan_ordered(const struct db_table *table, const struct table_scan_request *scan,
		    const char *by, struct db_rows *rows)
{
	struct table_scan_request all = *scan;
	struct order order = { .table = table,
			       .limit = scan->limit ? scan->limit : UINT64_MAX,
			       .is_backwards = scan->backwards,
			       .values = db_row_new(table) };
	int r = columns_read(&order, by);

	all.limit = 0;
	all.backwards = false;
	if (r == 0)
		r = db_scan_each(table, &all, hold, &order);
	if (r == 0)
		r = show(&order, rows);
	while (order.n)
		held_free(order.rows[--order.n]);
	free(order.rows);
	return r;
}
