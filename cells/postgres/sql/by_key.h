/*
 * Recognizes the SELECT that table/exec.h makes of an UPDATE of one row:
 *
 *	UPDATE account SET balance = balance - $1, n = n + 1, note = $2 WHERE id = $3
 *
 * The condition gives each column of the primary key a value, and says nothing else. Pure.
 */
#pragma once

#include <cell/internal/driver/view.h>

/* The value of a key's column, the new value of another column, or what is added to it. */
struct by_key_term {
	bool is_given;
	int sign;           /* 1: added, -1: subtracted, 0: the value itself */
	uint32_t parameter; /* its number; 0: CONSTANT */
	int64_t constant;
};

/* A term for each column of VIEW, in ARENA. NULL if TEXT has another form, or without memory.
 */
const struct by_key_term *sql_by_key_read(const struct driver_view *view, const char *text,
					  struct cell_arena *arena);
