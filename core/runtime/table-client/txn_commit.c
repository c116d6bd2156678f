#include "table_fence.h"
#include "table_observe.h"
#include "tables.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/table/transient.h>
#include <errno.h>
#include <string.h>
#include <sys/random.h>

#include <txn.cell.h>

/*
 * What a transaction says to the cells that take part: one is told in one message, several in
 * two phases.
 */

/* Who coordinates a transaction over several cells. */
#define COORDINATOR "txn"
/* That it was given up is said in vain if nobody is there, so not for long. */
#define ABORT_TIMEOUT_MS 1000

static struct cell_ref coordinator_ref = CELL_REF(COORDINATOR);

/*
 * The time is mixed in, because a copy of this process, as in a restored snapshot of its
 * machine, has the same random bytes left.
 */
int table_id_make(struct cell_call *call, uint8_t id[static TABLE_ID_BYTES])
{
	struct tables *all = tables_get(call);

	if (!all)
		return -ENOMEM;
	if (all->n_ids == 0) {
		if (getrandom(all->ids, sizeof all->ids, 0) != sizeof all->ids)
			return call_refuse(call, -errno, "a random number");
		all->n_ids = sizeof all->ids / sizeof *all->ids;
	}
	memcpy(id, all->ids[--all->n_ids], TABLE_ID_BYTES);
	cell_store_u64(id, cell_load_u64(id) ^ clock_ns(CLOCK_REALTIME));
	return 0;
}

/*
 * Whether to send REQUEST once more, after it ended with *STATUS. CELL_FAILED_PRECONDITION
 * means a broken rule, or a table that needs provisioning. An empty commit of the same tables
 * tells which, because it breaks no rule. REQUEST is also repeated if that passes: another
 * program may have provisioned the tables in between.
 */
static bool should_repeat(struct cell_call *call, struct cell_ref *ref,
			  const struct table_commit_request *request, int *status)
{
	uint8_t id[TABLE_ID_BYTES];
	const struct table_commit_request empty = { .n_id = sizeof id,
						    .id = id,
						    .n_tables = request->n_tables,
						    .tables = request->tables };
	const struct used_tables used = { .all = request->tables, .n = request->n_tables };
	struct table_committed committed;
	struct cell_error refusal;
	int r;

	if (*status != CELL_FAILED_PRECONDITION && *status != CELL_PERMISSION_DENIED)
		return false;
	if (table_id_make(call, id) < 0)
		return false;
	refusal = call->root->error;
	r = cell_invoke(call, ref, &table_tables_methods[TABLES_COMMIT], &empty, &committed);
	call->root->error = refusal;
	if (r == 0)
		return *status == CELL_FAILED_PRECONDITION && provision_is_possible(call, ref);
	return r == *status && tables_provisioned(call, ref, used, status);
}

int table_txn_invoke(struct cell_call *call, struct cell_ref *ref,
		     const struct table_commit_request *request, struct table_committed *ret)
{
	const struct cell_method *method = &table_tables_methods[TABLES_COMMIT];
	int r = cell_invoke(call, ref, method, request, ret);

	if (CELL_UNLIKELY(r < 0) && should_repeat(call, ref, request, &r))
		r = cell_invoke(call, ref, method, request, ret);
	return r;
}

static int send_as(struct cell_call *call, struct cell_ref *ref,
		   uint8_t id[static TABLE_ID_BYTES], struct table_commit_request *request,
		   struct table_committed *ret)
{
	int r;

	if (call->root->tables && call->root->tables->ticket)
		table_ticket_stamp(call->root->tables->ticket, id);
	request->n_id = TABLE_ID_BYTES;
	request->id = id;
	r = call_is_fenced(call) ? fence_commit(call, ref, request, ret)
				 : table_txn_invoke(call, ref, request, ret);
	table_notice(call, ref, request, r, r == 0 ? ret->version : 0);
	if (CELL_UNLIKELY(table_observers) && r == 0)
		table_observers_tell(call, ref, request);
	return r;
}

int table_txn_send(struct cell_call *call, struct cell_ref *ref,
		   struct table_commit_request *request, struct table_committed *ret)
{
	uint8_t id[TABLE_ID_BYTES];

	return table_id_make(call, id) ?: send_as(call, ref, id, request, ret);
}

struct cell_call table_txn_call_to(const struct cell_call *call,
				   const struct txn_party *party)
{
	struct cell_call to = *call;

	to.to_cell = party->to_cell;
	to.to_instance = party->to_instance;
	to.pool = NULL;
	return to;
}

static void fill_tables(const struct txn *txn, const struct txn_party *party,
			struct table_table_ref *tables)
{
	for (const struct txn_table *table = txn->tables; table; table = table->next)
		if (table->party == party)
			tables[table->number] = table_ref_of(table->table);
}

static void fill_reads(const struct txn *txn, const struct txn_party *party,
		       struct table_row_read *reads, struct table_range_read *ranges)
{
	for (const struct txn_row *row = txn->rows; row; row = row->next)
		if (row->was_read && row->table->party == party)
			*reads++ = (struct table_row_read){ .table = row->table->number,
							    .n_key = row->key_len,
							    .key = row->key,
							    .version = row->version };
	for (const struct txn_range *range = txn->ranges; range; range = range->next)
		if (range->table->party == party)
			*ranges++ = (struct table_range_read){ .table = range->table->number,
							       .scan = &range->scan,
							       .n_mark = range->mark_len,
							       .mark = range->mark };
}

static void fill_writes(const struct txn *txn, const struct txn_party *party,
			struct table_write *writes)
{
	for (const struct txn_write *write = txn->writes; write; write = write->next)
		if (write->row->table->party == party)
			*writes++ = txn_write_sent(write, write->row->table->number);
}

int table_txn_tables(struct cell_call *call, const struct txn_party *party,
		     struct cell_arena *arena, struct table_commit_request *ret)
{
	struct table_table_ref *tables =
		cell_arena_calloc(arena, party->n_tables, sizeof *tables);

	if (!tables)
		return table_txn_too_large(call);
	fill_tables(call_txn(call), party, tables);
	*ret = (struct table_commit_request){ .n_tables = party->n_tables, .tables = tables };
	return 0;
}

int table_txn_request(struct cell_call *call, const struct txn_party *party,
		      struct cell_arena *arena, struct table_commit_request *ret)
{
	const struct txn *txn = call_txn(call);
	struct table_table_ref *tables =
		cell_arena_calloc(arena, party->n_tables, sizeof *tables);
	struct table_row_read *reads =
		cell_arena_calloc(arena, party->n_reads, sizeof *reads);
	struct table_range_read *ranges =
		cell_arena_calloc(arena, party->n_ranges, sizeof *ranges);
	struct table_write *writes =
		cell_arena_calloc(arena, party->n_writes, sizeof *writes);

	if (!tables || !reads || !ranges || !writes)
		return table_txn_too_large(call);
	fill_tables(txn, party, tables);
	fill_reads(txn, party, reads, ranges);
	fill_writes(txn, party, writes);
	*ret = (struct table_commit_request){
		.n_tables = party->n_tables,
		.tables = tables,
		.n_reads = party->n_reads,
		.reads = reads,
		.n_ranges = party->n_ranges,
		.ranges = ranges,
		.n_writes = party->n_writes,
		.writes = writes,
	};
	return 0;
}

static bool has_reads_from(const struct txn_party *party)
{
	for (; party; party = party->next)
		if (party->n_reads || party->n_ranges)
			return true;
	return false;
}

/* Send the writes once more. They keep their id, so they cannot be applied twice. */
#define SEND_AGAIN 1

/*
 * PARTY has answered the writes with STATUS. A refusal counts only if it was true together
 * with all reads, also those at the later parties. Returns STATUS, why the check failed, or
 * SEND_AGAIN if the party has new ranges to check.
 */
static int refusal_check(struct cell_call *call, const struct txn_party *party, int status)
{
	const uint32_t n_ranges = party->n_ranges;
	struct cell_error error;
	int r;

	if (status == 0 || status == CELL_RESOURCE_EXHAUSTED ||
	    table_status_is_transient(status))
		return status;
	error = call->root->error;
	r = table_txn_mark(call, party, has_reads_from(party->next));
	if (r == 0)
		r = table_txn_check_from(call, party->next);
	if (r < 0)
		return r;
	if (party->n_ranges > n_ranges)
		return SEND_AGAIN;
	call->root->error = error;
	return status;
}

static int commit_as(struct cell_call *call, const struct txn_party *party,
		     uint8_t id[static TABLE_ID_BYTES])
{
	struct cell_call to = table_txn_call_to(call, party);
	struct table_commit_request request;
	struct table_committed committed;
	int r = table_txn_request(call, party, &call->root->tables->arena, &request);

	return r < 0 ? r : send_as(&to, party->ref, id, &request, &committed);
}

int table_txn_commit_at(struct cell_call *call, const struct txn_party *party)
{
	uint8_t id[TABLE_ID_BYTES];
	int r = table_id_make(call, id);

	if (r < 0)
		return r;
	r = refusal_check(call, party, commit_as(call, party, id));
	return r == SEND_AGAIN ? commit_as(call, party, id) : r;
}

/* --- several cells
 * --------------------------------------------------------------------------- */

static int prepare_at(struct cell_call *call, const struct txn_party *party,
		      const uint8_t *txn, const uint8_t id[static TABLE_ID_BYTES])
{
	const struct cell_method *method = &table_tables_methods[TABLES_PREPARE];
	struct cell_call to = table_txn_call_to(call, party);
	struct table_commit_request commit;
	const struct table_prepare_request request = {
		.n_txn = 16, .txn = txn, .coordinator = COORDINATOR, .commit = &commit
	};
	struct table_prepared prepared;
	int r = table_txn_request(call, party, &call->root->tables->arena, &commit);

	if (r == 0 && call_is_fenced(call))
		r = fence_add(&to, party->ref, &commit);
	if (r < 0)
		return r;
	commit.n_id = TABLE_ID_BYTES;
	commit.id = id;
	r = cell_invoke(&to, party->ref, method, &request, &prepared);
	/* A cell that was lost may have prepared or not: asked again it answers the same. */
	if (r == CELL_UNAVAILABLE || should_repeat(&to, party->ref, &commit, &r))
		r = cell_invoke(&to, party->ref, method, &request, &prepared);
	if (r < 0 && call_is_fenced(call))
		r = fence_explain(&to, party->ref, r);
	return r;
}

/*
 * One after the other, and the default database first. Only that one locks what was read, so
 * another must check its reads while those locks are held.
 */
static int prepare_all(struct cell_call *call, const uint8_t *txn)
{
	for (const struct txn_party *party = call_txn(call)->parties; party;
	     party = party->next) {
		uint8_t id[TABLE_ID_BYTES];
		int r = table_id_make(call, id);

		if (r == 0)
			r = refusal_check(call, party, prepare_at(call, party, txn, id));
		if (r == SEND_AGAIN)
			r = prepare_at(call, party, txn, id);
		if (r < 0)
			return r;
	}
	return 0;
}

static int begin_at_coordinator(struct cell_call *call, uint8_t *ret_txn)
{
	const struct txn *what = call_txn(call);
	const char **names =
		cell_arena_calloc(&call->root->tables->arena, what->n_parties, sizeof *names);
	struct txn_begin_request request = { .participants = names };
	struct txn_begun begun;
	int r;

	if (!names)
		return table_txn_too_large(call);
	for (const struct txn_party *party = what->parties; party; party = party->next)
		names[request.n_participants++] = party->cell;
	r = cell_invoke(call, &coordinator_ref, &txn_methods[TXN_BEGIN], &request, &begun);
	if (r == 0 && begun.n_txn != 16)
		r = call_refuse(call, CELL_INTERNAL, "%s: a transaction's id of %zu bytes",
				COORDINATOR, begun.n_txn);
	if (r < 0)
		return cell_wrap(&call->root->error, r, "a transaction over %u cells",
				 what->n_parties);
	memcpy(ret_txn, begun.txn, 16);
	return 0;
}

/* It will be given up anyway: this only makes it sooner. Keeps the error that there was. */
static void abort_at_coordinator(struct cell_call *call, const uint8_t *txn)
{
	struct cell_error error = call->root->error;
	struct cell_call *soon = cell_within_ms(call, ABORT_TIMEOUT_MS);
	struct txn_abort_request request = { .n_txn = 16, .txn = txn };
	struct txn_aborted aborted;

	(void)cell_invoke(soon, &coordinator_ref, &txn_methods[TXN_ABORT], &request,
			  &aborted);
	call->root->error = error;
}

static void notice_all(struct cell_call *call, int status)
{
	struct table_commit_request request;

	for (const struct txn_party *party = call_txn(call)->parties; party;
	     party = party->next) {
		int r = table_txn_request(call, party, &call->root->tables->arena, &request);

		table_notice(call, party->ref, r == 0 ? &request : NULL, status, 0);
		if (r == 0 && status == 0)
			table_observers_tell(call, party->ref, &request);
	}
}

int table_txn_commit_over_cells(struct cell_call *call)
{
	struct cell_call own = *call;
	struct txn_commit_request request;
	struct txn_committed committed;
	uint8_t txn[16];
	int r;

	own.to_cell = NULL;
	own.pool = NULL;
	r = begin_at_coordinator(&own, txn);
	if (r < 0)
		return r;
	r = prepare_all(call, txn);
	if (r < 0) {
		abort_at_coordinator(&own, txn);
		return r;
	}
	request = (struct txn_commit_request){ .n_txn = sizeof txn, .txn = txn };
	r = cell_invoke(&own, &coordinator_ref, &txn_methods[TXN_COMMIT], &request,
			&committed);
	notice_all(call, r);
	return r;
}
