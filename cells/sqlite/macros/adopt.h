/* Tables that other tools have made or changed. */
#pragma once

#include "table.h"

/* Check that the table's columns and rows fit `to`, and bind that view. */
int adopt_check(struct db *db, struct table_work *work);

/* Set *RET if the table of VIEW has a column NAME. */
int adopt_has_column(struct db *db, const struct driver_view *view, const char *name,
		     bool *ret);
/* Refuse a table that has more columns than VIEW: a copy would lose them. */
int adopt_check_no_others(struct db *db, const struct driver_view *view);
