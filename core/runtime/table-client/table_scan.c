#include "table_scan.h"

#include "table_fence.h"
#include "table_filter.h"
#include "table_page.h"
#include "table_time.h"
#include "txn_foreign.h"
#include "txn_trial.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/stream.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/*
 * A cursor over rows of a table: what the cell sends, in items of several rows, and between
 * them, in a transaction, what that has written itself. A row is decoded where it lies in the
 * item, when it is asked for; memory is that of one item.
 */

/* When a hold begins, it checks at least so many further rows of each open cursor. */
#define HOLD_AHEAD_ROWS 4096

/* --- a transaction's own rows
 * ------------------------------------------------------------------ */

static int rows_compare(const struct table_order *order, const void *a, const void *b)
{
	const struct cell_table *table = order->table;
	int r = table_key_compare(table, order->key, table->keys[order->key].n, a, b);

	if (r == 0)
		r = table_key_compare(table, 0, table->keys[0].n, a, b);
	return order->is_backwards ? -r : r;
}

static int own_order(const void *a, const void *b, void *order)
{
	return rows_compare(order, *(void *const *)a, *(void *const *)b);
}

static bool is_within(const struct cell_table *table, const struct cell_scan *scan,
		      const void *row)
{
	if (scan->is_prefix)
		return table_key_has_prefix(table, scan->key, scan->n_from, scan->from, row);
	if (scan->n_from &&
	    table_key_compare(table, scan->key, scan->n_from, row, scan->from) < 0)
		return false;
	return !scan->n_to ||
	       table_key_compare(table, scan->key, scan->n_to, row, scan->to) <= 0;
}

static int own_add(struct scan *scan, const struct cell_scan *range,
		   const struct txn_write *write)
{
	struct table_row_type type = table_row_type_of(scan->table);
	void *row = cell_arena_alloc(&scan->arena, type.size);
	struct cell_error *err = &scan->cursor.call.root->error;
	int r;

	if (!row)
		return cell_fail(err, -ENOMEM, "a row of %s", type.name);
	r = table_row_decode(&type, row, write->bytes, write->len, 0, &scan->arena, err);
	if (r == 0)
		table_times_round(scan->table, row);
	if (r == 0 && is_within(scan->table, range, row) &&
	    (!scan->filter || table_filter_matches(scan->filter, row)) &&
	    (!scan->after || rows_compare(&scan->order, row, scan->after) > 0))
		scan->own[scan->n_own++] = row;
	return r;
}

/* How many leading columns of the key are the same in all rows of RANGE. */
static unsigned fixed_columns(const struct cell_table *table, const struct cell_scan *range)
{
	unsigned n = 0;

	if (range->is_prefix)
		return range->n_from ? range->n_from - 1 : 0;
	while (n < range->n_from && n < range->n_to &&
	       table_key_compare(table, range->key, n + 1, range->from, range->to) == 0)
		n++;
	return n;
}

/* The cell's stored rows are then read only for the commit to check them. */
static int trial_begin(struct scan *scan, const struct txn_table *where)
{
	struct cell_call *call = &scan->cursor.call;
	struct table_scan_request *request =
		arena_copy(&scan->arena, &scan->request, sizeof *request);
	int r;

	scan->trial = cell_arena_alloc(&scan->arena, sizeof *scan->trial);
	if (!request || !scan->trial)
		return no_memory(cell_error_slot(call), "a cursor over %s",
				 scan->table->name);
	r = txn_trial_begin(call, scan->table, scan->gaps, &scan->arena, scan->trial);
	scan->trial->request.scan = request;
	scan->hides = true;
	if (request->limit && txn_gaps_touch(scan->gaps, where))
		request->limit += where->n_writes;
	if (scan->request.limit)
		scan->request.limit += where->party->n_writes;
	return r;
}

static int own_collect(struct scan *scan, const struct cell_scan *range, struct txn *txn)
{
	struct cell_call *call = &scan->cursor.call;
	struct txn_table *where = table_txn_table(call, scan->table);
	struct txn_matches matches;
	bool needs_trial;
	int r;

	if (!where)
		return CELL_RESOURCE_EXHAUSTED;
	scan->number = txn->n_writes;
	r = txn_trial_plan_scan(call, scan->table, &needs_trial, &scan->gaps);
	if (r == 0 && needs_trial)
		r = trial_begin(scan, where);
	if (r < 0)
		return r;
	txn->frozen = txn->n_writes;
	if (!where->n_writes || (needs_trial && !txn_gaps_touch(scan->gaps, where)))
		return 0;
	if (txn_key_is_foreign(scan->table, 0) || txn_key_is_foreign(scan->table, range->key))
		return txn_foreign_refuse(call, scan->table);
	r = table_txn_settle(call, scan->table);
	if (r < 0)
		return r;
	r = table_txn_match(call, where, range->key, fixed_columns(scan->table, range),
			    range->from, &scan->arena, &matches);
	if (r < 0)
		return r;
	scan->hides = true;
	scan->own = cell_arena_calloc(&scan->arena, matches.n, sizeof *scan->own);
	if (!scan->own)
		return call_refuse(call, -ENOMEM,
				   "no memory for a cursor over uncommitted writes");
	for (size_t i = 0; i < matches.n && r == 0; i++)
		if (!needs_trial || txn_gaps_have(scan->gaps, matches.writes[i]))
			r = own_add(scan, range, matches.writes[i]);
	qsort_r(scan->own, scan->n_own, sizeof *scan->own, own_order, &scan->order);
	/* Each of them may stand for one of the cell's rows. */
	if (scan->request.limit)
		scan->request.limit += where->n_writes;
	return r;
}

/* Whether ROW, which the cell sent, is the transaction's since before the cursor began. */
static int is_hidden(struct scan *scan, const void *row)
{
	struct cell_call *call = &scan->cursor.call;
	struct cell_arena_mark mark = cell_arena_mark(&scan->arena);
	const struct cell_table *table = scan->table;
	const struct txn_row *own;
	const uint8_t *key;
	size_t len;
	int r;

	r = table_key_bytes(call, table, 0, table->keys[0].n, row, &scan->arena, &key, &len);
	if (r < 0)
		return r;
	own = table_txn_find(&call->root->tables->txn, table,
			     table_key_hash(call, table, key, len), key, len);
	cell_arena_rewind(&scan->arena, mark);
	if (own && txn_gaps_are_open(scan->gaps))
		return txn_gaps_have(scan->gaps, table_txn_write_at(own, scan->number));
	return own && table_txn_write_at(own, scan->number) != NULL;
}

/* --- the cell's rows
 * ------------------------------------------------------------------------------ */

static int mark_keep(struct scan *scan, const uint8_t *mark, size_t len)
{
	if (len > scan->mark_room) {
		scan->mark = cell_arena_alloc(&scan->arena, len);
		if (!scan->mark)
			return call_refuse(&scan->cursor.call, -ENOMEM, "a mark of %zu bytes",
					   len);
		scan->mark_room = len;
	}
	memcpy(scan->mark, mark, len);
	scan->mark_len = len;
	scan->has_mark = true;
	return 0;
}

static void open_stream(struct scan *scan)
{
	struct cell_call *call = &scan->cursor.call;

	scan->stream = scan->stale.max_age_ms
			       ? cell_stream_open(call, scan->table->ref,
						  &table_replicated_methods[REPLICATED_SCAN],
						  &scan->stale)
			       : cell_stream_open(call, scan->table->ref,
						  &table_tables_methods[TABLES_SCAN],
						  &scan->request);
}

/* 1: there is another item. 0: no more. */
static int item_receive(struct scan *scan)
{
	struct cell_call *call = &scan->cursor.call;
	int r;

	if (scan->has_ended)
		return 0;
	scan->item = cell_stream_recv(scan->stream);
	scan->at = 0;
	if (!scan->item) {
		r = table_cursor_end_stream(&scan->cursor, scan->stream);
		scan->stream = NULL;
		scan->has_ended = true;
		if (r < 0 && !scan->n_received && !scan->is_provisioned &&
		    table_provisioned(call, scan->table, &r)) {
			scan->is_provisioned = true;
			scan->has_ended = false;
			open_stream(scan);
			return item_receive(scan);
		}
		return r;
	}
	if (scan->item->n_versions != scan->item->n_rows)
		return call_refuse(call, CELL_INTERNAL, "%s: %zu rows with %zu versions",
				   scan->table->name, scan->item->n_rows,
				   scan->item->n_versions);
	scan->n_received += scan->item->n_rows;
	if (scan->request.counts && scan->item->n_mark) {
		r = mark_keep(scan, scan->item->mark, scan->item->n_mark);
		return r < 0 ? r : 1;
	}
	scan->has_mark = false;
	return 1;
}

static inline bool is_sifted_out(const struct scan *scan, const void *row)
{
	return CELL_UNLIKELY(scan->sifts) && !table_filter_matches(scan->filter, row);
}

/* The cell's next row into `row`. 1, or 0 at the end. */
static inline int row_receive(struct scan *scan)
{
	struct cell_call *call = &scan->cursor.call;
	const struct cell_bytes *bytes;
	int r;

	while (CELL_UNLIKELY(!scan->item || scan->at == scan->item->n_rows)) {
		r = item_receive(scan);
		if (r <= 0)
			return r;
	}
	/* Most rows point into their item, and take no memory. */
	if (scan->row_arena.chunk)
		cell_arena_reset(&scan->row_arena);
	bytes = &scan->item->rows[scan->at];
	r = table_row_decode(&scan->type, scan->buffer, bytes->at, bytes->len,
			     CELL_DECODE_IN_PLACE, &scan->row_arena, &call->root->error);
	if (r == 0 && scan->notes_versions && !is_sifted_out(scan, scan->buffer))
		r = table_version_note(call, scan->table, scan->buffer,
				       scan->item->versions[scan->at]);
	scan->at++;
	return r < 0 ? r : 1;
}

size_t table_scan_ahead(struct cursor *cursor, const struct cell_bytes **ret_rows)
{
	const struct scan *scan = cell_container_of(cursor, struct scan, cursor);

	if (!scan->item)
		return 0;
	*ret_rows = scan->item->rows + scan->at;
	return scan->item->n_rows - scan->at;
}

static int row_ready(struct scan *scan)
{
	while (!scan->has_row) {
		int r = row_receive(scan);

		if (r <= 0)
			return r;
		if (is_sifted_out(scan, scan->buffer))
			continue;
		r = scan->hides ? is_hidden(scan, scan->buffer) : 0;
		if (r < 0)
			return r;
		scan->has_row = r == 0;
	}
	return 1;
}

/* --- the cursor
 * ------------------------------------------------------------------------------------ */

static void *plain_next(struct cursor *cursor, int *err)
{
	struct scan *scan = cell_container_of(cursor, struct scan, cursor);
	int r = scan->left ? row_receive(scan) : 0;

	if (r < 0)
		*err = r;
	if (r <= 0)
		return NULL;
	scan->left--;
	return scan->buffer;
}

/* Merge the rows of TRIAL with those of its gaps. */
static int gaps_fill(struct scan *scan, const struct txn_trial *trial)
{
	void **rows = cell_arena_calloc(&scan->arena, scan->n_own + trial->n_rows + 1,
					sizeof *rows);

	if (!rows)
		return call_refuse(&scan->cursor.call, -ENOMEM, "a cursor over %s",
				   scan->table->name);
	memcpy(rows, scan->own, scan->n_own * sizeof *rows);
	scan->own = rows;
	for (size_t i = 0; i < trial->n_rows; i++) {
		const int r = is_hidden(scan, trial->rows[i]);

		if (r < 0)
			return r;
		if (r == 0)
			rows[scan->n_own++] = trial->rows[i];
	}
	qsort_r(rows, scan->n_own, sizeof *rows, own_order, &scan->order);
	return 0;
}

static int trial_run(struct scan *scan)
{
	struct txn_trial *trial = cell_steal(&scan->trial);
	size_t n_left = 0;
	int r;

	do
		r = item_receive(scan);
	while (r > 0);
	if (r == 0)
		r = txn_trial_run(&scan->cursor.call, trial);
	for (size_t i = 0; i < trial->n_rows; i++)
		if (!is_sifted_out(scan, trial->rows[i]))
			trial->rows[n_left++] = trial->rows[i];
	trial->n_rows = n_left;
	if (r == 0 && scan->own)
		return gaps_fill(scan, trial);
	scan->own = trial->rows;
	scan->n_own = trial->n_rows;
	return r;
}

/* Merges a transaction's own rows with the cell's, and leaves out what a filter does. */
static void *merged_next(struct cursor *cursor, int *err)
{
	struct scan *scan = cell_container_of(cursor, struct scan, cursor);
	bool has_own;
	int r;

	if (scan->has_failed)
		*err = call_refuse(&cursor->call, CELL_ABORTED,
				   "a cursor over %s has failed together with a later read",
				   scan->table->name);
	if (!scan->left || scan->has_failed)
		return NULL;
	r = scan->trial ? trial_run(scan) : row_ready(scan);
	has_own = scan->own_at < scan->n_own;
	if (r < 0)
		*err = r;
	if (r < 0 || (!scan->has_row && !has_own))
		return NULL;
	scan->left--;
	if (has_own && (!scan->has_row || rows_compare(&scan->order, scan->own[scan->own_at],
						       scan->buffer) < 0))
		return scan->own[scan->own_at++];
	scan->has_row = false;
	return scan->buffer;
}

/* For table_scan_encoded(). */
static void *encoded_next(struct cursor *cursor, int *err)
{
	struct scan *scan = cell_container_of(cursor, struct scan, cursor);
	const void *row;

	if (scan->hides) {
		row = merged_next(cursor, err);
		if (row)
			*err = table_row_bytes(&cursor->call, scan->table, row, &scan->arena,
					       &scan->encoded.at, &scan->encoded.len);
		return row && !*err ? &scan->encoded : NULL;
	}
	while (!scan->item || scan->at == scan->item->n_rows) {
		const int r = item_receive(scan);

		if (r < 0)
			*err = r;
		if (r <= 0)
			return NULL;
	}
	scan->encoded = scan->item->rows[scan->at++];
	return &scan->encoded;
}

/* For a cursor whose caller wants a token. */
static void *paged_next(struct cursor *cursor, int *err)
{
	struct scan *scan = cell_container_of(cursor, struct scan, cursor);
	void *row;

	/* The caller never sees the row behind its page. */
	if (scan->left == 1)
		scan->notes_versions = false;
	row = scan->hides || scan->sifts ? merged_next(cursor, err) : plain_next(cursor, err);
	scan->is_last_page = !row;
	if (!row || !scan->left)
		return NULL;
	*err = table_position_set(&scan->position, &scan->order, row, &scan->arena,
				  &cursor->call.root->error);
	return *err ? NULL : row;
}

/* What was received counts as read: also rows of the last item that nobody asked for. */
static int range_add(struct scan *scan)
{
	struct table_scan_request read = scan->request;
	int r = 0;

	while (!scan->has_mark && !scan->has_ended && r >= 0 && scan->n_received)
		r = item_receive(scan);
	if (r < 0)
		return r;
	if (!scan->item && !scan->has_ended && !scan->n_received)
		return 0; /* nothing was read */
	if (!scan->has_mark)
		return call_refuse(&scan->cursor.call, CELL_INTERNAL,
				   "%s: the scan of a cursor returned no mark",
				   scan->table->name);
	if (!scan->has_ended && !scan->n_received)
		return 0;
	if (!scan->has_ended)
		read.limit = scan->n_received;
	return table_txn_add_range(&scan->cursor.call, scan->table, &read, scan->mark,
				   scan->mark_len);
}

/* The cursor has passed the rows that a hold has checked. The next run checks more. */
static int refuse_uncovered(struct scan *scan)
{
	struct cell_call *call = &scan->cursor.call;
	struct known_traits *known = table_traits_find(call, scan->table);

	if (known)
		known->cursor_rows = scan->n_received;
	call_txn(call)->has_lost = true;
	return call_refuse(call, CELL_ABORTED,
			   "a cursor over %s went far beyond a read behind triggers: run the "
			   "transaction again",
			   scan->table->name);
}

static int scan_stop(struct cursor *cursor, bool counts)
{
	struct scan *scan = cell_container_of(cursor, struct scan, cursor);
	int r = 0;

	if (counts && cursor->is_of_txn)
		r = range_add(scan);
	if (r == 0 && counts && scan->n_covered && scan->n_received >= scan->n_covered)
		r = refuse_uncovered(scan);
	if (scan->stream)
		(void)table_cursor_end_stream(cursor, scan->stream);
	cell_arena_deinit(&scan->row_arena);
	return r;
}

bool table_cursor_is_scan(const struct cursor *cursor)
{
	return cursor->stop == scan_stop;
}

int table_scans_catch_up(struct cell_call *call)
{
	struct cursor *cursor;

	list_walk(cursor, &call->root->tables->cursors, struct cursor, node) {
		struct scan *scan = cell_container_of(cursor, struct scan, cursor);
		int r;

		if (!table_cursor_is_scan(cursor) || cursor->is_over || !scan->trial)
			continue;
		r = trial_run(scan);
		scan->has_failed = r < 0;
		if (r < 0)
			return r;
	}
	return 0;
}

/*
 * The hold cannot check the rows that SCAN gets later, since its writes hide its snapshot. So
 * a second scan notes them ahead. They are then equal at its begin and at its commit.
 */
static int ahead_note(struct scan *scan)
{
	const struct known_traits *known = table_traits_find(&scan->cursor.call, scan->table);
	struct scan ahead = { .cursor.call = scan->cursor.call,
			      .table = scan->table,
			      .request = scan->request };
	const uint64_t limit =
		scan->n_received + HOLD_AHEAD_ROWS + (known ? 2 * known->cursor_rows : 0);
	int r;

	if (!ahead.request.limit || ahead.request.limit > limit)
		scan->n_covered = ahead.request.limit = limit;
	open_stream(&ahead);
	do
		r = item_receive(&ahead);
	while (r > 0);
	if (r == 0)
		r = range_add(&ahead);
	if (ahead.stream)
		(void)table_cursor_end_stream(&ahead.cursor, ahead.stream);
	cell_arena_deinit(&ahead.arena);
	return r;
}

int table_scans_note(struct cell_call *call, const struct txn_party *party)
{
	struct cursor *cursor;
	int r = 0;

	list_walk(cursor, &call->root->tables->cursors, struct cursor, node) {
		struct scan *scan = cell_container_of(cursor, struct scan, cursor);

		if (!table_cursor_is_scan(cursor) || !cursor->is_of_txn || cursor->is_over ||
		    table_txn_party(&cursor->call, scan->table->ref) != party)
			continue;
		if (scan->has_mark)
			r = range_add(scan);
		if (r == 0 && !scan->has_ended)
			r = ahead_note(scan);
		if (r < 0)
			return r;
	}
	return 0;
}

static int scan_finish(struct cursor *cursor, bool delivers)
{
	struct scan *scan = cell_container_of(cursor, struct scan, cursor);
	const char *token = "";

	if (delivers && scan->ret_next) {
		if (!scan->is_last_page)
			token = table_token_encode(&scan->order, &scan->position,
						   cell_arena(&cursor->call));
		if (token)
			*scan->ret_next = token;
	}
	cell_arena_deinit(&scan->arena);
	return token ? 0 : call_refuse(&cursor->call, -ENOMEM, "a page token");
}

/* Narrow the request to PAGE. */
static int page_begin(struct scan *scan, const struct call_page *page)
{
	struct table_scan_request *request = &scan->request;
	struct cell_error *err = &scan->cursor.call.root->error;
	void *after = cell_arena_alloc(&scan->arena, scan->type.size);
	int r = after && !page->is_broken ? 0 : no_memory(err, "a page");

	request->backwards ^= page->is_backwards;
	scan->order.is_backwards = request->backwards;
	scan->ret_next = page->ret_next;
	if (page->limit && (!request->limit || page->limit < request->limit))
		request->limit = page->limit;
	if (request->limit && page->ret_next)
		request->limit++;
	if (r == 0 && page->ret_next)
		r = table_token_check(&scan->order, err);
	if (r == 0 && page->token && *page->token)
		r = table_token_decode(&scan->order, page->token, &scan->position, after,
				       &scan->arena, err);
	if (r < 0 || !scan->position.len)
		return r;
	scan->after = after;
	request->where = table_position_where(&scan->position, &scan->arena);
	return request->where ? 0 : no_memory(err, "a page token");
}

/* A request has a position or an expression, never both. */
static int filter_begin(struct scan *scan, const struct table_filter *filter)
{
	struct table_scan_request *request = &scan->request;
	bool is_whole = false;

	scan->filter = table_filter_copy(filter, &scan->arena);
	if (!scan->after)
		request->where = table_filter_where(filter, &scan->arena, &is_whole);
	if (!scan->filter || !request->where)
		return no_memory(cell_error_slot(&scan->cursor.call), "a find in %s",
				 scan->table->name);
	scan->sifts = !is_whole;
	if (scan->sifts)
		request->limit = 0;
	return 0;
}

static int scan_begin(struct scan *scan, const struct cell_table *table,
		      const struct cell_scan *range, const struct table_filter *filter,
		      const struct call_page *page)
{
	struct cell_call *call = &scan->cursor.call;
	struct table_scan_request *request = &scan->request;
	struct table_table_ref *ref = cell_arena_alloc(&scan->arena, sizeof *ref);
	int r;

	scan->buffer = cell_arena_alloc(&scan->arena, table->row_size);
	if (!scan->buffer || !ref)
		return call_refuse(call, -ENOMEM, "a cursor over %s", table->name);
	*ref = table_ref_of(table);
	*request = (struct table_scan_request){
		.table = ref,
		.index = range->key,
		.prefix = range->is_prefix,
		.backwards = range->is_backwards,
		.limit = range->limit,
		.where = "",
		.counts = scan->cursor.is_of_txn,
	};
	if (table_may_be_stale(call, table))
		scan->stale = (struct table_stale_scan){ request, table_age_ms(call, table) };
	r = table_key_bytes(call, table, range->key, range->n_from, range->from, &scan->arena,
			    &request->from, &request->n_from);
	if (r == 0)
		r = table_key_bytes(call, table, range->key, range->n_to, range->to,
				    &scan->arena, &request->to, &request->n_to);
	if (r == 0 && page)
		r = page_begin(scan, page);
	scan->left = request->limit ? request->limit : UINT64_MAX;
	if (r == 0 && filter)
		r = filter_begin(scan, filter);
	if (r == 0 && scan->cursor.is_of_txn)
		r = own_collect(scan, range, &call->root->tables->txn);
	return r;
}

struct cell_cursor table_scan_open(struct cell_call *call, const struct cell_table *table,
				   const struct cell_scan *range,
				   const struct table_filter *filter,
				   const struct call_page *page)
{
	struct cursor *cursor = table_cursor_new(call, sizeof(struct scan));
	struct scan *scan;
	int r;

	if (!cursor)
		return table_cursor_failed(call, -ENOMEM);
	scan = cell_container_of(cursor, struct scan, cursor);
	scan->table = table;
	scan->type = table_row_type_of(table);
	scan->order = (struct table_order){ table, range->key, range->is_backwards };
	scan->n_from = range->n_from;
	scan->n_to = range->n_to;
	scan->notes_versions = !cursor->is_of_txn;
	cell_arena_init(&scan->arena, 0);
	cell_arena_init(&scan->row_arena, 0);
	r = fence_before_read(call, table->ref);
	if (r == 0)
		r = scan_begin(scan, table, range, filter, page);
	if (r < 0) {
		cell_arena_deinit(&scan->arena);
		return table_cursor_drop(cursor, r);
	}
	cursor->next = scan->hides || scan->sifts ? merged_next : plain_next;
	if (scan->ret_next)
		cursor->next = paged_next;
	cursor->stop = scan_stop;
	cursor->finish = scan_finish;
	open_stream(scan);
	return table_cursor_begun(cursor);
}

struct cell_cursor cell_table_scan(struct cell_call *call, const struct cell_table *table,
				   const struct cell_scan *range)
{
	table = table_meant(call, table);
	return table_scan_open(call, table, range, NULL, call->page);
}

struct cell_cursor table_scan_encoded(struct cell_call *call, const struct cell_table *table)
{
	const struct cell_cursor all = table_scan_open(call, table_meant(call, table),
						       &(struct cell_scan){ 0 }, NULL, NULL);
	struct cursor *cursor = all.state;

	if (cursor)
		cursor->next = encoded_next;
	return all;
}
