/*
 * Checking the reads of a transaction that commits no writes.
 *
 * Several reads may be of different moments, and so may one scan of several shards. A lone
 * read of one database is of one moment. But it may miss a prepared commit that another
 * database shows already. So it is checked too, until a run proves that no commit from before
 * the transaction is still prepared. Thus busy writers cannot starve it. A transaction
 * that must not run again checks its first get at once instead.
 */
#include "own.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/backoff.h>
#include <cell/internal/table/transient.h>

/* Each version in a mark of the default database has this size. */
#define VERSION_BYTES sizeof(uint64_t)
/* How long a first get waits for a locked row. */
#define LOCKED_MS    2000
#define PAUSE_MAX_MS 100

/* RANGE, unless it is NULL, stands for the party's only range. */
static int party_check(struct cell_call *call, const struct txn_party *party,
		       const struct table_range_read *range)
{
	struct cell_call to = table_txn_call_to(call, party);
	struct table_commit_request request;
	struct table_committed committed;
	int r = table_txn_request(call, party, &call->root->tables->arena, &request);

	if (r < 0)
		return r;
	request.n_writes = 0;
	if (range)
		request.ranges = range;
	return table_txn_send(&to, party->ref, &request, &committed);
}

static bool may_run_again(const struct txn *txn)
{
	return txn->is_repeatable && !txn->trusts_lone_read;
}

/* A prepared commit locks its rows. So it has ended if the row has another version now. */
static int lone_row_check(struct cell_call *call)
{
	struct seen_row *before = &call->root->tables->lone_read;
	const struct txn_row *row = call_txn(call)->rows;

	if (!may_run_again(call_txn(call)))
		return 0;
	while (!row->was_read)
		row = row->next;
	if (before->hash == row->hash && before->version != row->version)
		return 0;
	*before = (struct seen_row){ .hash = row->hash, .version = row->version };
	return party_check(call, row->table->party, NULL);
}

static uint32_t reads_count(const struct txn *txn)
{
	uint32_t n = 0;

	for (const struct txn_party *party = txn->parties; party; party = party->next)
		n += party->n_reads + party->n_ranges;
	return n;
}

int table_txn_check_first(struct cell_call *call, struct txn_row *read, const void *row,
			  struct table_fetched *fetched)
{
	const struct cell_table *table = read->table->table;
	const struct txn *txn = call_txn(call);
	uint64_t pause_ms = 0;

	if (may_run_again(txn) || reads_count(txn) > 1 ||
	    !home_spans_databases(call, table->ref))
		return 0;
	for (uint64_t waited_ms = 0; fetched->version == read->version;
	     waited_ms += pause_ms) {
		int r = party_check(call, read->table->party, NULL);

		if (r != CELL_ABORTED || waited_ms >= LOCKED_MS)
			return r;
		pause_ms = backoff_next(pause_ms, 1, PAUSE_MAX_MS);
		r = cell_sleep_ms(call, pause_ms)
			    ?: table_fetch(call, table, 0, row, fetched);
		if (r < 0)
			return r;
	}
	read->version = fetched->version;
	return 0;
}

static uint64_t range_hash(struct cell_call *call, const struct txn_range *range)
{
	const struct table_scan_request *scan = &range->scan;
	const struct cell_table *table = range->table->table;
	const uint64_t parts[] = {
		table_key_hash(call, table, scan->from, scan->n_from),
		table_key_hash(call, table, scan->to, scan->n_to),
		cell_method_hash(scan->where),
		scan->index,
		scan->prefix,
		scan->backwards,
	};

	return table_key_hash(call, table, (const uint8_t *)parts, sizeof parts);
}

/* Nothing has changed since a version of the future, so only a lock fails this check. */
static bool range_is_unlocked(struct cell_call *call, const struct txn_range *range)
{
	uint8_t future[VERSION_BYTES];
	const struct table_range_read read = { .table = range->table->number,
					       .scan = &range->scan,
					       .n_mark = sizeof future,
					       .mark = future };
	const struct cell_error error = call->root->error;
	int r;

	cell_store_u64(future, INT64_MAX);
	r = party_check(call, range->table->party, &read);
	call->root->error = error;
	return r == 0;
}

static bool assumes_plain(const struct txn *txn)
{
	for (const struct txn_table *it = txn->tables; it; it = it->next)
		if (it->has_plain_note)
			return true;
	return false;
}

static int lone_range_check(struct cell_call *call, const struct txn_range *range)
{
	struct seen_row *before = &call->root->tables->lone_read;
	const struct txn_party *party = range->table->party;
	const struct txn_range whole = { .table = range->table, .scan.where = "" };
	int r;

	/* It may be a guess, or stand for the reads of a hold: see txn_trial.h. */
	if (party->noted || party->origin || assumes_plain(call_txn(call)))
		return party_check(call, party, NULL);
	/* Others wait for prepared commits before they scan. */
	if (!table_database_is_default(party->ref))
		return 0;
	if (range->mark_len > VERSION_BYTES)
		return party_check(call, party, NULL);
	if (!may_run_again(call_txn(call)) || before->hash == range_hash(call, &whole) ||
	    before->hash == range_hash(call, range))
		return 0;
	r = party_check(call, party, NULL);
	if (r != CELL_ABORTED)
		return r;
	/* The next run may have other bounds. A sharded table passes only the second test. */
	if (range_is_unlocked(call, &whole))
		before->hash = range_hash(call, &whole);
	else if (range_is_unlocked(call, range))
		before->hash = range_hash(call, range);
	return r;
}

/*
 * The check of the default database covers the time since its marks. That of another may
 * cover only its own moment, so it comes in between.
 */
int table_txn_check_from(struct cell_call *call, const struct txn_party *party)
{
	int r;

	if (!party)
		return 0;
	r = table_txn_mark(call, party, false) ?: table_txn_check_from(call, party->next);
	if (r < 0 || (!party->n_reads && !party->n_ranges))
		return r;
	return party_check(call, party, NULL);
}

int table_txn_check(struct cell_call *call)
{
	const struct txn *txn = call_txn(call);
	const uint32_t n_reads = reads_count(txn);

	if (n_reads == 1 && txn->ranges)
		return lone_range_check(call, txn->ranges);
	if (n_reads == 1)
		return lone_row_check(call);
	return table_txn_check_from(call, txn->parties);
}

int table_txn_check_refusal(struct cell_call *call, int err)
{
	const struct cell_error refusal = call->root->error;
	int r;

	if (table_status_is_transient(err))
		return err;
	for (struct txn_row *row = call_txn(call)->rows; row; row = row->next)
		table_txn_row_confirm(row);
	r = table_cursors_stop(call, true);
	if (!table_status_is_transient(r))
		r = table_txn_check(call);
	if (table_status_is_transient(r))
		return r;
	call->root->error = refusal;
	return err;
}
