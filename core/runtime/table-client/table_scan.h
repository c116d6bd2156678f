/* The state of a cursor over a table. table_scan.c reads its rows, and table_count.c counts.
 */
#pragma once

#include "table_page.h"
#include "txn_trial.h"

struct scan {
	struct cursor cursor;
	const struct cell_table *table;
	struct table_row_type type;
	struct table_order order;
	unsigned n_from, n_to; /* columns in the request's bounds */
	uint64_t left;         /* rows that may be given; UINT64_MAX = all */
	struct table_scan_request request;
	struct table_stale_scan stale; /* around REQUEST, if it has an age */
	struct cell_stream *stream;
	bool is_provisioned;
	bool notes_versions;

	const struct table_filter *filter; /* of a find; or NULL */
	bool sifts;                        /* the cell also sends rows that do not meet it */

	void *after;                    /* the row of its page token; NULL = none */
	struct table_position position; /* that row, then the last one given */
	const char **ret_next;          /* with it, `left` has one more row, to look ahead */
	bool is_last_page;

	const struct table_rows *item;
	size_t at; /* the item's next row */
	uint64_t n_received;
	uint8_t *mark; /* of the last item that had one, in `arena` */
	size_t mark_len, mark_room;
	bool has_mark, has_ended;
	void *row; /* the cell's next one, if it is there already */
	bool has_row;
	void *buffer;
	struct cell_bytes encoded; /* what table_scan_encoded() gave last */

	void **own; /* structs, in the order of the scan */
	size_t n_own, own_at;
	uint64_t number;         /* the transaction's writes up to this one count */
	bool hides;              /* the transaction has written rows of the table */
	struct txn_trial *trial; /* that will give all rows as `own`; or NULL */
	struct txn_gaps gaps;    /* of that trial; `own` has their rows until it runs */
	uint64_t n_covered;      /* rows that a later hold has checked; 0 = no limit */
	bool has_failed;         /* that trial has, for another read */

	struct cell_arena arena;     /* the cursor's */
	struct cell_arena row_arena; /* the row's */
};

bool table_cursor_is_scan(const struct cursor *cursor);
