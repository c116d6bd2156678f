/*
 * Sends the outbox, in rounds: take the lease, read the oldest entries, send them one call
 * after the other, delete them. The task runs only while there are entries.
 *
 * Each round reads from the start. Commits may end in another order than their times, and an
 * entry must not pass one that its transaction has seen.
 */
#include "outbox.h"

#include "../libcell/wire/entries.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/facts.h>
#include <cell/internal/array.h>
#include <cell/internal/backoff.h>
#include <cell/internal/memory.h>
#include <cell/internal/raw.h>
#include <cell/internal/text.h>
#include <stdio.h>

#define ROUND_BYTES      ((size_t)4 << 20)
#define JOINED_BYTES     ((size_t)1 << 20)
#define BACKOFF_FIRST_MS 20
#define BACKOFF_MAX_MS   2000
/*
 * A round writes twice, and the program's own commits may wait for those syncs. So it is
 * followed by a pause of several times its last write.
 */
#define PAUSE_WRITES 8
#define PAUSE_MAX_MS 50
#define LOOK_MS      500
#define CLOSE_MS     30000

struct round {
	struct cell_call *call;
	struct outbox *outbox;
	const struct cell_table *table;
	struct outbox_row *rows;
	size_t n_rows;
	bool is_full;     /* more entries may wait */
	uint64_t wait_ms; /* before the next round */
};

enum { ROUND_EMPTY = OUTBOX_TAKEN + 1 };

/* --- reading --------------------------------------------------------------------------- */

static struct cell_cursor waiting_scan(const struct round *round, uint64_t limit)
{
	static const struct outbox_row waiting = { .state = OUTBOX_WAITING };

	return cell_table_scan(round->call, round->table,
			       &(struct cell_scan){ .from = &waiting,
						    .n_from = 1,
						    .to = &waiting,
						    .n_to = 1,
						    .limit = limit });
}

/* 1 if an entry waits. */
static int has_entries(const struct round *round)
{
	struct cell_cursor cursor = waiting_scan(round, 1);
	bool has = cell_cursor_next(&cursor) != NULL;

	return cell_cursor_end(&cursor) ?: has;
}

static bool row_keep(struct cell_arena *arena, struct outbox_row *row)
{
	return (row->cell = cell_arena_strdup(arena, row->cell)) &&
	       (row->method = cell_arena_strdup(arena, row->method)) &&
	       (row->request = arena_copy(arena, row->request, row->n_request)) &&
	       (row->key = arena_copy(arena, row->key, row->n_key)) &&
	       (row->context = arena_copy(arena, row->context, row->n_context)) &&
	       (row->trace = arena_copy(arena, row->trace, row->n_trace));
}

static int rows_read(struct round *round)
{
	struct cell_arena *arena = cell_arena(round->call);
	struct cell_cursor cursor = waiting_scan(round, OUTBOX_BATCH);
	const struct outbox_row *row;
	size_t bytes = 0;

	while (!round->is_full && (row = cell_cursor_next(&cursor))) {
		struct outbox_row *kept = array_push(arena, round->rows, round->n_rows);

		if (kept)
			*kept = *row;
		if (!kept || !row_keep(arena, kept)) {
			(void)cell_cursor_end(&cursor);
			return no_memory(cell_error_slot(round->call), "the outbox");
		}
		bytes += row->n_request;
		round->is_full = round->n_rows == OUTBOX_BATCH || bytes >= ROUND_BYTES;
	}
	return cell_cursor_end(&cursor);
}

/* --- one call -------------------------------------------------------------------------- */

static bool is_transient(int status)
{
	return status == CELL_UNAVAILABLE || status == CELL_DEADLINE_EXCEEDED ||
	       status == CELL_ABORTED || status == CELL_RESOURCE_EXHAUSTED ||
	       status == CELL_CANCELLED || status == -ENOMEM;
}

/* CALL with the key, values and trace of ROW. */
static int context_restore(struct cell_call **call, const struct outbox_row *row)
{
	const struct cell_bytes encoded = { .at = row->context, .len = row->n_context };
	struct cell_error *err = cell_error_slot(*call);
	struct cell_entries values;
	char key[33];
	int r = entries_check(encoded, ENTRIES_VALUES, err)
			?: entries_decode(&values, encoded, cell_arena(*call), err);

	if (r < 0)
		return r;
	if (row->n_trace == sizeof(*call)->root->trace)
		cell_call_set_trace(*call, row->trace);
	(void)snprintf(key, sizeof key, "%016" PRIx64 "%016" PRIx64, row->origin,
		       row->number);
	*call = cell_with_values(row->n_key ? cell_with_key(*call, row->key, row->n_key)
					    : cell_with_key(*call, key, strlen(key)),
				 values);
	return 0;
}

static void on_reply(void *event)
{
	cell_event_set(event);
}

/* The lease is kept up while a slow handler works. */
static int reply_wait(struct round *round, struct cell_call *call, struct cell_future *future)
{
	struct cell_event replied = { 0 };
	struct cell_raw reply;
	uint64_t ms;

	cell_future_notify(future, on_reply, &replied);
	while (cell_event_wait(cell_within_ms(call, LOOK_MS), &replied) ==
		       CELL_DEADLINE_EXCEEDED &&
	       cell_call_left_ns(call))
		(void)outbox_lease_keep(round->call, round->outbox, round->table, &ms);
	return cell_invoke_wait(future, &reply);
}

/* Call the method of ROW with REQUEST. */
static int invoke(struct round *round, const struct outbox_row *row,
		  const struct cell_raw *request)
{
	static struct cell_ref none = { .cell = "" };
	struct runtime *rt = round->call->root->rt;
	struct cell_call *call = cell_within_ms(cell_to(round->call, row->cell, 0),
						rt->call_timeout_ns / 1000000);
	const struct cell_method method = { .name = row->method,
					    .full_name = row->method,
					    .hash = cell_method_hash(row->method),
					    .flags = row->channel & CELL_METHOD_SHIPPED,
					    .channel = (uint8_t)row->channel,
					    .in = &cell_raw_type,
					    .out = &cell_raw_type };
	struct connection *conn;
	struct cell_future future;
	int r = outbox_may_be_mocked(rt) ? 0
					 : call_connect_unhooked(call, &none, &method,
								 call->deadline_ns, &conn);

	/* That is no reply: the cell may come back, or start next time. */
	if (r < 0)
		return r == CELL_PERMISSION_DENIED ? r : CELL_UNAVAILABLE;
	if (!row->joins)
		r = context_restore(&call, row);
	if (r < 0)
		return r;
	future = cell_invoke_start(call, &none, &method, request);
	r = future.err ?: reply_wait(round, call, &future);
	call->root->has_trace = false;
	return r;
}

/* Send ROWS[0], and as many of the next MAX - 1 as can join it. *ret_n is always set. */
static int rows_send(struct round *round, const struct outbox_row *rows, size_t max,
		     size_t *ret_n)
{
	struct cell_raw request = { rows->request, rows->n_request };
	uint8_t *at;
	size_t n = 1;

	for (; n < max && rows->joins && rows[n].joins &&
	       request.len + rows[n].n_request <= JOINED_BYTES &&
	       strcmp(rows[n].method, rows->method) == 0 &&
	       strcmp(rows[n].cell, rows->cell) == 0;
	     n++)
		request.len += rows[n].n_request;
	*ret_n = n;
	if (n == 1)
		return invoke(round, rows, &request);
	request.bytes = at = cell_arena_alloc(cell_arena(round->call), request.len + 1);
	if (!at)
		return no_memory(cell_error_slot(round->call), "the outbox");
	for (size_t i = 0; i < n; i++)
		at = mempcpy(at, rows[i].request, rows[i].n_request);
	return invoke(round, rows, &request);
}

/* --- a round --------------------------------------------------------------------------- */

/* A text column takes only UTF-8, and the cut of an error's text may split a character. */
static const char *error_of(struct cell_call *call, int status)
{
	char *text = cell_arena_printf(cell_arena(call), "%s: %s", cell_status_name(status),
				       cell_error(call)->text);

	for (char *at = text; at && *at; at += utf8_read(at, strlen(at), NULL))
		if (!utf8_read(at, strlen(at), NULL))
			*at = '?';
	return text ?: "";
}

/* ROW stays in the table, out of the way of the others. */
static int row_fail(struct round *round, const struct outbox_row *row, int status)
{
	struct cell_call *call = round->call;
	struct outbox_row failed = *row;
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	int r;

	failed.state = OUTBOX_FAILED;
	failed.error = error_of(call, status);
	cell_log(CELL_LOG_ERR, "outbox", "entry_failed", "to=%s method=%s reason=\"%s\"",
		 row->cell, row->method, cell_log_quote(quoted, sizeof quoted, failed.error));
	r = cell_txn_begin(call);
	r = cell_txn_end(call, r ?: cell_table_delete(call, round->table, row)
					?: cell_table_put(call, round->table, &failed));
	return r == CELL_NOT_FOUND ? 0 : r;
}

static int batch_send(struct round *round)
{
	struct outbox *outbox = round->outbox;
	const struct cell_arena_mark mark = cell_mark(round->call);
	size_t max = OUTBOX_BATCH, n;
	int r = 0;

	for (size_t at = 0; r == 0 && at < round->n_rows; at += n) {
		const struct outbox_row *row = &round->rows[at];

		cell_rewind(round->call, mark);
		r = outbox_lease_keep(round->call, outbox, round->table, &round->wait_ms);
		if (r != 0)
			return r;
		r = rows_send(round, row, max < round->n_rows - at ? max : round->n_rows - at,
			      &n);
		if (r == 0)
			*outbox->trouble = '\0';
		for (size_t i = 0; r == 0 && i < n; i++)
			outbox->sent[outbox->n_sent++] =
				(struct outbox_id){ row[i].at, row[i].origin, row[i].number };
		if (r < 0 && n > 1 && (!is_transient(r) || r == CELL_RESOURCE_EXHAUSTED)) {
			max = n / 2; /* to find the entry that is to blame */
			n = 0;
			r = 0;
		} else if (r < 0 && !is_transient(r)) {
			max = OUTBOX_BATCH;
			r = row_fail(round, row, r);
		} else if (r < 0) {
			(void)cell_wrap(cell_error_slot(round->call), r, "calling %s",
					row->cell);
		}
	}
	return r;
}

/* Returns 0, ROUND_EMPTY, OUTBOX_TAKEN or an error. */
static int round_run(struct round *round)
{
	struct outbox *outbox = round->outbox;
	uint64_t began_ns;
	int r = outbox_delete_sent(round->call, outbox, round->table, false)
			?: has_entries(round);

	if (r <= 0)
		return r ?: outbox_delete_sent(round->call, outbox, round->table, true) ?: ROUND_EMPTY;
	r = outbox_lease_keep(round->call, outbox, round->table, &round->wait_ms)
		    ?: rows_read(round) ?: batch_send(round);
	if (r != 0)
		return r;
	began_ns = cell_now_ns();
	r = outbox_delete_sent(round->call, outbox, round->table, !round->is_full);
	round->wait_ms =
		round->is_full ? 0 : 1 + PAUSE_WRITES * (cell_now_ns() - began_ns) / 1000000;
	round->wait_ms = round->wait_ms < PAUSE_MAX_MS ? round->wait_ms : PAUSE_MAX_MS;
	return r;
}

/* The lease covers the pause, and tells the database why entries wait. */
static void round_back_off(struct round *round, int status)
{
	struct outbox *outbox = round->outbox;
	const char *trouble = error_of(round->call, status);
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	uint64_t ms;

	(void)snprintf(outbox->trouble, sizeof outbox->trouble, "%s", trouble);
	if (!outbox->backoff_ms)
		cell_log(CELL_LOG_WARN, "outbox", "held_up", "reason=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, trouble));
	outbox->backoff_ms =
		backoff_next(outbox->backoff_ms, BACKOFF_FIRST_MS, BACKOFF_MAX_MS);
	round->wait_ms = backoff_jitter(outbox->backoff_ms, cell_now_ns());
	(void)outbox_delete_sent(round->call, outbox, round->table, false);
	if (outbox->renew_at_ns)
		(void)outbox_lease(round->call, outbox, round->table, round->wait_ms, &ms);
}

/* --- the task -------------------------------------------------------------------------- */

static bool is_leaving(const struct outbox *outbox)
{
	return outbox->is_closing || outbox->root->root->rt->is_draining;
}

static void sender_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct outbox *outbox = userdata;
	bool goes_on = true;

	while (goes_on && !cell_call_is_cancelled(call)) {
		struct round round = { call, outbox, .table = outbox->table };
		int r;

		outbox->has_news = false;
		r = round_run(&round);
		if (r < 0)
			round_back_off(&round, r);
		else
			outbox->backoff_ms = 0;
		cell_rewind(call, mark);
		/*
		 * After it gives up the lease it looks again: others leave their entries to
		 * it.
		 */
		goes_on = r >= 0 && (outbox->has_news ||
				     (r == 0 && (round.is_full || !is_leaving(outbox))));
		if (goes_on && r != ROUND_EMPTY && !round.is_full)
			(void)cell_sleep_ms(call, r == 0 ? round.wait_ms : BACKOFF_FIRST_MS);
		else if (!goes_on && r != 0 && r != ROUND_EMPTY)
			cell_timer_set(outbox->timer,
				       cell_now_ns() + round.wait_ms * 1000000);
	}
	outbox->is_running = false;
	condition_wake(&outbox->stopped);
}

static void sender_start(void *userdata)
{
	struct outbox *outbox = userdata;

	if (!outbox->is_running)
		outbox->is_running = cell_spawn_task(outbox->root, sender_task, outbox) == 0;
	/* Then the next commit or ping must start it. */
	if (!outbox->is_running)
		outbox->backoff_ms = 0;
}

void outbox_kick(struct outbox *outbox, const struct cell_table *table)
{
	outbox->table = table;
	outbox->has_news = true;
	if (!outbox->timer)
		outbox->timer = cell_timer_new(outbox->root, sender_start, outbox);
	if (outbox->timer && !outbox->backoff_ms)
		sender_start(outbox);
}

void outbox_close(struct cell_call *call, struct outbox *outbox)
{
	struct cell_call *bounded = cell_within_ms(call, CLOSE_MS);

	outbox->is_closing = true;
	/* One more try, if it is held up. */
	if (outbox->backoff_ms)
		sender_start(outbox);
	while (outbox->is_running && condition_wait(&outbox->stopped, bounded) == 0)
		continue;
}
