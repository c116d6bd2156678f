/*
 * Pages of a cursor: what cell_page() and cell_backwards() asked for, and tokens.
 *
 * A position is a row with only the columns of an index and of the primary key. A token is
 * base64url, without padding, of 8 bytes of checksum and a position. An empty position is the
 * start. The checksum also covers table, index and direction. It has no key: a position only
 * narrows a range, so a forged one gains nothing.
 */
#pragma once

#include "tables.h"

struct call_page {
	uint64_t limit;        /* rows; 0 = all */
	const char *token;     /* NULL or "" = from the start */
	const char **ret_next; /* NULL = no token is wanted */
	bool is_backwards;
	bool is_broken; /* there was no memory for it */
};

/* The order of a cursor's rows: by the key number KEY, then by the primary one. */
struct table_order {
	const struct cell_table *table;
	unsigned key;
	bool is_backwards;
};

/* The Ith column of the index, then of the rest of the primary key. NULL behind the last. */
const struct cell_column *table_order_column(const struct table_order *order, unsigned i);

struct table_position {
	uint8_t *bytes;
	size_t len, room;
};

/* Make POSITION that of ROW. It grows in ARENA. */
int table_position_set(struct table_position *position, const struct table_order *order,
		       const void *row, struct cell_arena *arena, struct cell_error *err);
/* As ScanRequest.where has it. NULL without memory. */
const char *table_position_where(const struct table_position *position,
				 struct cell_arena *arena);

/* CELL_FAILED_PRECONDITION if the tokens of ORDER would show a secret column. */
int table_token_check(const struct table_order *order, struct cell_error *err);
/* NULL without memory. */
const char *table_token_encode(const struct table_order *order,
			       const struct table_position *position,
			       struct cell_arena *arena);
/* The position in TOKEN, also as the struct RET_ROW. Else CELL_INVALID_ARGUMENT. */
int table_token_decode(const struct table_order *order, const char *token,
		       struct table_position *ret, void *ret_row, struct cell_arena *arena,
		       struct cell_error *err);

struct table_filter;

/*
 * As cell_table_scan(), but as PAGE says. NULL: all rows, whatever CALL says. FILTER is
 * copied, and may be NULL.
 */
struct cell_cursor table_scan_open(struct cell_call *call, const struct cell_table *table,
				   const struct cell_scan *range,
				   const struct table_filter *filter,
				   const struct call_page *page);
