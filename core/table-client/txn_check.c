/*
 * Checking the reads of a transaction that commits no writes.
 *
 * Several reads may be of different moments, and so may one scan of several shards. A lone
 * read of one database is of one moment. But it may miss a prepared commit that another
 * database shows already. So it is checked too, until a run proves that no commit from before
 * the transaction is still prepared. Thus busy writers cannot starve it.
 */
#include "tables.h"

#include <cell/bytes.h>
#include <cell/cell.h>

/* Each version in a mark of the default database has this size. */
#define VERSION_BYTES sizeof(uint64_t)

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

static int lone_range_check(struct cell_call *call, const struct txn_range *range)
{
	struct seen_row *before = &call->root->tables->lone_read;
	const struct txn_party *party = range->table->party;
	const struct txn_range whole = { .table = range->table, .scan.where = "" };
	int r;

	/* Others check by reading again, which a query with now() would never pass. */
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

int table_txn_check(struct cell_call *call)
{
	const struct txn *txn = call_txn(call);
	uint32_t n_reads = 0;

	for (const struct txn_party *party = txn->parties; party; party = party->next)
		n_reads += party->n_reads + party->n_ranges;
	if (n_reads == 1 && txn->ranges)
		return lone_range_check(call, txn->ranges);
	if (n_reads == 1)
		return lone_row_check(call);
	for (const struct txn_party *party = txn->parties; party; party = party->next) {
		int r;

		if (!party->n_reads && !party->n_ranges)
			continue;
		r = party_check(call, party, NULL);
		if (r < 0)
			return r;
	}
	return 0;
}

/* Such a status claims nothing about the data. */
static bool is_transient(int status)
{
	return status == CELL_ABORTED || status == CELL_UNAVAILABLE ||
	       status == CELL_DEADLINE_EXCEEDED || status == CELL_CANCELLED;
}

int table_txn_check_refusal(struct cell_call *call, int err)
{
	const struct cell_error refusal = call->root->error;
	int r;

	if (is_transient(err))
		return err;
	r = table_cursors_stop(call, true);
	if (!is_transient(r))
		r = table_txn_check(call);
	if (is_transient(r))
		return r;
	call->root->error = refusal;
	return err;
}
