/* Times in another unit, in the rows of a view. Pure. */
#pragma once

#include <cell/internal/driver/view.h>
#include <cell/internal/table/unit.h>

/* Whether ROW may only seem expired. Reads hide it, but nothing may delete it for that. */
static inline bool unit_is_coarse(const struct driver_view *view, const struct value *row)
{
	const int column = expiry_column(view->schema);

	return column >= 0 && !view->columns[column].is_date &&
	       time_range_has(UNIT_COARSE, &row[column]);
}

/* CELL_FAILED_PRECONDITION, for rows of VIEW that expire in RANGE. */
static inline int unit_fail(struct cell_error *err, const struct driver_view *view,
			    struct time_range range)
{
	return cell_fail(err, CELL_FAILED_PRECONDITION, UNIT_TEXT,
			 view->columns[expiry_column(view->schema)].name, view->store,
			 view->name, range.unit);
}
