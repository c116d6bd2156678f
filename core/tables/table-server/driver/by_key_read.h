/*
 * Recognizes the SELECT that table/exec.h makes of an UPDATE of one row:
 *
 *	UPDATE account SET balance = balance - $1, n = n + 1, note = $2 WHERE id = $3
 *
 * The condition gives each column of the primary key a value, and says nothing else. Pure.
 */
#pragma once

#include <cell/internal/driver/view.h>
#include <cell/internal/table/token.h>

/* The value of a key's column, the new value of another column, or what is added to it. */
struct by_key_term {
	bool is_given;
	int sign;           /* 1: added, -1: subtracted, 0: the value itself */
	uint32_t parameter; /* its number; 0: CONSTANT */
	int64_t constant;
};

/* A term for each column of VIEW, in ARENA. NULL if TEXT has another form, or without memory.
 */
const struct by_key_term *by_key_read(const struct driver_view *view, enum sql_syntax syntax,
				      const char *text, struct cell_arena *arena);

/*
 * Add the increment HEAD to its column of STORED, and put the sum into VALUES. False if it
 * does not fit, or is NULL: in SQL a sum with NULL is NULL, but an increment has 0 for it.
 */
bool by_key_add(const struct driver_env *env, const struct schema *schema,
		const uint8_t *head, const struct value *stored, struct value *values);
