/*
 * Each confirmed nonce of the account gets a record, in order. A missing receipt proves
 * nothing: the server may lag, or a restore may have lost the version that was mined. So the
 * cell finds the transaction that has the nonce. Its tag says which record it belongs to.
 */
#include "client/abi.h"
#include "hex.h"
#include "limit.h"
#include "round.h"

#include <cell/internal/memory.h>
#include <sys/param.h>

/* In one round. */
#define NONCES_MAX 32
#define BLOCKS_MAX 16

/* The search goes on in the next round. */
enum { SEARCH_UNFINISHED = 1 };

static int versions_find(struct round *round, struct settlement *it)
{
	for (size_t i = it->holder ? it->holder->n_hashes : 0; i-- > 0;) {
		struct sighting seen;
		const int err = ethereum_find(&round->server, it->holder->hashes[i], &seen);

		if (err)
			return err;
		if (seen.is_mined) {
			it->seen = seen;
			it->seen.tag = seen.tag ?: it->holder->id;
			break;
		}
	}
	return 0;
}

/* A binary search. It is only a guess, as most servers keep no old state. */
static uint64_t block_guess(struct round *round, uint64_t nonce)
{
	uint64_t low = round->account.search_block, high = round->confirmed;

	while (low < high) {
		const uint64_t middle = low + (high - low) / 2;
		uint64_t n = 0;

		if (ethereum_count_nonces(&round->server, middle, &n) < 0 &&
		    !round->server.has_error)
			break;
		if (n > nonce)
			high = middle;
		else
			low = middle + 1;
	}
	return high;
}

/* It leaves `seen` empty if no block has the nonce: an authorization of EIP-7702 has used it.
 */
static int blocks_search(struct round *round, struct settlement *it)
{
	struct chain_account *account = &round->account;
	int err = ethereum_search(&round->server, block_guess(round, it->nonce), it->nonce,
				  &it->seen);

	for (unsigned n = 0; !err && !it->seen.hash; n++, account->search_block++) {
		if (n == BLOCKS_MAX)
			return round_commit(round, NULL, 0) ?: SEARCH_UNFINISHED;
		if (account->search_block > round->confirmed)
			break;
		err = round_renew(round)
			      ?: ethereum_search(&round->server, account->search_block,
						 it->nonce, &it->seen);
	}
	return err;
}

/* The receipt counts only if its block is confirmed, and is a part of the chain. */
static int outcome_read(struct round *round, struct settlement *it, cell_time *ret_mined_at)
{
	const uint64_t now_s = (uint64_t)(due_clock_now() / CELL_TIME_SECOND);
	struct block block;
	const int err =
		ethereum_get_outcome(&round->server, it->seen.hash, &it->outcome)
			?: ethereum_get_block(&round->server, it->outcome.block, &block);

	if (err)
		return err;
	if (it->outcome.block > round->confirmed || !block.hash ||
	    strcmp(block.hash, it->outcome.block_hash) != 0)
		return cell_refuse(round->call, CELL_UNAVAILABLE,
				   "the server's receipt of %s is of no confirmed block",
				   it->seen.hash);
	*ret_mined_at = (cell_time)MIN(block.time_s, now_s) * CELL_TIME_SECOND;
	round->account.settled_block = it->outcome.block;
	return 0;
}

/* A nonce without a transaction gets a record, too, with the nonce in place of a hash. */
static int outcome_invent(struct round *round, struct settlement *it)
{
	const char *hash =
		cell_arena_printf(cell_arena(round->call), "0x%064" PRIx64, it->nonce);

	/* A server with gaps looks the same, and then a new nonce would pay twice. */
	if (it->holder && !it->holder->wants_cancel)
		return cell_refuse(
			round->call, CELL_UNAVAILABLE,
			"nonce %" PRIu64
			" is used, but the server has no transaction with it; see cell-chain(8)",
			it->nonce);
	if (!hash)
		return no_memory(cell_error_slot(round->call), "a nonce");
	it->seen = (struct sighting){ .hash = hash, .to = "", .value = "0", .data = "0x" };
	it->outcome = (struct outcome){ .block = round->account.anchor_block,
					.block_hash = round->account.anchor_hash,
					.is_success = true };
	return 0;
}

int settle_take_revert(struct round *round, struct chain_record *record)
{
	struct cell_arena *arena = cell_arena(round->call);
	const struct cell_bytes data = hex_decode(round->server.revert, arena);
	char text[CELL_ERROR_TEXT_MAX];

	record->revert = round->server.revert;
	record->reason = cell_arena_strdup(arena, cell_abi_revert_text(NULL, data, text));
	if (!data.at || !record->reason)
		return no_memory(cell_error_slot(round->call), "a revert");
	return 0;
}

/* A receipt has no reason. The same call at the end of its block most often fails alike. */
static int revert_explain(struct round *round, struct chain_record *record)
{
	const char *unused;

	if (record->state != CHAIN_STATE_REVERTED)
		return 0;
	(void)ethereum_call(&round->server, record, record->block, &unused);
	return round->server.revert ? settle_take_revert(round, record) : 0;
}

/* A token that has returned false has a receipt of success, but lacks the event of ERC-20. */
static void token_check(const struct chain_account *account, struct settlement *it)
{
	struct chain_record *record = it->changes;
	const struct chain_contract *contract = contract_find(account, record->to);
	struct cell_uint256 amount;

	if (record->state != CHAIN_STATE_CONFIRMED || it->outcome.has_token_event ||
	    !tokens_read(record->data, &amount) || cell_uint256_is_zero(amount))
		return;
	record->reason = "the token has logged no transfer and no approval";
	record->has_alert = true;
	record->is_unclaimed = false; /* a claim would end the alert */
	/* Without a token limit, it may be another kind of contract. */
	if (contract && strcmp(contract->token_limit, LIMIT_NONE) != 0)
		record->state = CHAIN_STATE_REVERTED;
}

static int settlement_store(struct round *round, struct settlement *it, cell_time mined_at)
{
	struct chain_account *account = &round->account;
	struct cell_call *call = round->call;
	int err;

	it->owner = record_new(account, it->seen.tag ?: it->seen.hash, mined_at);
	err = store_get(round->store, call, account->name, it->owner.id, &it->owner);
	if (err && err != CELL_NOT_FOUND)
		return err;
	it->is_owner_new = err == CELL_NOT_FOUND;
	record_settle(account, it, mined_at);
	if (it->seen.tag) {
		err = revert_explain(round, it->changes)
			      ?: limit_count(account, it->changes, mined_at, cell_arena(call),
					     cell_error_slot(call));
		if (err)
			return err;
		token_check(account, it);
	}
	account->search_block = account->settled_block;
	account->settled_nonce++;
	account->next_nonce = MAX(account->next_nonce, account->settled_nonce);
	return round_commit(round, it->changes, it->n_changes);
}

static int settle_next(struct round *round)
{
	const struct chain_account *account = &round->account;
	struct settlement it = { .nonce = account->settled_nonce };
	cell_time mined_at = due_clock_now();
	struct chain_listing pending;
	int r = store_get_stage(round->store, round->call, account->name, STAGE_PENDING, 1,
				&pending);

	if (r)
		return r;
	if (pending.n_transactions && pending.transactions->nonce == it.nonce)
		it.holder = pending.transactions;
	r = versions_find(round, &it);
	if (!r && !it.seen.hash)
		r = blocks_search(round, &it);
	if (r == SEARCH_UNFINISHED) {
		round->has_more = true;
		(void)cell_fail(&round->trouble, CELL_UNAVAILABLE,
				"the search for nonce %" PRIu64 " is at block %" PRIu64
				" of %" PRIu64
				"; wait, use an archive server, or run: cell chain skip %s",
				it.nonce, account->search_block, round->confirmed,
				account->name);
		return 0;
	}
	if (r)
		return r;
	r = it.seen.hash ? outcome_read(round, &it, &mined_at) : outcome_invent(round, &it);
	return r ?: settlement_store(round, &it, mined_at);
}

int settle_all(struct round *round)
{
	struct chain_account *account = &round->account;
	const uint64_t first = account->settled_nonce;
	uint64_t n_confirmed = 0;
	int err = ethereum_count_nonces(&round->server, round->confirmed, &n_confirmed);

	for (uint64_t nonce = first;
	     !err && nonce == account->settled_nonce && nonce < n_confirmed; nonce++) {
		if (nonce - first == NONCES_MAX) {
			round->has_more = true;
			break;
		}
		err = settle_next(round);
	}
	if (!err && n_confirmed == account->settled_nonce)
		account->search_block = account->settled_block = round->confirmed;
	return err;
}
