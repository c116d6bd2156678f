/*
 * Other programs may store doubles where a struct has a float. A read gives the nearest
 * float, and notes the column for `cell health`. No write stores an unchanged number rounded.
 * Any thread may call these functions.
 */
#pragma once

#include <cell/internal/driver/view.h>

/* REAL, which is a float, in the digits that a float has: 0.1, not 0.10000000149011612. */
double float_as_printed(double real);

/* Whether a float is exactly REAL. */
bool float_holds(double real);
/* Whether one prints as REAL. JSON has floats so. */
bool float_shows(double real);

/* Whether COLUMN is a float, a list of floats, or a nested struct with one. */
bool float_is_in(const struct schema_column *column);

/* Whether column I of VIEW is one float, and the engine can store a double there. */
static inline bool float_may_be_double(const struct driver_view *view, size_t i)
{
	const struct driver_column *column = &view->columns[i];

	return column->stored->type == TABLE_COLUMN_TYPE_FLOAT && !column->stored->repeated &&
	       !column->has_no_doubles;
}

/*
 * A read has rounded a number in column I of VIEW. Returns 0, -ENOMEM, or CELL_OUT_OF_RANGE
 * for a part of the primary key: the float would name another row.
 */
int float_note(const struct driver_view *view, size_t i, struct cell_error *err);
/* Whether this process has noted that, and the column still has a float. */
bool float_is_noted(const struct driver_view *view, size_t i);

/*
 * STORED is column I of VIEW with all its digits: a real, a list of doubles, or JSON. Note it
 * if a float rounds it, and make a real a float. Returns as float_note().
 */
int float_read(const struct driver_view *view, size_t i, struct value *stored,
	       struct cell_error *err);

/* Whether the floats of COLUMN round a number of STORED, which is as above. */
bool float_rounds(const struct schema_column *column, const struct value *stored);

/*
 * VALUE is to replace STORED, which is as above, in the list or nested COLUMN. Returns 0,
 * FLOAT_KEEP if it differs only by rounding, -ENOMEM, or CELL_FAILED_PRECONDITION if it
 * differs otherwise and still has a rounded number of STORED.
 */
enum { FLOAT_KEEP = 1 };
int float_write_check(const struct schema_column *column, const struct value *stored,
		      const struct value *value, struct cell_error *err);

/* The float COLUMN, or list of floats, as it is read with all digits. */
static inline struct table_column float_widened(const struct table_column *column)
{
	struct table_column wide = *column;

	wide.type = TABLE_COLUMN_TYPE_DOUBLE;
	return wide;
}

/* CELL_FAILED_PRECONDITION: a migration would store column I as it was read. */
int float_refuse_change(const struct driver_view *view, size_t i, struct cell_error *err);

/*
 * A migration reads the table STORED, whose next version is AFTER. Let it read doubles where
 * AFTER has no float. Such a column gets another `stored`. Returns 0 or -ENOMEM.
 */
int floats_widen(struct driver_view *stored, const struct schema *after,
		 struct cell_error *err);

/* Whether the nested AFTER reads the JSON of BEFORE, with a double for each float. */
bool floats_become_doubles(const struct table_column *before,
			   const struct table_column *after);

/* Column I of VIEW as its rows have it, also after floats_widen(). */
static inline const struct table_column *float_column(const struct driver_view *view,
						      size_t i)
{
	const struct driver_column *column = &view->columns[i];

	return column->told->encrypted ? column->told : column->stored;
}
