/*
 * No statement of ours sets a generated column, or an identity of an existing row. A write
 * that asks for that must fail. Each check returns 0 or CELL_INVALID_ARGUMENT.
 */
#pragma once

#include "attempt.h"

/* WRITE is no insert, and has made the row AFTER. BEFORE may be NULL. Both are of the newest
 * view. */
int generated_check_row(struct committing *c, const struct driver_write *write,
			const struct value *before, const struct value *after);

/* Whether WRITE is the INSERT of an exec, and gives a value to a generated column. */
bool generated_is_named(const struct driver_write *write);
/* Such a value must be the one in AFTER. */
int generated_check_insert(struct committing *c, const struct driver_write *write,
			   const struct value *after);

/* The increment or patch WRITE wants to turn STORED into VALUES. */
int generated_check_patch(struct committing *c, const struct driver_write *write,
			  const struct value *stored, const struct value *values);
