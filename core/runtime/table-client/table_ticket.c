/*
 * Turns at a database. A far node needs longer from a read to its commit than a near one,
 * so it would lose every race. Who has lost one queues up for the row
 * with a ticket; see Replicated.TakeTurn in table.proto. A turn is a courtesy: errors are
 * dropped, and the commit finds out.
 */
#include "../libcell/base/clock.h"
#include "tables.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/table/turn.h>
#include <stdlib.h>
#include <string.h>

/* Each row costs a round trip. A transaction with more does not queue up. */
#define TICKET_ROWS_MAX 4
/* For all of them. A holder that has died costs a second. */
#define TICKET_WAIT_MS 5000
/* A longer wait leaves this for a last run. */
#define TICKET_RUN_MS 3000
/* SQL that has lost after so long asks for its tables at once. */
#define SLOW_MS 100
/* It asks for some times as long as its last run took, and for a little more. */
#define WIDE_TIMES   4
#define WIDE_MORE_MS 1000

struct ticket_row {
	const struct cell_table *table;
	const uint8_t *key;
	size_t len;
};

struct ticket {
	uint64_t number;
	size_t n;
	struct ticket_row rows[TICKET_ROWS_MAX];
};

/* One order for all processes, so that nobody waits in a circle. */
static int by_row(const void *left, const void *right)
{
	const struct ticket_row *a = left, *b = right;
	int r = strcmp(a->table->store, b->table->store);

	r = r ? r : strcmp(a->table->name, b->table->name);
	r = r ? r : (a->len > b->len) - (a->len < b->len);
	return r ? r : memcmp(a->key, b->key, a->len);
}

/* A commit of another engine takes so long that a loser would mostly lose again. */
static bool queues_at_once(const struct cell_table *table)
{
	return table_has_leader(table) || !table_database_is_default(table->ref);
}

/* The rows with turns that were read, and if IS_WRITTEN also written. False: too many. */
static bool rows_find(const struct txn *txn, bool is_written, bool is_starving,
		      struct ticket *ticket)
{
	for (const struct txn_row *row = txn->rows; row; row = row->next) {
		if (!row->was_read || (is_written && !row->write) ||
		    row->table->party->to_cell ||
		    (!is_starving && !queues_at_once(row->table->table)))
			continue;
		if (ticket->n == TICKET_ROWS_MAX)
			return false;
		ticket->rows[ticket->n++] =
			(struct ticket_row){ row->table->table, row->key, row->key_len };
	}
	return true;
}

/* Number TICKET, and copy it to CALL's arena. */
static struct ticket *ticket_keep(struct cell_call *call, struct ticket ticket)
{
	uint8_t id[TABLE_ID_BYTES];

	if (!ticket.n || table_id_make(call, id) < 0)
		return NULL;
	memcpy(&ticket.number, id, sizeof ticket.number);
	qsort(ticket.rows, ticket.n, sizeof *ticket.rows, by_row);
	for (size_t i = 0; i < ticket.n; i++) {
		struct ticket_row *row = &ticket.rows[i];

		row->key = arena_copy(cell_arena(call), row->key, row->len);
		if (!row->key)
			return NULL;
	}
	return arena_copy(cell_arena(call), &ticket, sizeof ticket);
}

struct ticket *table_ticket_make(struct cell_call *call, bool is_starving)
{
	const struct txn *txn = call_txn(call);
	struct ticket ticket = { 0 };

	if (!rows_find(txn, true, is_starving, &ticket) ||
	    (!ticket.n && !rows_find(txn, false, is_starving, &ticket)))
		return NULL;
	return ticket_keep(call, ticket);
}

/* Whether TXN has read more of TABLE than turns at rows can cover. */
static bool is_read_widely(const struct txn *txn, const struct txn_table *table)
{
	for (const struct txn_range *range = txn->ranges; range; range = range->next)
		if (range->table == table)
			return true;
	return table->n_writes > TICKET_ROWS_MAX;
}

/* Other engines do not say what a query has read. So the written tables stand for that. */
static bool needs_table(const struct txn *txn, const struct txn_table *table)
{
	if (table->party->to_cell)
		return false;
	if (!table_database_is_default(table->party->ref))
		return table->n_writes > 0;
	return txn->exec_began_ns && is_read_widely(txn, table);
}

struct ticket *table_ticket_make_wide(struct cell_call *call, bool is_starving)
{
	const struct txn *txn = call_txn(call);
	uint8_t key[TABLE_TURN_KEY_BYTES];
	struct ticket ticket = { 0 };
	uint64_t run_ms = 0;

	if (txn->exec_began_ns)
		run_ms = (clock_now_ns() - txn->exec_began_ns) / 1000000;
	if (!is_starving && run_ms < SLOW_MS)
		return NULL;
	turn_key_encode((uint32_t)(WIDE_TIMES * run_ms + WIDE_MORE_MS), key);
	for (const struct txn_table *at = txn->tables; at && ticket.n < TICKET_ROWS_MAX;
	     at = at->next)
		if (needs_table(txn, at))
			ticket.rows[ticket.n++] = (struct ticket_row){ .table = at->table,
								       .key = key,
								       .len = sizeof key };
	return ticket_keep(call, ticket);
}

/*
 * A function that stops waiting loses its place, and then its race. In a long queue it might
 * never reach the front. So it waits for most of the time that it has left. It waits less for
 * the default engine's leader, which may be out of reach.
 */
static uint64_t wait_ms(const struct cell_call *call, const struct ticket *ticket)
{
	const uint64_t until_ms = call->root->tables->retry_until_ns / 1000000;
	const uint64_t now_ms = clock_now_ns() / 1000000;

	for (size_t i = 0; i < ticket->n; i++)
		if (table_database_is_default(ticket->rows[i].table->ref))
			return TICKET_WAIT_MS;
	if (until_ms < now_ms + TICKET_WAIT_MS + TICKET_RUN_MS)
		return TICKET_WAIT_MS;
	return until_ms - now_ms - TICKET_RUN_MS;
}

static void ticket_send(struct cell_call *call, const struct ticket *ticket,
			enum replicated_method method)
{
	const struct cell_error error = call->root->error;
	struct cell_arena_mark mark = cell_mark(call);
	struct cell_call *soon = cell_within_ms(cell_to_default(call), wait_ms(call, ticket));
	struct table_turned turned;
	int r = 0;

	for (size_t i = 0; r == 0 && i < ticket->n; i++) {
		const struct ticket_row *row = &ticket->rows[i];
		const struct table_table_ref ref = table_ref_of(row->table);
		const struct table_turn turn = { .table = &ref,
						 .n_key = row->len,
						 .key = row->key,
						 .ticket = ticket->number };

		r = method == REPLICATED_TAKE_TURN
			    ? cell_invoke(soon, row->table->ref,
					  &table_replicated_methods[method], &turn, &turned)
			    : cell_post(soon, row->table->ref,
					&table_replicated_methods[method], &turn);
	}
	cell_rewind(call, mark);
	call->root->error = error;
}

void table_ticket_take(struct cell_call *call, struct ticket *ticket)
{
	call->root->tables->ticket = ticket;
	ticket_send(call, ticket, REPLICATED_TAKE_TURN);
}

void table_ticket_stamp(const struct ticket *ticket, uint8_t id[static TABLE_ID_BYTES])
{
	cell_store_u64(id + TABLE_ID_BYTES - sizeof ticket->number, ticket->number);
}

void table_ticket_leave(struct cell_call *call)
{
	struct ticket *ticket = cell_steal(&call->root->tables->ticket);

	if (ticket)
		ticket_send(call, ticket, REPLICATED_LEAVE_TURN);
}
