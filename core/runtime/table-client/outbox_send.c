/*
 * Sends the outbox, in rounds: take the lease, read the oldest entries, let a task for each
 * receiver send them, delete them. A round waits only briefly for those tasks. Later rounds
 * read past the entries of a receiver that is still busy, or waits for another try.
 *
 * Each round reads from the start. Commits may end in another order than their times, and an
 * entry must not pass one that its transaction has seen.
 */
#include "outbox.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/hints.h>
#include <sys/param.h>

#define MS UINT64_C(1000000)

#define ROUND_BYTES ((size_t)4 << 20)
/* Each of these receivers may keep the entries of a round in memory. */
#define BUSY_MAX 16
/* A round waits so long for its receivers. */
#define PATIENCE_MS 50
/* To read past a long backlog is much work. A pause of several times that read follows. */
#define PAUSE_READS 4
/*
 * A round writes twice, and the program's own commits may wait for those syncs. So it is
 * followed by a pause of several times its last write.
 */
#define PAUSE_WRITES 8
#define PAUSE_MAX_MS 50
/* While entries wait, a round renews the lease and finds those of other instances. */
#define LOOK_MS      500
#define CLOSE_MS     30000

struct round {
	struct cell_call *call;
	struct outbox *outbox;
	const struct cell_table *table;
	bool is_full;     /* more entries may wait */
	uint64_t wait_ms; /* before the next round */
};

enum { ROUND_EMPTY = OUTBOX_TAKEN + 1 };

static bool is_leaving(const struct outbox *outbox)
{
	return outbox->is_closing || outbox->root->root->rt->is_draining;
}

/* The receivers that have rows. Topics may be many, so they count by their bytes. */
static size_t busy_count(const struct outbox *outbox)
{
	const struct outbox_receiver *receiver;
	size_t n = 0, topics_bytes = 0;

	outbox_receivers_walk(receiver, outbox)
	{
		if (receiver->topic.len)
			topics_bytes += receiver->rows_bytes;
		else
			n += receiver->n_rows > 0;
	}
	return n + (topics_bytes + ROUND_BYTES - 1) / ROUND_BYTES;
}

/* --- reading --------------------------------------------------------------------------- */

/*
 * A causal read has this instance's own entries. After a commit of the lease, it also has all
 * that other instances have left to this one.
 */
static struct cell_cursor waiting_scan(const struct round *round, uint64_t limit)
{
	static const struct outbox_row waiting = { .state = OUTBOX_WAITING };

	return cell_table_scan(causal_call(round->call), round->table,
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

/* When a round may read again. */
static uint64_t read_due_ns(const struct outbox *outbox)
{
	if (busy_count(outbox) >= BUSY_MAX)
		return UINT64_MAX;
	if (list_is_empty(&outbox->receivers) || is_leaving(outbox))
		return 0;
	return outbox->read_at_ns;
}

/* Give the oldest entries to their receivers. With SKIPS, some of those take none. */
static int rows_read(struct round *round, bool skips)
{
	struct cell_cursor cursor = waiting_scan(round, skips ? 0 : OUTBOX_BATCH);
	size_t n = 0, bytes = 0, n_busy = busy_count(round->outbox);
	const struct outbox_row *row;

	while (!round->is_full && (row = cell_cursor_next(&cursor))) {
		struct outbox_receiver *receiver = outbox_receiver_get(round->outbox, row);

		if (receiver && receiver->is_skipped)
			continue;
		if (!receiver || !outbox_receiver_add(receiver, row)) {
			(void)cell_cursor_end(&cursor);
			return no_memory(cell_error_slot(round->call), "the outbox");
		}
		n++;
		n_busy += receiver->n_rows == 1 && !receiver->topic.len;
		bytes += row->n_request;
		round->is_full =
			n == OUTBOX_BATCH || bytes >= ROUND_BYTES || n_busy == BUSY_MAX;
	}
	return cell_cursor_end(&cursor);
}

/* --- a round --------------------------------------------------------------------------- */

/* The rows that were read before an error go, too. */
static int receivers_start(struct round *round)
{
	const uint64_t began_ns = cell_now_ns();
	struct outbox *outbox = round->outbox;
	struct outbox_receiver *receiver;
	bool skips = false;
	int r;

	outbox_receivers_walk(receiver, outbox)
	{
		receiver->is_skipped = receiver->n_rows || began_ns < receiver->retry_at_ns;
		skips |= receiver->is_skipped;
	}
	r = rows_read(round, skips);
	if (skips && !round->is_full)
		outbox->read_at_ns = cell_now_ns() + PAUSE_READS * (cell_now_ns() - began_ns);
	outbox->has_news |= round->is_full;
	outbox_receivers_walk(receiver, outbox)
	{
		if (receiver->is_skipped)
			continue;
		receiver->has_more = outbox->has_news;
		if (receiver->n_rows)
			outbox_receiver_start(round->call, receiver);
		else if (!round->is_full)
			outbox_receiver_free(receiver); /* its entries were dropped */
	}
	return r;
}

static void receivers_await(const struct round *round)
{
	struct cell_call *brief = cell_within_ms(round->call, PATIENCE_MS);
	const struct outbox_receiver *receiver;

	outbox_receivers_walk(receiver, round->outbox) while (
		receiver->is_sending &&
		!receiver->is_skipped) if (condition_wait(&round->outbox->changed, brief) <
					   0) return;
}

/* Note what RECEIVER has sent. It stays only if it waits for another try. */
static void receiver_collect(struct outbox *outbox, struct outbox_receiver *receiver)
{
	for (size_t i = 0; i < receiver->n_done; i++) {
		const struct outbox_row *row = &receiver->rows[i];

		if (row->state == OUTBOX_WAITING)
			outbox->sent[outbox->n_sent++] = (struct outbox_id){
				.at = row->at, .origin = row->origin, .number = row->number
			};
	}
	if (!receiver->trouble.backoff_ms) {
		outbox->has_news |= receiver->has_more;
		outbox_receiver_free(receiver);
		return;
	}
	cell_arena_reset(&receiver->arena);
	receiver->rows = NULL;
	receiver->n_rows = receiver->rows_bytes = receiver->n_done = 0;
}

/* Delete what the tasks that have ended have sent. With MAY_END, the lease may go, too. */
static int sent_delete(const struct round *round, bool may_end)
{
	struct outbox *outbox = round->outbox;
	struct cell_call *call = round->call;
	struct outbox_receiver *receiver;

	outbox_receivers_walk(receiver,
			      outbox) if (receiver->n_rows && !receiver->is_sending &&
					  outbox->n_sent + receiver->n_done <= OUTBOX_BATCH)
		receiver_collect(outbox, receiver);
	may_end = may_end && list_is_empty(&outbox->receivers);
	/* The commit of the next entry ends that wait, so it delays none. */
	if (may_end && !outbox->has_news && !is_leaving(outbox))
		call = unhurried_call(call);
	return outbox_delete_sent(call, outbox, round->table, may_end);
}

/* No entry waits, so no receiver needs another try. */
static int round_end_empty(const struct round *round)
{
	struct outbox_receiver *receiver;

	outbox_receivers_walk(receiver, round->outbox) if (!receiver->n_rows)
		outbox_receiver_free(receiver);
	return outbox_delete_sent(round->call, round->outbox, round->table, true)
		       ?: ROUND_EMPTY;
}

static int round_send(struct round *round)
{
	uint64_t began_ns, write_ns;
	int r = receivers_start(round);

	if (r < 0)
		return r;
	receivers_await(round);
	began_ns = cell_now_ns();
	r = sent_delete(round, !round->is_full);
	/* An unhurried commit says nothing about the disk. */
	write_ns = MIN(cell_now_ns() - began_ns, round->outbox->write_ns);
	round->wait_ms = round->is_full ? 0 : 1 + PAUSE_WRITES * write_ns / MS;
	if (round->wait_ms > PAUSE_MAX_MS)
		round->wait_ms = PAUSE_MAX_MS;
	return r;
}

/* Returns 0, ROUND_EMPTY, OUTBOX_TAKEN or an error. */
static int round_run(struct round *round)
{
	struct outbox *outbox = round->outbox;
	int r = sent_delete(round, false);
	const bool had_news = outbox->has_news;

	if (r < 0)
		return r;
	outbox->has_news = false;
	r = has_entries(round);
	if (r <= 0)
		return r ?: round_end_empty(round);
	r = outbox_lease_keep(round->call, outbox, round->table, &round->wait_ms);
	if (r != 0)
		return r;
	/* An instance that leaves does not stay for the entries of the others. */
	if (is_leaving(outbox) && !had_news)
		return sent_delete(round, true);
	if (cell_now_ns() >= read_due_ns(outbox))
		return round_send(round);
	outbox->has_news |= had_news;
	return 0;
}

/* The lease covers the pause, and tells the database why entries wait. */
static void round_back_off(struct round *round, int status)
{
	struct outbox *outbox = round->outbox;
	uint64_t ms;

	round->wait_ms = outbox_trouble_note(&outbox->trouble, round->call, status);
	if (outbox->renew_at_ns)
		(void)outbox_lease(round->call, outbox, round->table, round->wait_ms, &ms);
}

/* Whether entries wait for an instance with a grant that this one lacks. */
static bool is_denied(const struct outbox *outbox)
{
	const struct outbox_receiver *receiver;

	outbox_receivers_walk(receiver, outbox)
	{
		if (receiver->denied_at_ns)
			return true;
	}
	return false;
}

/* --- the task -------------------------------------------------------------------------- */

/* When the receivers need a round; at the latest at LOOK_NS. */
static uint64_t round_due_ns(const struct outbox *outbox, uint64_t look_ns)
{
	uint64_t due_ns = outbox->has_news ? 0 : UINT64_MAX;
	const struct outbox_receiver *receiver;

	outbox_receivers_walk(receiver, outbox)
	{
		if (receiver->n_rows && !receiver->is_sending)
			return 0;
		if (!receiver->n_rows && !is_leaving(outbox) &&
		    receiver->retry_at_ns < due_ns)
			due_ns = receiver->retry_at_ns;
	}
	if (due_ns < read_due_ns(outbox))
		due_ns = read_due_ns(outbox);
	return due_ns < look_ns ? due_ns : look_ns;
}

/* Wait for the round after one with this RESULT. False: the timer or a kick will start it. */
static bool next_await(const struct round *round, int result)
{
	const uint64_t look_ns = cell_now_ns() + LOOK_MS * MS;
	struct outbox *outbox = round->outbox;
	uint64_t due_ns, now_ns;

	if (result == OUTBOX_TAKEN && (outbox->has_news || busy_count(outbox)))
		return cell_sleep_ms(round->call, OUTBOX_BACKOFF_FIRST_MS) == 0;
	if (result == OUTBOX_TAKEN || result < 0) {
		cell_timer_set(outbox->timer, cell_now_ns() + round->wait_ms * MS);
		return false;
	}
	if (round->wait_ms && (outbox->has_news || !is_leaving(outbox)))
		(void)cell_sleep_ms(round->call, round->wait_ms);
	/* After it gives up the lease it looks again: others leave their entries to it. */
	if (list_is_empty(&outbox->receivers))
		return outbox->has_news || (result == 0 && !is_leaving(outbox));
	while ((due_ns = round_due_ns(outbox, look_ns)) > (now_ns = cell_now_ns())) {
		if (!outbox->has_news && !busy_count(outbox)) {
			cell_timer_set(outbox->timer, due_ns);
			return false;
		}
		if (condition_wait_ms(&outbox->changed, round->call,
				      1 + (due_ns - now_ns) / MS) < 0)
			return false;
	}
	return true;
}

static void sender_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct outbox *outbox = userdata;
	bool goes_on = true;

	while (goes_on && !cell_call_is_cancelled(call)) {
		struct round round = { call, outbox, .table = outbox->table };
		int r = round_run(&round);

		if (r < 0)
			round_back_off(&round, r);
		else
			outbox->trouble.backoff_ms = 0;
		if (r == 0 && is_denied(outbox) && !busy_count(outbox))
			outbox_lease_offer(call, outbox, round.table);
		goes_on = next_await(&round, r);
		cell_rewind(call, mark);
	}
	outbox->is_running = false;
	condition_wake(&outbox->changed);
}

static void sender_start(void *userdata)
{
	struct outbox *outbox = userdata;

	if (!outbox->is_running)
		outbox->is_running = cell_spawn_task(outbox->root, sender_task, outbox) == 0;
	/* Then the next commit or ping must start it. */
	if (!outbox->is_running)
		outbox->trouble.backoff_ms = 0;
}

void outbox_kick(struct outbox *outbox, const struct cell_table *table)
{
	struct outbox_receiver *receiver;

	outbox->table = table;
	outbox->has_news = true;
	outbox_receivers_walk(receiver, outbox) receiver->has_more = true;
	condition_wake(&outbox->changed);
	if (!outbox->timer)
		outbox->timer = cell_timer_new(outbox->root, sender_start, outbox);
	if (outbox->timer && !outbox->trouble.backoff_ms)
		sender_start(outbox);
}

void outbox_close(struct cell_call *call, struct outbox *outbox)
{
	struct cell_call *bounded = cell_within_ms(call, CLOSE_MS);
	struct outbox_receiver *receiver;

	outbox->is_closing = true;
	/* One more try, if it is held up. */
	outbox_receivers_walk(receiver, outbox) receiver->retry_at_ns = 0;
	if (outbox->trouble.backoff_ms || !list_is_empty(&outbox->receivers)) {
		outbox->has_news = true;
		sender_start(outbox);
	}
	while (outbox->is_running && condition_wait(&outbox->changed, bounded) == 0)
		continue;
}
