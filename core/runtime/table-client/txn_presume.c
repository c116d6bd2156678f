/*
 * An UPDATE of one row by its key may come back as a patch that presumes only that the row
 * exists: see Request.updated in query.proto. The commit checks that, and computes the sums
 * anew. So the row does not count as read, and others may change it meanwhile.
 *
 * It counts as read after all if the transaction looks at it, or does not send the patch.
 */
#include "own.h"

#include <cell/internal/table/increment.h>

/* The transaction's own triggers may undo what a patch presumes, in each run. */
#define RUNS_MAX 4

bool table_txn_may_presume(struct cell_call *call, const struct cell_table *table)
{
	const struct txn *txn = call_txn(call);

	if (txn->runs > RUNS_MAX)
		return false;
	/* Only a transaction that may run again checks a lone read: see txn_check.c. */
	return (txn->is_repeatable && !txn->trusts_lone_read) ||
	       !home_spans_databases(call, table->ref);
}

int table_txn_presume(struct cell_call *call, struct txn_row *row, struct cell_bytes patch,
		      uint64_t version)
{
	uint8_t head[TABLE_INCREMENT_HEAD];

	table_txn_row_confirm(row);
	if (row->was_read && row->version != version)
		call_txn(call)->has_lost = true;
	if (!row->was_read) {
		row->is_presumed = true;
		row->version = version;
	}
	increment_encode((struct increment){ .column = TABLE_PRESUMED_COLUMN }, head);
	return table_txn_increment_add(call, row, head, patch.at, patch.len);
}

void table_txn_row_confirm(struct txn_row *row)
{
	if (!row->is_presumed)
		return;
	row->is_presumed = false;
	row->was_read = true;
	row->table->party->n_reads++;
}
