#include "round.h"

#include "limit.h"
#include "wallet.h"

#include <cell/internal/due.h>
#include <core.cell.h>
#include <sys/param.h>

#define LEASE_US (15 * CELL_TIME_SECOND)
/* Health reports a chain that has no new block for so long. */
#define STILL_NS UINT64_C(600000000000)
/* An account that only has topics checks its server and its nonces after so many rounds. */
#define IDLE_ROUNDS 20

int round_commit(struct round *round, struct chain_record *records, size_t n)
{
	round->account.lease_end_us = due_clock_now() + LEASE_US;
	return store_commit(round->store, round->call, &round->account, records, n);
}

int round_renew(struct round *round)
{
	if (due_is_pending(round->account.lease_end_us - LEASE_US / 2, due_clock_now(),
			   LEASE_US / 2))
		return 0;
	return round_commit(round, NULL, 0);
}

/* Check that the chain still has all that was taken as confirmed, and move the anchor on. */
static int anchor_move(struct round *round)
{
	struct chain_account *account = &round->account;
	struct block newest, anchor;
	const int err =
		ethereum_get_block(&round->server, round->confirmed, &newest)
			?: ethereum_get_block(&round->server, account->anchor_block, &anchor);

	if (err)
		return err;
	if (!anchor.hash || !newest.hash)
		return cell_refuse(
			round->call, CELL_UNAVAILABLE,
			"the server lacks the confirmed block %" PRIu64
			"; let it catch up, or for a new chain run: cell chain remove --force %s",
			account->anchor_block, account->name);
	if (*account->anchor_hash && strcmp(anchor.hash, account->anchor_hash) != 0)
		return cell_refuse(
			round->call, CELL_FAILED_PRECONDITION,
			"nothing is sent, as the confirmed block %" PRIu64
			" was replaced; see cell-chain(8), and run: cell chain resume %s",
			account->anchor_block, account->name);
	if (round->confirmed >= account->anchor_block) {
		account->anchor_block = round->confirmed;
		account->anchor_hash = newest.hash;
	}
	return 0;
}

static int chain_look(struct round *round)
{
	struct server *server = &round->server;
	struct worker *worker = round->worker;
	int err = ethereum_get_block(server, BLOCK_LATEST, &round->head);

	if (err)
		return err;
	if (!worker->head_seen_ns || worker->head != round->head.number) {
		worker->head = round->head.number;
		worker->head_seen_ns = cell_now_ns();
	}
	round->confirmed = round->head.number -
			   MIN(round->head.number, round->account.confirmations - 1);
	if (round->is_idle && round->confirmed == round->account.anchor_block)
		return 0;
	err = anchor_move(round);
	if (err || round->is_idle)
		return err;
	err = ethereum_count_nonces(server, BLOCK_PENDING, &round->n_known)
		      ?: ethereum_count_nonces(server, round->head.number, &round->n_mined);
	round->n_known = MAX(round->n_known, round->n_mined);
	return err;
}

/* The chain's time is a witness. So a clock that is behind cannot free a limit. */
static int spendings_mend(struct round *round)
{
	const uint64_t now_s = (uint64_t)cell_time_seconds(due_clock_now());

	if (!limit_mend(&round->account, MAX(now_s, round->head.time_s)))
		return 0;
	return store_commit(round->store, round->call, &round->account, NULL, 0);
}

/* From now on, the tables have each transaction of this mesh before the chain has it. */
static int watch_begin(struct round *round)
{
	if (round->is_idle || round->account.watched_nonce)
		return 0;
	round->account.watched_nonce = round->n_known + 1;
	return store_commit(round->store, round->call, &round->account, NULL, 0);
}

static bool has_transactions(const struct round *round)
{
	const struct chain_account *account = &round->account;

	return round->has_queued ||
	       account->settled_nonce < MAX(account->next_nonce, round->n_known);
}

static bool has_work(const struct round *round)
{
	const struct chain_account *account = &round->account;

	for (size_t i = 0; i < account->n_contracts; i++)
		if (*account->contracts[i].topic)
			return true;
	return has_transactions(round);
}

static int work_do(struct round *round, const char *node)
{
	struct worker *worker = round->worker;
	int err;

	if (cell_now_ns() - worker->head_seen_ns > STILL_NS)
		(void)cell_fail(
			&round->trouble, CELL_UNAVAILABLE,
			"the server has had no new block for 10 minutes; check that it is in sync");
	if (strcmp(round->account.holder, node) != 0)
		round->account.lease_end_us = 0;
	round->account.holder = node;
	err = round_renew(round);
	if (!err && !round->is_idle)
		err = settle_all(round);
	if (!err && !round->is_idle && !round->is_held)
		err = send_all(round);
	if (!err)
		err = events_publish(round);
	worker->due = due_clock_now();
	if (!round->has_more)
		worker->due += (cell_time)round->account.poll_ms * 1000;
	return err;
}

static bool is_leased_to_other(const struct chain_account *account, const char *node)
{
	return strcmp(account->holder, node) != 0 &&
	       due_is_pending(account->lease_end_us, due_clock_now(), LEASE_US);
}

static bool is_resting(const struct worker *worker, const struct chain_account *account)
{
	const int64_t longest_us = MAX((int64_t)account->poll_ms * 1000, LEASE_US);

	return worker->due == INT64_MAX ||
	       due_is_pending(worker->due, due_clock_now(), longest_us);
}

int round_run(struct round *round)
{
	struct chain_account *account = &round->account;
	struct worker *worker = round->worker;
	struct core_node_status own;
	unsigned n_idle_left;
	bool stands_by;
	int err = core_status(round->call, &own);

	if (err)
		return err;
	stands_by = is_leased_to_other(account, own.node);
	if (stands_by)
		worker->due = MIN(worker->due, account->lease_end_us);
	else if (round->has_news || worker->version != account->version)
		worker->due = worker->n_idle_left = 0;
	if (is_resting(worker, account)) {
		worker->has_news |= round->has_news;
		round->trouble = worker->trouble;
		return 0;
	}

	round->is_idle = worker->n_idle_left && !stands_by && !has_transactions(round);
	n_idle_left = round->is_idle ? worker->n_idle_left - 1 : IDLE_ROUNDS;
	worker->n_idle_left = 0;

	/* A node that fails here takes no lease, so another one can. */
	if (!round->is_idle)
		err = wallet_identify(round->call, account)
			      ?: ethereum_check_chain(&round->server);
	worker->is_able = !err;
	if (!err && !round->is_idle)
		err = fence_update(round);
	worker->due = stands_by ? account->lease_end_us : INT64_MAX;
	if (err || stands_by)
		return err;
	err = chain_look(round) ?: spendings_mend(round) ?: watch_begin(round);
	if (err || !has_work(round)) {
		worker->head_seen_ns = 0;
		return err;
	}
	err = work_do(round, own.node);
	if (!err && !round->trouble.code && !has_transactions(round))
		worker->n_idle_left = n_idle_left;
	return err;
}
