/* Times with sqlite::time, as SQLite stores them. Pure. */
#pragma once

#include <cell/internal/table/sql_value.h>
#include <cell/internal/table/time_form.h>

/*
 * As types_write(). A time between two that FORM holds also sorts between them, so that it
 * bounds a range rightly. A stored one must go through time_form_floor() first.
 */
int types_time_write(struct query_value *ret, const struct time_form *form, cell_time at,
		     struct cell_arena *arena);
/* As types_read(), for a value that is not NULL. */
int types_time_read(struct value *ret, const struct time_form *form,
		    const struct query_value *in);
