/*
 * A put takes no serial number. With the key 0 it would make the row 0, and the next such put
 * would replace that. In a table that Cell did not make, it may only replace a stored row.
 */
#pragma once

/* The refusal, with the names of the table and the column. */
#define ZERO_KEY_FORMAT                                                                      \
	"%s.%s is zero or empty, and a put generates no key: use insert for a new row"
