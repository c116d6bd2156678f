/*
 * Queries of an SQL engine in a transaction. It does not say what a statement has read.
 * So the commit repeats each query, with the writes that it saw, and compares the rows.
 */
#include "tables.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <query.cell.h>

int table_replay_join(struct cell_call *call, const struct cell_statement *statement,
		      struct cell_arena *arena, struct query_request *request)
{
	const struct txn_party *party = table_txn_party(call, statement->query->ref);
	struct table_commit_request *joined = cell_arena_alloc(arena, sizeof *joined), all;
	int r;

	if (!party || !joined)
		return table_txn_too_large(call);
	for (size_t i = 0; i < statement->n_tables; i++)
		if (!table_txn_table(call, statement->tables[i]))
			return table_txn_too_large(call);
	r = table_txn_request(call, party, arena, &all);
	if (r < 0)
		return r;
	*joined = (struct table_commit_request){ .n_tables = request->n_tables,
						 .tables = request->tables,
						 .n_writes = all.n_writes,
						 .writes = all.writes };
	request->n_tables = all.n_tables;
	request->tables = all.tables;
	request->joined = joined;
	return 0;
}

int table_replay_note(struct cell_call *call, struct cell_ref *ref,
		      const struct query_request *request,
		      const struct table_range_read *read)
{
	struct call_tables *tables = call->root->tables;
	struct txn_party *party = table_txn_party(call, ref);
	struct cell_bytes asked =
		message_encode(&tables->arena, &query_request_type, request);
	struct {
		struct txn_range range;
		struct txn_table where; /* in no list: it only names the party */
	} *kept = cell_arena_calloc(&tables->arena, 1, sizeof *kept);
	const uint8_t *mark = arena_copy(&tables->arena, read->mark, read->n_mark);

	if (!party || !asked.at || !kept || !mark)
		return table_txn_too_large(call);
	kept->where.party = party;
	kept->range = (struct txn_range){
		.next = tables->txn.ranges,
		.table = &kept->where,
		.scan = { .index = UINT32_MAX, .n_from = asked.len, .from = asked.at },
		.mark = mark,
		.mark_len = read->n_mark,
	};
	tables->txn.ranges = &kept->range;
	party->n_ranges++;
	return 0;
}

int table_replay_explain(struct cell_call *call, struct cell_ref *ref,
			 struct cell_arena *arena, int err)
{
	const struct txn_party *party = table_txn_party(call, ref);
	struct cell_error error = call->root->error;
	struct table_commit_request reads;
	struct table_committed committed;

	if (err != CELL_ABORTED && party && (party->n_reads || party->n_ranges) &&
	    table_txn_request(call, party, arena, &reads) == 0) {
		reads.n_writes = 0;
		if (table_txn_send(call, ref, &reads, &committed) == CELL_ABORTED)
			err = CELL_ABORTED;
		else
			call->root->error = error;
	}
	call_txn(call)->has_lost |= err == CELL_ABORTED;
	return err;
}
