/*
 * Signs and sends. Each signed version is stored with its nonce before the server gets it.
 * The server's answer to a send decides nothing: settle.c learns the outcome from the chain.
 */
#include "limit.h"
#include "round.h"
#include "wallet.h"

#include <cell/internal/due.h>
#include <cell/internal/text.h>
#include <jobs_cancel.cell.h>

/* Health reports a transaction that waits for so many times `raise_after_ms`. */
#define STUCK_PERIODS 5
/* One round reads so many queued transactions, if the oldest is stuck. */
#define PROBED_MAX 256
#define JOBS_MS    3000

/* The transaction has to wait. The round's `trouble` has the reason, if that is a fault. */
enum { SEND_LATER = 1 };

struct sender {
	struct round *round;
	struct prices prices;
	const char *balance;          /* NULL until it is read, with the prices */
	struct cell_uint256 promised; /* the cost of the unmined transactions so far */
	const char
		*stuck[UNMINED_MAX]; /* the addresses whose oldest queued transaction waits */
	size_t n_stuck;
};

static bool has_waited(const struct round *round, cell_time since, unsigned periods)
{
	const int64_t span_us = (int64_t)(periods * round->account.raise_after_ms * 1000);

	return !due_is_pending(since + span_us, due_clock_now(), span_us);
}

/* A round may last for minutes, so each transaction looks at the hold again. */
static int hold_read(struct round *round)
{
	return due_queue_is_held(&round->worker->all->queue, round->call, "",
				 &round->is_held);
}

static int prices_read(struct sender *sender)
{
	struct round *round = sender->round;

	if (sender->balance)
		return 0;
	sender->prices.base_fee = round->head.base_fee;
	sender->prices.max_fee = round->account.max_fee;
	return ethereum_get_tip(&round->server, &sender->prices.tip)
		       ?: ethereum_get_balance(&round->server, round->head.number,
					       &sender->balance);
}

static int gas_estimate(struct round *round, struct chain_record *record)
{
	const struct chain_record payload = record_payload(&round->account, record);
	uint64_t estimate = 0;
	const int err = ethereum_estimate(&round->server, &payload, &estimate);

	if (!err)
		record->gas = record_gas(estimate, round->head.gas_limit);
	return err;
}

/* Set RECORD's next fees. If that fails, the round's `trouble` says why. */
static bool fees_set(struct sender *sender, struct chain_record *record)
{
	struct round *round = sender->round;

	if (!record_price(record, sender->prices)) {
		(void)cell_fail(
			&round->trouble, CELL_UNAVAILABLE,
			"a transaction needs a higher fee; wait, or run: cell chain account %s --max-fee AMOUNT",
			round->account.name);
		return false;
	}
	if (cell_uint256_compare(amount_add(sender->promised, limit_cost(record)),
				 amount_of(sender->balance)) > 0) {
		(void)cell_fail(&round->trouble, CELL_UNAVAILABLE,
				"the balance of %s wei is too low; send coins to %s",
				sender->balance, round->account.address);
		return false;
	}
	return true;
}

static int version_store(struct round *round, struct chain_record *record)
{
	struct cell_call *call = round->call;
	int err;

	record->signed_us = due_clock_now();
	record->signed_block = round->head.number;
	err = limit_count(&round->account, record, record->signed_us, cell_arena(call),
			  cell_error_slot(call));
	if (err)
		return err;
	return wallet_sign(call, &round->account, record) ?: round_commit(round, record, 1);
}

/* ---- pending transactions ---- */

/* A higher fee does not help if it only waits for an earlier nonce, or for any block. */
static bool is_underpriced(const struct round *round, const struct chain_record *record)
{
	return !*record->raw || record->max_fee < round->head.base_fee + record->tip ||
	       (record->nonce == round->n_mined &&
		round->head.number != record->signed_block);
}

static int fee_raise(struct sender *sender, struct chain_record *record)
{
	struct round *round = sender->round;
	struct chain_record next = *record;
	int err = prices_read(sender);

	next.is_cancelling = next.wants_cancel;
	if (!err && next.is_cancelling)
		err = gas_estimate(round, &next);
	if (err || !fees_set(sender, &next) ||
	    limit_check(&round->account, &next, due_clock_now(), &round->trouble) < 0)
		return err;
	err = version_store(round, &next);
	if (err)
		return err;
	*record = next;
	round->worker->all->n_raised++;
	return 0;
}

static int pending_push(struct sender *sender, struct chain_record record)
{
	struct round *round = sender->round;
	const char *why = "the server has it";
	struct sighting seen;
	int err = round_renew(round);

	if (!err &&
	    (record.wants_cancel != record.is_cancelling ||
	     (has_waited(round, record.signed_us, 1) && is_underpriced(round, &record))))
		err = fee_raise(sender, &record);
	if (err || !*record.raw)
		return err;
	sender->promised = amount_add(sender->promised, limit_cost(&record));
	err = ethereum_find(&round->server, record.hash, &seen);
	if (err)
		return err;
	/* The nonce is free, so a block that the server names for it was replaced. */
	if ((!seen.hash || seen.is_mined) && ethereum_send(&round->server, record.raw) < 0)
		why = cell_error(round->call)->text;
	if (!round->trouble.code && has_waited(round, record.pending_us, STUCK_PERIODS))
		(void)cell_fail(&round->trouble, CELL_UNAVAILABLE,
				"nonce %" PRIu64
				" is not mined; see `cell chain list --state pending`: %s",
				record.nonce, why);
	return 0;
}

/* ---- queued transactions ---- */

/* The call has the reason. */
static int refuse(struct round *round, struct chain_record *record, enum chain_state state)
{
	const char *reason =
		cell_arena_strdup(cell_arena(round->call), cell_error(round->call)->text);
	int err = 0;

	record_fail(record, state, reason ?: "");
	record->max_fee = record->tip = 0;
	if (round->server.revert)
		err = settle_take_revert(round, record);
	round->server.revert = NULL;
	return err ?: round_commit(round, record, 1);
}

/* Some tokens return false, and do not revert. The receipt would show a success. */
static int token_try(struct round *round, const struct chain_record *record)
{
	struct cell_uint256 number;
	const char *result = "";
	int err;

	if (!tokens_read(record->data, &number))
		return 0;
	err = ethereum_call(&round->server, record, BLOCK_LATEST, &result);
	if (err || !amount_read(result, &number) || !cell_uint256_is_zero(number))
		return err;
	round->server.is_rejected = true;
	return cell_refuse(round->call, CELL_FAILED_PRECONDITION, "the token returns false");
}

/* Set RECORD's gas. Returns an error only if the chain rejects the call. */
static int queued_try(struct sender *sender, struct chain_record *record)
{
	struct round *round = sender->round;
	struct server *server = &round->server;
	int err = gas_estimate(round, record) ?: token_try(round, record);

	if (err && server->is_rejected) {
		/* It may need an earlier one, as transferFrom needs approve. */
		if (sender->n_stuck || round->account.next_nonce > round->n_mined)
			return SEND_LATER;
		server->required = &round->head;
		err = gas_estimate(round, record) ?: token_try(round, record);
		server->required = NULL;
	}
	if (!err || server->is_rejected)
		return err;
	(void)cell_fail(&round->trouble, CELL_UNAVAILABLE,
			"the oldest of `cell chain list --state queued` waits: %s",
			cell_error(round->call)->text);
	return SEND_LATER;
}

/* If jobs does not answer, the transaction goes on, and health reports it as unclaimed. */
static bool is_given_up(struct cell_call *call, const struct chain_record *record)
{
	const struct jobs_run_handle run = { .text = record->step };
	struct jobs_cancellation reply;

	if (!*record->step)
		return false;
	return jobs_cancellations_check(cell_within_ms(call, JOBS_MS), &run, &reply) == 0 &&
	       reply.is_cancelled;
}

static int queued_sign(struct sender *sender, struct chain_record record)
{
	struct round *round = sender->round;
	struct chain_account *account = &round->account;
	struct cell_error *why = cell_error_slot(round->call);
	bool is_payable;
	int err = prices_read(sender);

	if (err)
		return err;
	if (is_given_up(round->call, &record)) {
		record_withdraw(&record);
		return round_commit(round, &record, 1);
	}
	if (limit_permit(account, &record, why) < 0)
		return refuse(round, &record, CHAIN_STATE_REFUSED);
	err = queued_try(sender, &record);
	if (err == SEND_LATER)
		return err;
	if (err)
		return refuse(round, &record, CHAIN_STATE_REFUSED);
	is_payable = fees_set(sender, &record);
	if (limit_check(account, &record, due_clock_now(), why) < 0)
		return refuse(round, &record, CHAIN_STATE_OVER_LIMIT);
	if (!is_payable)
		return SEND_LATER;

	record.state = CHAIN_STATE_PENDING;
	record.nonce = account->next_nonce++;
	record.pending_us = due_clock_now();
	err = version_store(round, &record) ?: fence_note(round);
	if (err)
		return err;
	round->worker->all->n_signed++;
	sender->promised = amount_add(sender->promised, limit_cost(&record));
	(void)ethereum_send(&round->server, record.raw);
	return 0;
}

/*
 * Transactions are signed in their order. One that is stuck holds only those to its own
 * address. A short outage changes no order.
 */
static int listing_sign(struct sender *sender, const struct chain_listing *queued)
{
	struct round *round = sender->round;

	for (size_t i = 0; i < queued->n_transactions; i++) {
		const struct chain_record *record = &queued->transactions[i];
		int r;

		if (round->account.next_nonce >= round->n_mined + UNMINED_MAX)
			break;
		if (strings_have(sender->stuck, sender->n_stuck, record->to))
			continue;
		r = hold_read(round);
		if (r < 0 || round->is_held)
			return r;
		r = queued_sign(sender, *record);
		if (r < 0)
			return r;
		if (r != SEND_LATER)
			continue;
		if (sender->n_stuck == UNMINED_MAX ||
		    !has_waited(round, record->created_us, STUCK_PERIODS))
			break;
		sender->stuck[sender->n_stuck++] = record->to;
	}
	return 0;
}

static int queue_sign(struct sender *sender)
{
	struct round *round = sender->round;
	const struct chain_account *account = &round->account;
	struct chain_listing queued;
	int r = store_get_stage(round->store, round->call, account->name, STAGE_QUEUED,
				UNMINED_MAX, &queued);

	if (r || !queued.n_transactions)
		return r;
	/* An unknown nonce may be of a queued reference, if a restore has lost its record. */
	if (round->n_known > account->next_nonce) {
		if (!round->trouble.code &&
		    has_waited(round, queued.transactions->created_us, STUCK_PERIODS))
			(void)cell_fail(
				&round->trouble, CELL_UNAVAILABLE,
				"sends wait for nonce %" PRIu64
				", of another wallet or from before a restore; raise its fee with a wallet",
				account->next_nonce);
		return 0;
	}
	if (account->settled_nonce < account->fence_nonce)
		return fence_fill(round);
	if (has_waited(round, queued.transactions->created_us, STUCK_PERIODS))
		r = store_get_stage(round->store, round->call, account->name, STAGE_QUEUED,
				    PROBED_MAX, &queued);
	return r ?: listing_sign(sender, &queued);
}

int send_all(struct round *round)
{
	struct sender sender = { .round = round };
	struct chain_listing pending;
	int err;

	if (round->n_mined < round->account.settled_nonce)
		return cell_refuse(
			round->call, CELL_UNAVAILABLE,
			"the server lacks confirmed transactions; check that it is in sync");
	err = fence_note(round);
	if (err)
		return err;
	err = store_get_stage(round->store, round->call, round->account.name, STAGE_PENDING,
			      0, &pending);
	for (size_t i = 0; !err && i < pending.n_transactions; i++) {
		if (pending.transactions[i].nonce < round->n_mined)
			continue;
		err = hold_read(round);
		if (err || round->is_held)
			return err;
		err = pending_push(&sender, pending.transactions[i]);
	}
	return err ?: queue_sign(&sender);
}
