/*
 * The sender's writes. A lease keeps a program's other instances from sending the same
 * entries. It only saves repeats: every sender goes in order and uses the same keys, so two
 * of them at once do no harm.
 */
#include "outbox.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/due.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/hints.h>
#include <stdio.h>

/* After a crash, entries wait so long. */
#define LEASE_MS 3000
#define RENEW_MS 1000
/* Who has lost the race for it looks again so soon. */
#define RACE_MS 20

static const struct outbox_row lease_key = { .state = OUTBOX_LEASE, .has_at = true };

static int lease_write(struct cell_call *call, const struct cell_table *table,
		       const struct outbox_row *mine, uint64_t *ret_ms)
{
	struct outbox_row found;
	int r = cell_table_get(causal_call(call), table, 0, &lease_key, &found);
	const cell_time now = (cell_time)clock_us(CLOCK_REALTIME);

	if (r == 0 && !found.joins && strcmp(found.cell, mine->cell) != 0 &&
	    due_is_pending(found.until, now, OUTBOX_LEASE_MAX)) {
		*ret_ms = (uint64_t)(found.until - now) / 1000 + 1;
		return CELL_ABORTED;
	}
	return r == 0 || r == CELL_NOT_FOUND ? cell_table_put(call, table, mine) : r;
}

/* The lease tells the database what holds up the oldest entry. */
static const char *trouble_of(const struct outbox *outbox)
{
	const struct outbox_receiver *receiver, *oldest = NULL;

	if (outbox->trouble.backoff_ms)
		return outbox->trouble.text;
	outbox_receivers_walk(receiver,
			      outbox) if (receiver->trouble.backoff_ms &&
					  (!oldest || receiver->held_at < oldest->held_at))
		oldest = receiver;
	return oldest ? oldest->trouble.text : "";
}

static int lease_commit(struct cell_call *call, const struct outbox *outbox,
			const struct cell_table *table, uint64_t ms, bool is_offered,
			uint64_t *ret_ms)
{
	struct outbox_row mine = lease_key;
	char holder[17];
	int r = cell_txn_begin(call);

	(void)snprintf(holder, sizeof holder, "%016" PRIx64, outbox->origin);
	mine.cell = holder;
	mine.error = trouble_of(outbox);
	mine.until = (cell_time)(clock_us(CLOCK_REALTIME) + (ms + LEASE_MS) * 1000);
	mine.joins = is_offered;
	*ret_ms = RACE_MS;
	return cell_txn_end(call, r ?: lease_write(call, table, &mine, ret_ms));
}

int outbox_lease(struct cell_call *call, struct outbox *outbox,
		 const struct cell_table *table, uint64_t ms, uint64_t *ret_ms)
{
	const uint64_t began_ns = cell_now_ns();
	int r = lease_commit(call, outbox, table, ms, false, ret_ms);

	outbox->write_ns = cell_now_ns() - began_ns;
	/* A full database takes no lease. Only sending makes room in it. */
	if (r == CELL_RESOURCE_EXHAUSTED)
		r = 0;
	outbox->renew_at_ns = r < 0 ? 0 : began_ns + RENEW_MS * UINT64_C(1000000);
	return r == CELL_ABORTED ? OUTBOX_TAKEN : r;
}

int outbox_lease_keep(struct cell_call *call, struct outbox *outbox,
		      const struct cell_table *table, uint64_t *ret_ms)
{
	return cell_now_ns() < outbox->renew_at_ns
		       ? 0
		       : outbox_lease(call, outbox, table, 0, ret_ms);
}

void outbox_lease_offer(struct cell_call *call, struct outbox *outbox,
			const struct cell_table *table)
{
	uint64_t ms;

	/* After a failure, the next round offers it again. */
	(void)lease_commit(call, outbox, table, 0, true, &ms);
	outbox->renew_at_ns = 0;
}

static int deletion_add(struct cell_call *call, const struct cell_table *table,
			const struct outbox_row *row, struct table_write *write)
{
	write->kind = TABLE_WRITE_KIND_DELETE;
	return table_key_bytes(call, table, 0, table->keys[0].n, row, cell_arena(call),
			       &write->row, &write->n_row);
}

/* One commit deletes the N oldest entries that were sent, and the lease if WITH_LEASE. */
static int some_delete(struct cell_call *call, struct outbox *outbox,
		       const struct cell_table *table, size_t n, bool with_lease)
{
	const struct table_table_ref ref = table_ref_of(table);
	struct table_write *writes =
		cell_arena_calloc(cell_arena(call), n + 1, sizeof *writes);
	struct table_commit_request request = { .n_tables = 1,
						.tables = &ref,
						.writes = writes };
	int r = writes ? 0 : no_memory(cell_error_slot(call), "the outbox");

	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct outbox_id *id = &outbox->sent[i];
		const struct outbox_row row = { OUTBOX_WAITING, true, id->at, id->origin,
						.number = id->number };

		r = deletion_add(call, table, &row, &writes[request.n_writes++]);
	}
	if (r == 0 && with_lease)
		r = deletion_add(call, table, &lease_key, &writes[request.n_writes++]);
	if (r == 0 && request.n_writes)
		r = table_txn_send(call, table->ref, &request,
				   &(struct table_committed){ 0 });
	if (r == 0) {
		outbox->n_sent -= n;
		memmove(outbox->sent, outbox->sent + n,
			outbox->n_sent * sizeof *outbox->sent);
	}
	return r;
}

/* A full database takes deletions, but only a few at a time: it logs the rows that go. */
int outbox_delete_sent(struct cell_call *call, struct outbox *outbox,
		       const struct cell_table *table, bool is_last)
{
	const uint64_t ends_ns =
		outbox->renew_at_ns + (LEASE_MS - RENEW_MS) * UINT64_C(1000000);
	size_t n = outbox->n_sent;
	int r;

	do {
		/* A lease that has run out may be another's by now. */
		bool releases = is_last && outbox->renew_at_ns && cell_now_ns() < ends_ns;

		n = n < outbox->n_sent ? n : outbox->n_sent;
		r = some_delete(call, outbox, table, n, releases && n == outbox->n_sent);
		if (r == CELL_RESOURCE_EXHAUSTED && n > 1) {
			n /= 2;
			r = 0;
		}
	} while (r == 0 && outbox->n_sent);
	if (is_last)
		outbox->renew_at_ns = 0;
	return r;
}
