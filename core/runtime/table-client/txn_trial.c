#include "txn_trial.h"

#include "../libcell/base/clock.h"

#include <cell/internal/array.h>
#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/transient.h>
#include <cell/stream.h>

/* The owner may add a trigger at any time. A table of Cell's stays one. */
#define ADOPTED_KNOWN_NS (2 * UINT64_C(1000000000))
#define OWN_KNOWN_NS     (600 * UINT64_C(1000000000))

/* ---- traits ---- */

static bool may_be_adopted(const struct cell_table *table)
{
	return strcmp(table->ref->cell, "postgres") == 0 ||
	       strcmp(table->ref->cell, "sqlite") == 0;
}

static int traits_ask(struct cell_call *call, const struct cell_table *table,
		      struct known_traits *known)
{
	const struct table_table_ref ref = table_ref_of(table);
	const struct query_request request = { .text = "", .asks_traits = &ref };
	struct cell_stream *stream =
		cell_stream_open(call, table->ref, &query_queries_methods[0], &request);

	for (const struct query_item *item; (item = cell_stream_recv(stream));) {
		if (!item->traits)
			continue;
		known->is_adopted = item->traits->is_adopted;
		known->changes_rows = item->traits->changes_rows;
		known->compares_loosely = item->traits->compares_loosely;
		known->changes_others = item->traits->changes_others;
		known->cascades = item->traits->cascades;
		known->follows = item->traits->follows;
	}
	return cell_stream_end(stream, NULL);
}

int table_traits(struct cell_call *call, const struct cell_table *table,
		 struct known_traits *ret)
{
	struct known_traits *known;
	struct tables *all;
	uint64_t now_ns;
	int r;

	*ret = (struct known_traits){ .id = table->version };
	if (!may_be_adopted(table))
		return 0;
	all = tables_get(call);
	if (!all)
		return -ENOMEM;
	/* A tool names each table by the version 0. */
	ret->id += fnv32_text(table->name);
	if (call->to_cell)
		ret->id ^= fnv32_text(call->to_cell);
	known = &all->traits[ret->id % (sizeof all->traits / sizeof *all->traits)];
	now_ns = clock_now_ns();
	if (known->id == ret->id && now_ns < known->until_ns) {
		*ret = *known;
		return 0;
	}
	r = traits_ask(call, table, ret);
	if (r < 0 && tables_provisioned(call, table->ref, &r))
		r = traits_ask(call, table, ret);
	if (table_status_is_transient(r))
		return r;
	/* An older cell refuses the question. Any other failure comes again with the read. */
	ret->until_ns = now_ns + (r < 0 || ret->is_adopted ? ADOPTED_KNOWN_NS : OWN_KNOWN_NS);
	*known = *ret;
	return 0;
}

/* ---- which reads ---- */

static bool has_text_key(const struct cell_table *table)
{
	for (size_t i = 0; i < table->keys[0].n; i++) {
		const uint8_t kind = table->columns[table->keys[0].columns[i]].kind;

		if (kind == CELL_COLUMN_TEXT || kind == CELL_COLUMN_CHARS)
			return true;
	}
	return false;
}

/* Whether the writes of WHERE may look different in the database. */
static int own_writes_differ(struct cell_call *call, const struct txn_table *where,
			     const struct known_traits *traits, const void *row, bool *ret)
{
	struct txn_named named;
	int r;

	*ret = traits->changes_rows || where->has_defaults;
	if (traits->compares_loosely && (!row || has_text_key(where->table))) {
		*ret = true;
		return 0;
	}
	if (!*ret || !row)
		return 0;
	r = table_txn_name(call, where->table, row, &named);
	*ret = r == 0 && named.row && named.row->write;
	return r;
}

int txn_trial_is_needed(struct cell_call *call, const struct cell_table *table,
			const void *row, bool *ret)
{
	const struct txn_table *read;
	struct known_traits traits;
	bool has_cascade = false;
	int r;

	*ret = false;
	if (!call_has_txn(call) || !call_txn(call)->writes || !may_be_adopted(table))
		return 0;
	read = table_txn_table(call, table);
	if (!read)
		return CELL_RESOURCE_EXHAUSTED;
	for (const struct txn_table *it = call_txn(call)->tables; it; it = it->next) {
		if (it->party != read->party || !it->n_writes)
			continue;
		r = table_traits(call, it->table, &traits);
		if (r < 0)
			return r;
		*ret = traits.changes_others;
		if (!*ret && it == read && traits.is_adopted)
			r = own_writes_differ(call, it, &traits, row, ret);
		if (r < 0 || *ret)
			return r;
		has_cascade |= traits.cascades && it->has_deletions;
	}
	if (!has_cascade)
		return 0;
	r = table_traits(call, table, &traits);
	*ret = traits.follows;
	return r;
}

/* ---- the trial ---- */

int txn_trial_begin(struct cell_call *call, const struct cell_table *table,
		    struct cell_arena *arena, struct txn_trial *ret)
{
	const struct cell_query query = { .ref = table->ref };
	const struct cell_statement statement = { .query = &query,
						  .tables = &table,
						  .n_tables = 1 };
	struct table_table_ref *ref = cell_arena_alloc(arena, sizeof *ref);
	/* A patch may bring a row into the range, so that row counts as read. */
	const int r = table_txn_settle(call, table);

	*ret = (struct txn_trial){ .table = table,
				   .arena = arena,
				   .request = { .text = "", .n_tables = 1, .tables = ref } };
	if (!ref)
		return no_memory(cell_error_slot(call), "a read of %s", table->name);
	/* A trigger may have made that row. */
	if (r < 0 && r != CELL_NOT_FOUND)
		return r;
	*ref = table_ref_of(table);
	call_txn(call)->frozen = call_txn(call)->n_writes;
	return table_replay_join(call, &statement, arena, &ret->request);
}

static int row_add(struct cell_call *call, struct txn_trial *trial, struct cell_bytes bytes)
{
	const struct table_row_type type = table_row_type_of(trial->table);
	void *row = cell_arena_alloc(trial->arena, type.size);

	if (!row || !array_push(trial->arena, trial->rows, trial->n_rows))
		return no_memory(cell_error_slot(call), "the rows of %s", type.name);
	trial->rows[trial->n_rows - 1] = row;
	return table_row_decode(&type, row, bytes.at, bytes.len, 0, trial->arena,
				cell_error_slot(call));
}

int txn_trial_run(struct cell_call *call, struct txn_trial *trial)
{
	struct cell_ref *ref = trial->table->ref;
	struct cell_stream *stream =
		cell_stream_open(call, ref, &query_queries_methods[0], &trial->request);
	int r = 0;

	for (const struct query_item *item; r == 0 && (item = cell_stream_recv(stream));) {
		trial->count = item->rows_read;
		for (size_t i = 0; r == 0 && i < item->n_rows; i++)
			r = row_add(call, trial, item->rows[i]);
	}
	if (r < 0) {
		const struct cell_error error = *cell_error(call);

		(void)cell_stream_end(stream, NULL);
		*cell_error_slot(call) = error;
		return r;
	}
	r = cell_stream_end(stream, NULL);
	return r < 0 ? table_replay_explain(call, ref, trial->arena, r) : 0;
}

int txn_trial_check(struct cell_call *call, const struct cell_table *table)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const struct table_table_ref ref = table_ref_of(table);
	const struct table_scan_request first = { .table = &ref, .limit = 1, .where = "" };
	struct txn_trial trial;
	const int r = txn_trial_begin(call, table, &scratch, &trial);

	if (r < 0)
		return r;
	trial.request.scan = &first;
	trial.request.only_counts = true;
	return txn_trial_run(call, &trial);
}

/* The commit must find the stored row of GET, or its absence, as it is now. */
static int stored_note(struct cell_call *call, const struct cell_table *table,
		       const struct table_get_request *get, const void *row)
{
	const struct table_scan_request range = { .index = get->index,
						  .n_from = get->n_key,
						  .from = get->key,
						  .n_to = get->n_key,
						  .to = get->key };
	struct table_fetched fetched;
	struct txn_named named;
	int r = table_fetch(call, table, get->index, row, &fetched);

	if (r < 0)
		return r;
	if (!fetched.found && get->index)
		return table_count_range(call, table, range, &(uint64_t){ 0 });
	if (fetched.found)
		row = fetched.row;
	return table_txn_name(call, table, row, &named)
		       ?: table_txn_note_read(call, table, &named, row, fetched.version);
}

int txn_trial_get(struct cell_call *call, const struct cell_table *table, unsigned key,
		  const void *row, void *ret_row)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const struct table_table_ref ref = table_ref_of(table);
	struct table_get_request get = { .table = &ref, .index = key };
	struct txn_trial trial;
	int r = table_key_bytes(call, table, key, table->keys[key].n, row, &scratch, &get.key,
				&get.n_key);

	if (r == 0)
		r = stored_note(call, table, &get, row)
			    ?: txn_trial_begin(call, table, &scratch, &trial);
	if (r < 0)
		return r;
	trial.request.get = &get;
	trial.arena = &call->root->arena;
	r = txn_trial_run(call, &trial);
	if (r < 0)
		return r;
	if (!trial.n_rows)
		return table_not_found(call, table, key, row);
	memcpy(ret_row, trial.rows[0], table->row_size);
	return 0;
}

int txn_trial_count(struct cell_call *call, const struct cell_table *table,
		    struct table_scan_request range, uint64_t *ret_n)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const struct table_table_ref ref = table_ref_of(table);
	struct txn_trial trial;
	int r = table_count_range(call, table, range, &(uint64_t){ 0 })
			?: txn_trial_begin(call, table, &scratch, &trial);

	if (r < 0)
		return r;
	range.table = &ref;
	range.limit = 0;
	range.where = "";
	trial.request.scan = &range;
	trial.request.only_counts = true;
	r = txn_trial_run(call, &trial);
	if (r == 0)
		*ret_n = trial.count;
	return r;
}
