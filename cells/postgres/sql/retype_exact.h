/* The part of retype.h in which a column is or becomes a decimal or a date. Pure. */
#pragma once

#include "retype.h"

/* RETYPE_EXACT, or another kind that serves. */
enum retype retype_exact_of(const struct table_column *before,
			    const struct table_column *after);
/* As retype_put_unfit() and retype_put_value(), for RETYPE_EXACT. */
void retype_exact_put_unfit(struct strbuf *sql, const struct table_column *before,
			    const struct table_column *after, const char *name);
void retype_exact_put_value(struct strbuf *sql, const struct table_column *before,
			    const struct table_column *after, const char *name);

/* These two are in retype.c. */
bool retype_is_integer(const struct table_column *column);
void retype_put_range(struct strbuf *sql, const struct table_column *after, const char *name);
