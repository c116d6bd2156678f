/*
 * The SQL function cell_float(x) gives x as a member of the type float keeps it. An exec uses
 * it for `excluded`. It is a header for the same reason as sqlite_decimal.h.
 */
#pragma once

#include <math.h>
#include <sqlite3.h>
#include <stddef.h>

/* A number that is too large stays, so that its write is refused. So does the text of a NaN.
 */
static inline void sqlite_float_round(sqlite3_context *out, int, sqlite3_value **in)
{
	const int type = sqlite3_value_type(in[0]);
	float rounded;

	if (type != SQLITE_INTEGER && type != SQLITE_FLOAT) {
		sqlite3_result_value(out, in[0]);
		return;
	}
	rounded = (float)sqlite3_value_double(in[0]);
	sqlite3_result_double(out, isinf(rounded) ? sqlite3_value_double(in[0]) : rounded);
}

/* Returns a code of SQLite. */
static inline int sqlite_float_install(sqlite3 *db)
{
	return sqlite3_create_function(db, "cell_float", 1,
				       SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS,
				       NULL, sqlite_float_round, NULL, NULL);
}
