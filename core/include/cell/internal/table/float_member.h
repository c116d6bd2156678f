/*
 * Other programs may store doubles where a struct has a float. A read fails if the float
 * would lose digits. A number such as 19.99 loses none: the nearest float prints as 19.99.
 * Pure.
 */
#pragma once

#include <cell/internal/driver/view.h>

/* REAL, which is a float, in the digits that a float has: 0.1, not 0.10000000149011612. */
double float_as_printed(double real);

/* Whether a float is exactly REAL. An item of a list and a part of a key need that. */
bool float_holds(double real);
/* Whether it is, or prints as REAL. */
bool float_shows(double real);

/* Fail with CELL_OUT_OF_RANGE, for a float that is or is in the column NAME. */
int float_refuse(const char *name, struct cell_error *err);

/* DOUBLES is the stored value of the list of floats NAME. Returns 0, or as float_refuse(). */
int float_list_check(struct value doubles, const char *name, struct cell_error *err);

/*
 * VALUE is stored in column I of VIEW. Check the floats in it, if it is a single one or a
 * nested struct, and round a single one. Returns 0, or as float_refuse().
 */
int float_read(const struct driver_view *view, size_t i, struct value *value,
	       struct cell_error *err);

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
