#include "table_page.h"
#include "table_time.h"
#include "txn_foreign.h"
#include "txn_trial.h"

#include <cell/cell.h>
#include <cell/internal/table/transient.h>
#include <errno.h>
#include <string.h>

/*
 * Reading in a transaction: its own writes first, then what the cell says, which is
 * remembered with its version.
 */

/* A row as the transaction itself has written it. Its bytes may be replaced: texts are
 * copied. */
static int give_own(struct cell_call *call, const struct cell_table *table,
		    const struct txn_write *write, void *ret_row)
{
	struct table_row_type type = table_row_type_of(table);
	void *copy;
	int r;

	copy = cell_arena_alloc(&call->root->arena, table->row_size);
	if (!copy)
		return call_refuse(call, -ENOMEM, "a row of %s", table->name);
	r = table_row_decode(&type, copy, write->bytes, write->len, 0, &call->root->arena,
			     &call->root->error);
	if (r < 0)
		return r;
	table_times_round(table, copy);
	memcpy(ret_row, copy, table->row_size);
	return 0;
}

/* It was read before, as another: then the transaction cannot succeed, and had better know.
 */
static int lost(struct cell_call *call, const struct cell_table *table, unsigned key,
		const void *row)
{
	char text[CELL_ERROR_TEXT_MAX];

	call_txn(call)->has_lost = true;
	return call_refuse(call, CELL_ABORTED, "%s with %s has changed since it was read",
			   table->name, table_key_print(table, key, row, text, sizeof text));
}

int table_txn_note_read(struct cell_call *call, const struct cell_table *table,
			struct txn_named *named, const void *row, uint64_t version)
{
	int r = table_txn_add(call, table, named);

	if (r < 0)
		return r;
	table_txn_row_confirm(named->row);
	if (named->row->was_read)
		return named->row->version == version ? 0 : lost(call, table, 0, row);
	named->row->was_read = true;
	named->row->version = version;
	named->row->table->party->n_reads++;
	return 0;
}

static int get_primary(struct cell_call *call, const struct cell_table *table,
		       const void *row, void *ret_row)
{
	struct table_fetched fetched;
	struct txn_named named;
	bool is_new;
	int r = table_txn_name(call, table, row, &named);

	if (r == 0 && named.row && txn_row_may_have_alias(named.row))
		return txn_foreign_refuse(call, table);
	if (r == 0 && !named.row)
		r = table_turn_take(call, named.hash);
	else if (r == 0)
		r = table_txn_settle_row(call, named.row);
	if (r < 0)
		return r;
	if (named.row && named.row->write)
		return table_txn_leaves_row(named.row->write)
			       ? give_own(call, table, named.row->write, ret_row)
			       : table_not_found(call, table, 0, row);
	is_new = !named.row || !named.row->was_read;
	r = table_fetch(call, table, 0, row, &fetched);
	if (r == 0)
		r = table_txn_note_read(call, table, &named, row, fetched.version);
	if (r == 0 && is_new)
		r = table_txn_check_first(call, named.row, row, &fetched);
	if (r < 0)
		return r;
	if (txn_row_may_have_alias(named.row))
		return txn_foreign_refuse(call, table);
	if (!fetched.found)
		return table_not_found(call, table, 0, row);
	memcpy(ret_row, fetched.row, table->row_size);
	return 0;
}

/* Whether one of the transaction's own rows has the KEY that ROW has. */
static int find_own(struct cell_call *call, const struct cell_table *table, unsigned key,
		    const void *row, void *ret_row)
{
	struct txn_table *where = table_txn_table(call, table);
	struct cell_arena *arena = &call->root->arena;
	struct cell_arena_mark mark = cell_arena_mark(arena);
	struct txn_matches matches;
	void *copy;
	int r;

	if (!where)
		return CELL_RESOURCE_EXHAUSTED;
	if (!where->n_writes)
		return CELL_NOT_FOUND;
	if (txn_key_is_foreign(table, 0))
		return txn_foreign_refuse(call, table);
	r = table_txn_match(call, where, key, table->keys[key].n, row, arena, &matches);
	if (r < 0)
		return r;
	copy = cell_arena_alloc(arena, table->row_size);
	if (!copy)
		return call_refuse(call, -ENOMEM, "a row of %s", table->name);
	for (size_t i = 0; i < matches.n; i++) {
		struct cell_arena_mark before = cell_arena_mark(arena);

		r = give_own(call, table, matches.writes[i], copy);
		if (r < 0)
			return r;
		if (table_key_compare(table, key, table->keys[key].n, copy, row) == 0) {
			memcpy(ret_row, copy, table->row_size);
			return 0;
		}
		cell_arena_rewind(arena, before);
	}
	cell_arena_rewind(arena, mark);
	if (txn_key_is_foreign(table, key))
		return txn_foreign_refuse(call, table);
	return CELL_NOT_FOUND;
}

/*
 * There is none with that unique value: what says so is a range, and its mark comes with a
 * scan. Should one have come up meanwhile, the transaction has seen two different things.
 */
static int read_nothing(struct cell_call *call, const struct cell_table *table, unsigned key,
			const void *row)
{
	unsigned n = table->keys[key].n;
	struct cell_cursor cursor = table_scan_open(
		call, table,
		&(struct cell_scan){
			.key = key, .from = row, .n_from = n, .to = row, .n_to = n },
		NULL, NULL);
	bool found = cell_cursor_next(&cursor) != NULL;
	int r = cell_cursor_end(&cursor);

	return r < 0   ? r
	       : found ? lost(call, table, key, row)
		       : table_not_found(call, table, key, row);
}

static int get_unique(struct cell_call *call, const struct cell_table *table, unsigned key,
		      const void *row, void *ret_row)
{
	struct table_fetched fetched;
	struct txn_named named;
	int r = table_txn_settle(call, table);

	if (r < 0)
		return r;
	r = find_own(call, table, key, row, ret_row);
	if (r != CELL_NOT_FOUND)
		return r;
	r = table_fetch(call, table, key, row, &fetched);
	if (r < 0)
		return r;
	if (!fetched.found)
		return read_nothing(call, table, key, row);
	r = table_txn_name(call, table, fetched.row, &named);
	if (r == 0)
		r = table_txn_note_read(call, table, &named, fetched.row, fetched.version);
	if (r < 0)
		return r;
	/* This one has another value by now, or is gone. */
	if (named.row->write)
		return table_not_found(call, table, key, row);
	memcpy(ret_row, fetched.row, table->row_size);
	return 0;
}

static int get_known(struct cell_call *call, const struct cell_table *table, unsigned key,
		     const void *row, void *ret_row)
{
	return key ? get_unique(call, table, key, row, ret_row)
		   : get_primary(call, table, row, ret_row);
}

/* Whether the last write of ROW is in GAPS. */
static int row_is_in_gaps(struct cell_call *call, const struct cell_table *table,
			  const void *row, struct txn_gaps gaps, bool *ret)
{
	struct txn_named named;
	const int r = table_txn_name(call, table, row, &named);

	*ret = r == 0 && named.row && txn_gaps_have(gaps, named.row->write);
	return r;
}

/* The trial has found TRIED, which may be NULL, without some writes to TABLE. */
static int gaps_fill(struct cell_call *call, const struct cell_table *table, unsigned key,
		     const void *row, struct txn_gaps gaps, const void *tried, void *ret_row)
{
	void *known = cell_arena_alloc(cell_arena(call), table->row_size);
	bool is_own = false, is_hidden = false;
	int r;

	if (!known)
		return call_refuse(call, -ENOMEM, "a row of %s", table->name);
	r = get_known(call, table, key, row, known);
	if (r == 0)
		r = row_is_in_gaps(call, table, known, gaps, &is_own);
	if (r < 0 && r != CELL_NOT_FOUND)
		return r;
	r = tried ? row_is_in_gaps(call, table, tried, gaps, &is_hidden) : 0;
	if (r < 0)
		return r;
	if (!is_own && (!tried || is_hidden))
		return table_not_found(call, table, key, row);
	memcpy(ret_row, is_own ? known : tried, table->row_size);
	return 0;
}

int table_txn_get_tried(struct cell_call *call, const struct cell_table *table, unsigned key,
			const void *row, void *ret_row)
{
	const struct txn_table *where = table_txn_table(call, table);
	void *tried = cell_arena_alloc(cell_arena(call), table->row_size);
	struct txn_gaps gaps = { 0 };
	int r;

	if (!where || !tried)
		return call_refuse(call, -ENOMEM, "a row of %s", table->name);
	r = txn_trial_get(call, table, key, row, tried, &gaps);
	if ((r == 0 || r == CELL_NOT_FOUND) && txn_gaps_touch(gaps, where))
		return gaps_fill(call, table, key, row, gaps, r == 0 ? tried : NULL, ret_row);
	if (r == 0)
		memcpy(ret_row, tried, table->row_size);
	return r;
}

/* Only a trial knows a row that the transaction has written, or a key in another spelling. */
static int get_guessed(struct cell_call *call, const struct cell_table *table, unsigned key,
		       const void *row, void *ret_row)
{
	void *found = cell_arena_alloc(cell_arena(call), table->row_size);
	struct txn_named named;
	int r;

	if (!found)
		return call_refuse(call, -ENOMEM, "a row of %s", table->name);
	r = get_known(call, table, key, row, found);
	if (r == CELL_NOT_FOUND)
		return txn_trial_note_guess(call, table, key, row, 0) ?: r;
	if (table_status_is_transient(r))
		return r;
	if (r == 0)
		r = table_txn_name(call, table, found, &named);
	if (r < 0 || !named.row || named.row->write)
		return table_txn_get_tried(call, table, key, row, ret_row);
	r = txn_trial_note_guess(call, table, key, row, named.row->version);
	if (r == 0)
		memcpy(ret_row, found, table->row_size);
	return r;
}

int table_txn_get(struct cell_call *call, const struct cell_table *table, unsigned key,
		  const void *row, void *ret_row)
{
	bool needs_trial;
	int r;

	if (call->root->tables->is_broken)
		return table_txn_broken(call);
	r = txn_trial_is_needed(call, table, key ? NULL : row, &needs_trial);
	if (r < 0)
		return r;
	if (!needs_trial)
		return get_known(call, table, key, row, ret_row);
	if (txn_trial_may_guess(call, table))
		return get_guessed(call, table, key, row, ret_row);
	return table_txn_get_tried(call, table, key, row, ret_row);
}

int table_txn_add_range(struct cell_call *call, const struct cell_table *table,
			const struct table_scan_request *scan, const uint8_t *mark,
			size_t mark_len)
{
	struct call_tables *tables = call->root->tables;
	struct txn_table *where = table_txn_table(call, table);
	struct txn_range *range = cell_arena_alloc(&tables->arena, sizeof *range);
	size_t from_len = scan->n_from, to_len = scan->n_to;
	uint8_t *bytes = cell_arena_alloc(&tables->arena, from_len + to_len + mark_len);
	const char *filter =
		*scan->where ? cell_arena_strdup(&tables->arena, scan->where) : "";

	if (!where || !range || !bytes || !filter)
		return table_txn_too_large(call);
	*range = (struct txn_range){ .next = tables->txn.ranges,
				     .table = where,
				     .scan = *scan };
	range->scan.table = NULL;
	range->scan.where = filter;
	range->scan.from = bytes;
	range->scan.to = bytes + from_len;
	range->mark = bytes + from_len + to_len;
	range->mark_len = mark_len;
	if (from_len)
		memcpy(bytes, scan->from, from_len);
	if (to_len)
		memcpy(bytes + from_len, scan->to, to_len);
	if (mark_len)
		memcpy(bytes + from_len + to_len, mark, mark_len);
	tables->txn.ranges = range;
	where->party->n_ranges++;
	return 0;
}
