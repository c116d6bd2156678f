/*
 * SQL can give values by their place. Cell takes the places of a struct's members. That is
 * right only if the live table begins with the same columns, in the same order.
 */
#pragma once

#include <cell/internal/driver/view.h>

#define COLUMN_ORDER_INSERT "write the columns of the INSERT behind the table's name"
#define COLUMN_ORDER_STAR   "write the columns in place of *"

/* The names that the engine has now, in their order. */
struct column_order {
	const char **names;
	size_t n;
};

/* Pure. Returns 0, or CELL_FAILED_PRECONDITION with ADVICE. */
int column_order_check(const struct driver_view *view, struct column_order live,
		       const char *advice, struct cell_error *err);

/* For `check_order` of the provider of a driver. Waits. */
int column_order_check_declared(struct cell_call *call, void *driver,
				const struct table_table *table);
