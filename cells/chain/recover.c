/* The owner's ways out of a deep reorganisation, and out of a search that takes too long. */
#include "round.h"

#include <sys/param.h>

/* Events are read again from so many blocks before the anchor. */
#define REWIND_BLOCKS 1024

static int block_is_kept(struct server *server, uint64_t number, const char *hash,
			 bool *ret_is_kept)
{
	struct block block;
	const int err = ethereum_get_block(server, number, &block);

	if (err)
		return err;
	if (!block.hash)
		return cell_refuse(server->call, CELL_UNAVAILABLE,
				   "the server lacks block %" PRIu64 "; let it catch up",
				   number);
	*ret_is_kept = strcmp(block.hash, hash) == 0;
	return 0;
}

/* It goes back from the newest record. *BLOCK gets that of the first one that is still mined.
 */
static int records_reopen(struct chains *all, struct server *server,
			  struct chain_account *account, uint64_t *block)
{
	for (;;) {
		struct chain_listing newest;
		struct chain_record record;
		bool is_kept = false;
		int err = store_get_stage(&all->store, server->call, account->name,
					  STAGE_MINED, 1, &newest);

		if (err || !newest.n_transactions)
			return err;
		record = *newest.transactions;
		err = block_is_kept(server, record.block, record.block_hash, &is_kept);
		if (err || is_kept) {
			*block = record.block;
			return err;
		}
		record_reopen(&record, due_clock_now());
		account->settled_nonce = record.nonce;
		err = store_commit(&all->store, server->call, account, &record, 1);
		if (err)
			return err;
	}
}

/* The anchor goes last, so the account stays stopped if this is interrupted. */
int recover_resume(struct chains *all, struct cell_call *call, const char *name)
{
	struct chain_account account;
	struct server server = { .call = call, .account = &account };
	struct chain_contract *contracts;
	uint64_t kept_block = 0, rewound;
	bool is_kept = true;
	int err = store_get_account(&all->store, call, name, &account)
			  ?: ethereum_check_chain(&server);

	if (!err && *account.anchor_hash)
		err = block_is_kept(&server, account.anchor_block, account.anchor_hash,
				    &is_kept);
	if (err || is_kept)
		return err;
	err = records_reopen(all, &server, &account, &kept_block)
		      ?: contracts_edit(call, &account, &contracts);
	if (err)
		return err;
	rewound = account.anchor_block - MIN(account.anchor_block, REWIND_BLOCKS);
	for (size_t i = 0; i < account.n_contracts; i++)
		if (contracts[i].next_block > rewound)
			contracts[i].next_block = MAX(contracts[i].first_block, rewound);
	account.search_block = account.settled_block = kept_block;
	account.anchor_block = 0;
	account.anchor_hash = "";
	return store_commit(&all->store, call, &account, NULL, 0);
}

struct skip {
	const struct store *store;
	const char *name;
	uint64_t block, n_nonces;
};

static int skip_store(struct cell_call *call, void *userdata)
{
	const struct skip *skip = userdata;
	struct chain_account account;
	const int err = store_get_account(skip->store, call, skip->name, &account);

	if (err || skip->n_nonces <= account.settled_nonce)
		return err;
	if (account.settled_nonce < account.next_nonce)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"only the search can tell the outcome of the pending transactions; wait for those");
	account.settled_nonce = account.next_nonce = skip->n_nonces;
	account.search_block = account.settled_block = skip->block;
	return store_put_account(skip->store, call, &account);
}

int recover_skip(struct chains *all, struct cell_call *call, const char *name)
{
	struct skip skip = { .store = &all->store, .name = name };
	struct chain_account account;
	struct server server = { .call = call, .account = &account };
	struct block head;
	int err = store_get_account(&all->store, call, name, &account);

	if (!err)
		err = ethereum_check_chain(&server)
			      ?: ethereum_get_block(&server, BLOCK_LATEST, &head);
	if (err)
		return err;
	skip.block = head.number - MIN(head.number, account.confirmations - 1);
	return ethereum_count_nonces(&server, skip.block, &skip.n_nonces)
		       ?: cell_atomically(call, skip_store, &skip);
}
