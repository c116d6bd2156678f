/*
 * A missing row has no version, so its check proves only that it is missing at that moment.
 * A refused write proves as little. That is too weak if several databases are checked in
 * turn, without locks. The default database checks a range against its log of changes. So a
 * range of just that row proves that it has not changed since the range's mark.
 */
#include "own.h"

static int row_mark(struct cell_call *call, const struct txn_row *row)
{
	struct cell_call to = table_txn_call_to(call, row->table->party);
	const struct table_scan_request range = {
		.n_from = row->key_len,
		.from = row->key,
		.n_to = row->key_len,
		.to = row->key,
	};
	uint64_t n;

	return table_count_range(&to, row->table->table, range, &n);
}

int table_txn_mark(struct cell_call *call, const struct txn_party *party, bool with_writes)
{
	const struct txn *txn = call_txn(call);

	if (!table_database_is_default(party->ref))
		return 0;
	if (txn->n_parties == 1 && !home_spans_databases(call, party->ref))
		return 0;
	for (const struct txn_row *row = txn->rows; row; row = row->next) {
		int r = 0;

		if (row->table->party != party || row->version)
			continue;
		if (row->was_read || (with_writes && row->write))
			r = row_mark(call, row);
		if (r < 0)
			return r;
	}
	return 0;
}
