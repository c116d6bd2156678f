/* Tells by its size that a stored time is not in microseconds. Pure. */
#pragma once

#include <cell/internal/driver/view.h>

struct time_range {
	int64_t first, last;
	const char *unit; /* that these numbers probably have */
};

#define UNIT_1980_S INT64_C(315532800)
#define UNIT_2100_S INT64_C(4102444800)

/*
 * As microseconds, these are the 1970s. They include the year 9999 in milliseconds, which
 * often means "never". They leave out small numbers such as 1, with which a program ends a
 * row.
 */
#define UNIT_COARSE                                                                          \
	((struct time_range){ .first = UNIT_1980_S,                                          \
			      .last = UNIT_1980_S * 1000000,                                 \
			      .unit = "seconds or milliseconds" })
/* These leave out INT64_MAX, which also means "never". */
#define UNIT_FINE                                                                            \
	((struct time_range){ .first = UNIT_1980_S * 1000000000,                             \
			      .last = UNIT_2100_S * 1000000000,                              \
			      .unit = "nanoseconds" })

static inline bool time_range_has(struct time_range range, const struct value *time)
{
	return time->kind != VALUE_NULL && time->integer >= range.first &&
	       time->integer <= range.last;
}

/* The index of the column of db::expires, or -1. */
static inline int expiry_column(const struct schema *schema)
{
	return schema->expires ? schema->keys[schema->expires].columns[0] : -1;
}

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
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "'%s' of %s/%s has times that look like %s: convert them to "
			 "microseconds since 1970, or remove the attribute `expires`",
			 view->columns[expiry_column(view->schema)].name, view->store,
			 view->name, range.unit);
}
