/* Tells by its size that a stored time is not in microseconds. Pure. */
#pragma once

#include <cell/internal/table/schema.h>
#include <cell/internal/table/value.h>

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

/* Whether the rows of AFTER expire by a column that had no such role BEFORE, which may be
 * NULL. */
static inline bool expiry_is_new(const struct schema *before, const struct schema *after)
{
	if (!after->expires)
		return false;
	if (!before || !before->expires)
		return true;
	return before->columns[expiry_column(before)].told->number !=
	       after->columns[expiry_column(after)].told->number;
}

/* Takes the column, the store, the table and the unit. */
#define UNIT_TEXT                                                                            \
	"'%s' of %s/%s has times that look like %s: convert them to "                        \
	"microseconds since 1970, or remove the attribute `expires`"
