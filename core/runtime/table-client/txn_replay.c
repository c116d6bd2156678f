/*
 * Queries of an SQL engine in a transaction. It does not say what a statement has read.
 * So the commit repeats each query, with the writes that it saw, and compares the rows.
 */
#include "txn_origin.h"
#include "txn_trial.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <query.cell.h>

/* ALL has the writes of PARTY, in their order. */
static int gaps_remove(struct cell_call *call, const struct txn_party *party,
		       struct txn_gaps gaps, struct cell_arena *arena,
		       struct table_commit_request *all)
{
	struct table_write *writes = cell_arena_calloc(arena, all->n_writes, sizeof *writes);

	if (!writes)
		return table_txn_too_large(call);
	all->writes = writes;
	all->n_writes = 0;
	for (const struct txn_write *at = call_txn(call)->writes; at; at = at->next)
		if (at->row->table->party == party && !txn_gaps_have(gaps, at))
			writes[all->n_writes++] = txn_write_sent(at, at->row->table->number);
	return 0;
}

/* The tables of PARTY, and the writes that a read must bring along. */
static int writes_join(struct cell_call *call, struct txn_party *party, struct txn_gaps gaps,
		       struct cell_arena *arena, struct table_commit_request *ret)
{
	int r;

	if (txn_party_is_held(party))
		return txn_origin_write(call, party, gaps)
			       ?: table_txn_tables(call, party, arena, ret);
	r = table_txn_request(call, party, arena, ret);
	if (r < 0 || !txn_gaps_are_open(gaps))
		return r;
	return gaps_remove(call, party, gaps, arena, ret);
}

int table_replay_join(struct cell_call *call, const struct cell_statement *statement,
		      struct txn_gaps gaps, struct cell_arena *arena,
		      struct query_request *request)
{
	struct txn_party *party = table_txn_party(call, statement->query->ref);
	struct table_commit_request *joined = cell_arena_alloc(arena, sizeof *joined), all;
	struct query_origin *origin;
	int r;

	if (!party || !joined)
		return table_txn_too_large(call);
	for (size_t i = 0; i < statement->n_tables; i++)
		if (!table_txn_table(call, statement->tables[i]))
			return table_txn_too_large(call);
	r = txn_trial_find_origin(call, party, *request->text)
		    ?: writes_join(call, party, gaps, arena, &all);
	if (r < 0)
		return r;
	*joined = (struct table_commit_request){ .n_tables = request->n_tables,
						 .tables = request->tables,
						 .n_writes = all.n_writes,
						 .writes = all.writes };
	request->n_tables = all.n_tables;
	request->tables = all.tables;
	request->joined = joined;
	if (*request->text && !party->origin)
		return 0;
	/* The triggers of a write that has been seen must run at the commit, too. */
	if (*request->text)
		call_txn(call)->frozen = call_txn(call)->n_writes;
	origin = txn_origin_told(party, arena);
	if (!origin)
		return table_txn_too_large(call);
	origin->leaves_out_own = gaps.has_own;
	request->origin = origin;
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

	/* A hold has checked the reads, and a commit would end it. */
	if (err != CELL_ABORTED && party && !txn_party_is_held(party) &&
	    (party->n_reads || party->n_ranges) &&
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
