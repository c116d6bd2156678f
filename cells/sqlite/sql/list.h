/*
 * A list is stored as an array of JSON. Bytes are strings in base64. A number that JSON or
 * SQLite cannot hold is a string of its digits, or "inf", "-inf" or "nan". Pure.
 */
#pragma once

#include <cell/internal/table/value.h>

/* In ARENA; NULL without memory. */
const char *list_to_json(struct value list, enum table_column_type type,
			 struct cell_arena *arena);

/* *RET lives in ARENA. Returns 0, -ENOMEM, CELL_FAILED_PRECONDITION or CELL_OUT_OF_RANGE. */
int list_from_json(struct value *ret, enum table_column_type type, const char *json,
		   size_t len, struct cell_arena *arena);
