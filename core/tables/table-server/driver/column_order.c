#include <cell/internal/driver/column_order.h>

#include "inside.h"

#include <cell/internal/driver/external.h>
#include <cell/internal/table/personal.h>
#include <strings.h>

/* An INSERT gives it no value. */
static bool is_skipped(const struct table_table *table, size_t i)
{
	return *table->columns[i].computed || personal_is_hidden(table, i);
}

/* VIEW may be NULL. */
static const char *name_of(const struct table_table *table, const struct driver_view *view,
			   size_t i)
{
	if (!view || view->is_external)
		return external_column_name(table, table->columns[i].name);
	return view->columns[schema_column_by_number(view->schema, table->columns[i].number)]
		.name;
}

static int names_compare(const struct table_table *table, const struct driver_view *view,
			 struct column_order live, const char *advice, struct cell_error *err)
{
	size_t next = 0;

	for (size_t place = 0; place < live.n; place++) {
		bool has_value = true;

		for (size_t i = 0; i < table->n_columns; i++)
			if (strcasecmp(name_of(table, view, i), live.names[place]) == 0)
				has_value = !is_skipped(table, i);
		if (!has_value)
			continue;
		while (next < table->n_columns && is_skipped(table, next))
			next++;
		if (next == table->n_columns)
			return 0;
		if (strcasecmp(name_of(table, view, next), live.names[place]) != 0)
			return cell_fail(
				err, CELL_FAILED_PRECONDITION,
				"column %zu of %s is %s, and its struct has %s there: %s",
				place + 1, table->name, live.names[place],
				table->columns[next].name, advice);
		next++;
	}
	return 0;
}

int column_order_check(const struct driver_view *view, struct column_order live,
		       const char *advice, struct cell_error *err)
{
	return names_compare(view->schema->told, view, live, advice, err);
}

int column_order_check_declared(struct cell_call *call, void *driver,
				const struct table_table *table)
{
	DRIVER_SESSION s = { .call = call, .driver = driver, .is_passive = true };
	struct external_table described = { .store = table->store,
					    .schema = table->schema,
					    .name = external_table_name(table) };
	struct column_order live = { 0 };
	int r = driver_open(&s) ?: s.driver->ops->external->describe(&s, &described);

	for (size_t i = 0; !r && i < described.n_columns; i++)
		if (!described.columns[i].has_no_place)
			r = cell_append(call, live.n, live.names, described.columns[i].name);
	if (r)
		return r;
	return names_compare(table, NULL, live, COLUMN_ORDER_INSERT, cell_error_slot(call));
}
