/* Counts the rows of a table or of a cursor's range, with a transaction's own writes. */
#include "table_fence.h"
#include "table_scan.h"
#include "table_time.h"

#include <cell/internal/memory.h>
#include <errno.h>

/* Whether ROW was there before the transaction wrote it: asked for if it is not known. */
static int was_there(struct cell_call *call, const struct cell_table *table,
		     struct txn_row *row, bool *ret)
{
	const struct txn_write *first = row->write;
	struct table_row_type type = table_row_type_of(table);
	struct cell_arena *arena = cell_arena(call);
	struct table_fetched fetched;
	void *key;
	int r;

	while (first->previous)
		first = first->previous;
	*ret = row->was_read ? row->version != 0 : first->kind != TABLE_WRITE_KIND_INSERT;
	if (row->was_read || first->kind != TABLE_WRITE_KIND_PUT)
		return 0;
	key = cell_arena_alloc(arena, type.size);
	if (!key)
		return call_refuse(call, -ENOMEM, "counting %s", type.name);
	r = table_row_decode(&type, key, row->key, row->key_len, 0, arena,
			     &call->root->error);
	if (r == 0)
		r = table_fetch(call, table, 0, key, &fetched);
	if (r < 0)
		return r;
	row->was_read = true;
	row->version = fetched.version;
	row->table->party->n_reads++;
	*ret = fetched.found;
	return 0;
}

/* What the transaction itself has changed the number by. */
static int count_own(struct cell_call *call, const struct cell_table *table, int64_t *ret)
{
	struct txn_table *where = table_txn_table(call, table);
	struct cell_arena_mark mark = cell_mark(call);
	int r = 0;

	*ret = 0;
	if (!where)
		return CELL_RESOURCE_EXHAUSTED;
	for (struct txn_row *row = call->root->tables->txn.rows; row && r == 0;
	     row = row->next) {
		bool was = false, is;

		if (row->table != where || !row->write)
			continue;
		r = was_there(call, table, row, &was);
		is = table_txn_leaves_row(row->write);
		*ret += (int64_t)is - (int64_t)was;
	}
	cell_rewind(call, mark);
	return r;
}

static int count_where(struct cell_call *call, const struct cell_table *table,
		       struct table_scan_request range, uint64_t *ret_n)
{
	struct table_table_ref ref = table_ref_of(table);
	struct table_counted counted;
	int r;

	range.table = &ref;
	range.limit = 0;
	range.counts = call_has_txn(call);
	if (table_may_be_stale(call, table))
		r = tables_invoke(call, table, &table_replicated_methods[REPLICATED_COUNT],
				  &(struct table_stale_scan){ &range,
							      table_age_ms(call, table) },
				  &counted);
	else
		r = tables_invoke(call, table, &table_tables_methods[TABLES_COUNT], &range,
				  &counted);
	if (r == 0 && range.counts)
		r = table_txn_add_range(call, table, &range, counted.mark, counted.n_mark);
	if (r == 0)
		*ret_n = counted.n;
	return r;
}

int table_count_range(struct cell_call *call, const struct cell_table *table,
		      struct table_scan_request range, uint64_t *ret_n)
{
	range.where = "";
	return count_where(call, table, range, ret_n);
}

static int count_rows(struct cell_call *call, const struct cell_table *table,
		      const struct cell_scan *range, const struct table_filter *filter,
		      uint64_t *ret_n)
{
	const uint64_t frozen = call_txn(call)->frozen;
	struct cell_cursor all = table_scan_open(call, table, range, filter, NULL);
	const struct scan *scan = all.state;

	/* A later write may still replace the one that breaks a rule. */
	if (scan && scan->gaps.last)
		call_txn(call)->frozen = frozen;
	for (*ret_n = 0; cell_cursor_next(&all);)
		++*ret_n;
	return cell_cursor_end(&all);
}

static bool gaps_touch(struct cell_call *call, const struct cell_table *table,
		       struct txn_gaps gaps)
{
	const struct txn_table *where = table_txn_table(call, table);

	return where && txn_gaps_touch(gaps, where);
}

int cell_table_count(struct cell_call *call, const struct cell_table *table, uint64_t *ret_n)
{
	struct txn_gaps gaps;
	bool needs_trial;
	int64_t own = 0;
	int r = fence_before_read(call, table->ref);

	table = table_meant(call, table);
	if (r < 0)
		return r;
	if (call_has_txn(call) && call->root->tables->is_broken)
		return no_memory(cell_error_slot(call), "a transaction");
	r = txn_trial_plan_scan(call, table, &needs_trial, &gaps);
	if (r < 0)
		return r;
	if (needs_trial && gaps_touch(call, table, gaps))
		return count_rows(call, table, &(struct cell_scan){ 0 }, NULL, ret_n);
	if (needs_trial)
		return txn_trial_count(call, table, (struct table_scan_request){ 0 }, gaps,
				       ret_n);
	if (call_has_txn(call))
		r = count_own(call, table, &own);
	if (r == 0)
		r = table_count_range(call, table, (struct table_scan_request){ 0 }, ret_n);
	if (r == 0)
		*ret_n += (uint64_t)own;
	return r;
}

/* Only the rows tell which of a transaction's writes entered or left the range. */
static int count_merged(struct scan *scan, uint64_t *ret_n)
{
	const struct table_scan_request *request = &scan->request;
	struct cell_call *call = &scan->cursor.call;
	void *from = cell_arena_alloc(&scan->arena, scan->type.size);
	struct cell_scan range = {
		scan->order.key, from,       scan->n_from,
		scan->buffer,    scan->n_to, .is_prefix = request->prefix
	};
	int r = from ? table_row_decode(&scan->type, from, request->from, request->n_from, 0,
					&scan->arena, &call->root->error)
		     : call_refuse(call, -ENOMEM, "counting %s", scan->type.name);

	if (r == 0)
		r = table_row_decode(&scan->type, scan->buffer, request->to, request->n_to, 0,
				     &scan->arena, &call->root->error);
	if (r < 0)
		return r;
	return count_rows(call, scan->table, &range, scan->filter, ret_n);
}

static int count_range(struct scan *scan, uint64_t *ret_n)
{
	struct cell_call *call = &scan->cursor.call;

	if (scan->filter && (scan->sifts || call_has_txn(call)))
		return count_merged(scan, ret_n);
	if (scan->filter)
		return count_where(call, scan->table, scan->request, ret_n);
	if (!scan->n_from && !scan->n_to)
		return cell_table_count(call, scan->table, ret_n);
	if (call_has_txn(call)) {
		const struct txn_table *where = table_txn_table(call, scan->table);
		struct txn_gaps gaps;
		bool needs_trial;
		int r;

		if (!where)
			return CELL_RESOURCE_EXHAUSTED;
		r = txn_trial_plan_scan(call, scan->table, &needs_trial, &gaps);
		if (r < 0)
			return r;
		if (needs_trial && !txn_gaps_touch(gaps, where))
			return txn_trial_count(call, scan->table, scan->request, gaps, ret_n);
		if (where->n_writes)
			return count_merged(scan, ret_n);
	}
	return table_count_range(call, scan->table, scan->request, ret_n);
}

int cell_cursor_count(struct cell_cursor *cursor, uint64_t *ret_n)
{
	struct cursor *state = cursor->state;
	uint64_t n = 0;
	int r;

	if (!state || !table_cursor_is_scan(state))
		return cell_cursor_end(cursor)
			       ?: call_refuse(cursor->call, CELL_INVALID_ARGUMENT,
					      "only an open cursor over a table can count");
	if (table_cursor_stop(state) == 0) {
		state->err = count_range(cell_container_of(state, struct scan, cursor), &n);
		state->error = state->call.root->error;
	}
	r = cell_cursor_end(cursor);
	if (r == 0)
		*ret_n = n;
	return r;
}
