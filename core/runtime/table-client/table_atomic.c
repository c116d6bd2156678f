#include "../libcell/base/clock.h"
#include "tables.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/internal/backoff.h>
#include <string.h>

/*
 * Running a function again until its transaction wins. Within a process those that lost a
 * race on a row then take turns, and so do all that come to such a row meanwhile: else one
 * that tries again would lose to newcomers, again and again. Between processes a pause helps,
 * and the database may give turns (table_ticket.c).
 */

/* Of a function that returns CELL_ABORTED without a lost race: it may mean that. */
#define RUNS_MAX 5
/*
 * The longest pause after the second conflict; it doubles. Half to all of it is waited. It
 * stays short, or those who have lost most often would get the fewest chances.
 */
#define PAUSE_FIRST_MS 6
#define PAUSE_MAX_MS   96

/* --- turns
 * ------------------------------------------------------------------------------------ */

static void turn_leave(struct runtime *rt, struct turn *turn)
{
	list_unlink(&turn->node);
	if (!list_is_empty(turn->queue))
		runtime_wake(rt, list_entry(turn->queue->next, struct turn, node)->waiter);
}

void table_turns_leave(struct call_root *root)
{
	struct call_tables *tables = root->tables;

	while (tables->n_turns)
		turn_leave(root->rt, &tables->turns[--tables->n_turns]);
}

static bool turn_is_held(const struct call_tables *tables, const struct list *queue)
{
	for (unsigned i = 0; i < tables->n_turns; i++)
		if (tables->turns[i].queue == queue)
			return true;
	return false;
}

static int turn_wait(struct cell_call *call, struct turn *turn)
{
	struct runtime *rt = call->root->rt;
	uint64_t until =
		deadline_min(call->deadline_ns, clock_coarse_ns() + TABLE_TURN_TIMEOUT_NS);
	int r = 0;

	list_append(turn->queue, &turn->node);
	while (r == 0 && turn->queue->next != &turn->node)
		r = runtime_wait(rt, call->root, &turn->waiter, until);
	if (r == 0) {
		call->root->tables->n_turns++;
		return 0;
	}
	turn_leave(rt, turn);
	/* Whoever has it takes long: a turn is a courtesy, the commit finds out. */
	if (r != CELL_CANCELLED && until < call->deadline_ns)
		return 0;
	return call_refuse(call, r, "waiting for others that change the same row: %s",
			   cell_status_name(r));
}

/* Who has a turn already does not wait for another: so nobody waits in a circle. */
int table_turn_take(struct cell_call *call, uint64_t hash)
{
	struct call_tables *tables = call->root->tables;
	struct turn *turn = &tables->turns[0];

	if (tables->n_turns || tables->ticket)
		return 0;
	turn->queue = &call->root->rt->tables->turns[hash % TABLE_TURNS];
	return list_is_empty(turn->queue) ? 0 : turn_wait(call, turn);
}

struct hot {
	struct list *queues[TABLE_TURNS_HELD_MAX];
	unsigned n;
};

static void hot_add(struct cell_call *call, struct hot *hot, const struct txn_row *row)
{
	struct list *queue = &call->root->rt->tables->turns[row->hash % TABLE_TURNS];
	unsigned at = 0;

	while (at < hot->n && hot->queues[at] < queue)
		at++;
	if (hot->n == TABLE_TURNS_HELD_MAX || (at < hot->n && hot->queues[at] == queue))
		return;
	memmove(&hot->queues[at + 1], &hot->queues[at], (hot->n - at) * sizeof *hot->queues);
	hot->queues[at] = queue;
	hot->n++;
}

/* Rows that the race may have been about: those read and written, else those read. */
static struct hot hot_rows(struct cell_call *call)
{
	const struct txn *txn = &call->root->tables->txn;
	struct hot hot = { 0 };

	for (const struct txn_row *row = txn->rows; row; row = row->next)
		if (row->was_read && row->write)
			hot_add(call, &hot, row);
	if (hot.n)
		return hot;
	for (const struct txn_row *row = txn->rows; row; row = row->next)
		if (row->was_read)
			hot_add(call, &hot, row);
	return hot;
}

/* In one order for all, so that nobody waits in a circle. */
static int turns_take(struct cell_call *call, const struct hot *hot)
{
	struct call_tables *tables = call->root->tables;
	int r = 0;

	for (unsigned i = 0; i < hot->n && r == 0; i++) {
		struct turn *turn = &tables->turns[tables->n_turns];

		if (turn_is_held(tables, hot->queues[i]))
			continue;
		turn->queue = hot->queues[i];
		r = turn_wait(call, turn);
	}
	return r;
}

/* --- again and again
 * ---------------------------------------------------------------------------- */

static void run_begin(struct cell_atomic *atomic)
{
	atomic->err = cell_txn_begin(atomic->call);
	if (atomic->err || !atomic->is_outermost)
		return;
	call_txn(atomic->call)->trusts_lone_read = false;
	call_txn(atomic->call)->runs = atomic->runs;
}

struct cell_atomic cell_atomic_begin(struct cell_call *call)
{
	struct cell_atomic atomic = {
		.call = call,
		.mark = cell_mark(call),
		.runs = 1,
		.is_outermost = !call_has_txn(call),
	};

	run_begin(&atomic);
	return atomic;
}

/* False if no time is left for it. Then the caller learns that nothing was written. */
static bool pause_before(struct cell_call *call, unsigned runs)
{
	uint64_t now_ns = clock_now_ns();
	uint64_t ms =
		backoff_jitter(backoff_nth(runs - 2, PAUSE_FIRST_MS, PAUSE_MAX_MS), now_ns);

	return now_ns + 2 * ms * 1000000 < call->root->tables->retry_until_ns &&
	       cell_sleep_ms(call, ms) == 0;
}

/* Whether to run again; then everything is as before the first run. */
static bool prepare_again(struct cell_atomic *atomic, bool is_race, int *err)
{
	struct cell_call *call = atomic->call;
	struct call_tables *tables = call->root->tables;
	struct ticket *ticket;
	struct hot hot = { 0 };

	if (*err != CELL_ABORTED || !tables->txn.is_repeatable ||
	    (!is_race && atomic->runs >= RUNS_MAX))
		return false;
	if (atomic->runs == 1)
		tables->retry_until_ns =
			call->deadline_ns != UINT64_MAX
				? call->deadline_ns
				: clock_now_ns() + CELL_CALL_TIMEOUT_MS * UINT64_C(1000000);
	if (!tables->n_turns && !tables->ticket)
		hot = hot_rows(call);
	txn_tell_level_end(call, *err);
	cell_rewind(call, atomic->mark);
	ticket = table_ticket_make_wide(call, atomic->runs >= 3);
	if (ticket)
		table_ticket_leave(call);
	else if (!tables->ticket)
		ticket = table_ticket_make(call, atomic->runs >= 3);
	if (ticket)
		atomic->mark = cell_mark(call);
	table_txn_clear(tables);
	/* Its second run may have lost to a commit that was on its way when the turn came. */
	if (atomic->runs >= (tables->ticket ? 3 : 2) && !pause_before(call, atomic->runs))
		return false;
	if (turns_take(call, &hot) < 0)
		return false;
	/* A turn that has run out is asked for again. */
	if (ticket || (tables->ticket && atomic->runs >= 3))
		table_ticket_take(call, ticket ?: tables->ticket);
	atomic->runs++;
	run_begin(atomic);
	if (atomic->err)
		*err = atomic->err;
	return atomic->err == 0;
}

/* There was no memory for a transaction: the function failed whatever it did. */
static bool never_began(struct cell_atomic *atomic, int *err)
{
	*err = atomic->err;
	if (atomic->is_outermost && call_has_txn(atomic->call))
		(void)cell_txn_end(atomic->call, *err);
	return false;
}

bool cell_atomic_again(struct cell_atomic *atomic, int *err)
{
	struct cell_call *call = atomic->call;
	bool is_race;

	if (atomic->err)
		return never_began(atomic, err);
	if (!atomic->is_outermost) {
		*err = cell_txn_end(call, *err);
		return false;
	}
	if (atomic->runs == 1)
		call->root->tables->lone_read.hash = 0;
	is_race = *err != CELL_ABORTED || call_txn(call)->has_lost;
	*err = table_txn_commit(call, *err);
	if (prepare_again(atomic, is_race, err))
		return true;
	table_txn_clear(call->root->tables);
	table_ticket_leave(call);
	table_turns_leave(call->root);
	*err = txn_tell_end(call, *err);
	return false;
}

int cell_atomically(struct cell_call *call, int (*fn)(struct cell_call *call, void *userdata),
		    void *userdata)
{
	struct cell_atomic atomic = cell_atomic_begin(call);
	int err;

	if (atomic.err) {
		err = 0;
		(void)never_began(&atomic, &err);
		return err;
	}
	do
		err = fn(call, userdata);
	while (cell_atomic_again(&atomic, &err));
	return err;
}
