/* The settings of accounts and contracts. A change is tried at the server, and then stored.
 */
#include "hex.h"
#include "limit.h"
#include "round.h"
#include "wallet.h"

#include <cell/internal/memory.h>

#define DAY_MS UINT64_C(86400000)
/* A thousandth of a coin for each unit of gas. Sums of such fees do not overflow. */
#define FEE_MAX UINT64_C(1000000000000000)

static const struct chain_account defaults = {
	.url = "",
	.url_secret = "",
	.limit = "",
	.max_fee = UINT64_C(200000000000),
	.confirmations = 12,
	.raise_after_ms = 60000,
	.poll_ms = 4000,
	.address = "",
};

static int name_check(struct cell_call *call, const char *name, const char *kind)
{
	if (cell_name_is_valid(name))
		return 0;
	/* The text may be a key, so it is not shown. */
	return cell_refuse(
		call, CELL_INVALID_ARGUMENT,
		"the name of %s has only a-z, 0-9 and '-', and begins with a letter", kind);
}

static int limit_read(struct cell_call *call, const char *text, const char **ret_limit)
{
	struct cell_uint256 amount;

	if (!amount_parse(text, &amount))
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"a limit is a whole amount, such as 1500, 2.5e18 or 0.1ether");
	*ret_limit = amount_text(amount, cell_arena(call));
	return *ret_limit ? 0 : no_memory(cell_error_slot(call), "a limit");
}

/* ---- accounts ---- */

struct account_work {
	const struct store *store;
	const struct chain_account *change;
	struct chain_account tried;
};

static int account_check(struct cell_call *call, const struct chain_account *account)
{
	int err = name_check(call, account->name, "the key's secret");

	if (!err && *account->url_secret)
		err = name_check(call, account->url_secret, "the URL's secret");
	for (size_t i = 0; !err && i < account->n_cells; i++)
		err = name_check(call, account->cells[i], "a cell");
	if (err)
		return err;
	if (!*account->url || !account->chain_id || !*account->limit)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a new account needs a URL, --chain-id and --limit");
	if (account->max_fee > FEE_MAX)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"--max-fee is for one unit of gas, and at most 1000000gwei");
	if (account->raise_after_ms > DAY_MS || account->poll_ms > DAY_MS)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "--raise-after and --poll are at most a day");
	return 0;
}

static int account_merge(struct cell_call *call, const struct account_work *work,
			 struct chain_account *account)
{
	const struct chain_account *change = work->change;
	int err;

	*account = defaults;
	account->name = change->name;
	account->chain_id = change->chain_id;
	err = store_get_account(work->store, call, change->name, account);
	if (err && err != CELL_NOT_FOUND)
		return err;
	if (change->chain_id && change->chain_id != account->chain_id)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s has the chain id %" PRIu64
				   "; another chain needs another account",
				   account->name, account->chain_id);
	if (*change->url) {
		account->url = change->url;
		account->url_secret = change->url_secret;
	}
	if (change->n_cells) {
		account->cells = change->cells;
		account->n_cells = change->n_cells;
	}
	account->max_fee = change->max_fee ?: account->max_fee;
	account->confirmations = change->confirmations ?: account->confirmations;
	account->raise_after_ms = change->raise_after_ms ?: account->raise_after_ms;
	account->poll_ms = change->poll_ms ?: account->poll_ms;
	err = *change->limit ? limit_read(call, change->limit, &account->limit) : 0;
	return err ?: account_check(call, account);
}

static int account_store(struct cell_call *call, void *userdata)
{
	const struct account_work *work = userdata;
	struct chain_accounts known;
	struct chain_account account;
	const int err = account_merge(call, work, &account)
				?: store_get_accounts(work->store, call, &known);

	if (err)
		return err;
	if (!*account.address) {
		account.address = work->tried.address;
		account.salt = work->tried.salt;
	}
	for (size_t i = 0; i < known.n_accounts; i++) {
		const struct chain_account *it = &known.accounts[i];

		if (it->chain_id == account.chain_id &&
		    strcmp(it->address, account.address) == 0 &&
		    strcmp(it->name, account.name) != 0)
			return cell_refuse(call, CELL_ALREADY_EXISTS,
					   "the account %s has this key on this chain",
					   it->name);
	}
	return store_put_account(work->store, call, &account);
}

static int account_try(struct cell_call *call, struct chain_account *account)
{
	struct server server = { .call = call, .account = account };
	const int err = wallet_identify(call, account) ?: ethereum_check_chain(&server);

	return err ?: ethereum_get_block(&server, BLOCK_LATEST, &(struct block){ 0 });
}

/* A limit can be lowered while the server is away. */
int account_set(struct chains *all, struct cell_call *call,
		const struct chain_account *change)
{
	struct account_work work = { .store = &all->store, .change = change };
	int err = watch_open(all, call) ?: account_merge(call, &work, &work.tried);

	if (!err && *change->url)
		err = account_try(call, &work.tried);
	/* An interrupted removal may have left some. */
	if (!err && !work.tried.version)
		err = store_delete_records(&all->store, call, change->name);
	return err ?: cell_atomically(call, account_store, &work);
}

/* ---- contracts ---- */

struct contract_work {
	const struct store *store;
	struct chain_contract_change change;
	uint64_t head;
};

int contracts_edit(struct cell_call *call, struct chain_account *account,
		   struct chain_contract **ret_contracts)
{
	struct chain_contract *copy =
		cell_arena_calloc(cell_arena(call), account->n_contracts + 1, sizeof *copy);

	*ret_contracts = copy;
	if (!copy)
		return no_memory(cell_error_slot(call), "the contracts");
	for (size_t i = 0; i < account->n_contracts; i++)
		copy[i] = account->contracts[i];
	account->contracts = copy;
	return 0;
}

static int contract_merge(struct cell_call *call, const struct contract_work *work,
			  struct chain_contract *it)
{
	const struct chain_contract_change *change = &work->change;

	if (*change->address)
		it->address = change->address;
	if (*change->token_limit)
		it->token_limit = change->token_limit;
	if (*change->topic && !*it->topic)
		it->first_block = it->next_block = work->head + 1;
	if (*change->topic)
		it->topic = change->topic;
	if (change->has_from_block)
		it->first_block = it->next_block = change->from_block;
	if (!*it->address)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a new contract needs its address");
	if (change->has_from_block && !*it->topic)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "--from-block needs --topic");
	return 0;
}

static int contract_store(struct cell_call *call, void *userdata)
{
	const struct contract_work *work = userdata;
	const struct chain_contract *old, *twin;
	struct chain_contract *contracts, *it;
	struct chain_account account;
	const int err = store_get_account(work->store, call, work->change.account, &account)
				?: contracts_edit(call, &account, &contracts);

	if (err)
		return err;
	old = contract_find(&account, work->change.name);
	twin = contract_find(&account, work->change.address);
	if (twin && twin != old)
		return cell_refuse(call, CELL_ALREADY_EXISTS,
				   "the contract %s has this address", twin->name);
	if (old) {
		it = &contracts[old - contracts];
	} else {
		it = &contracts[account.n_contracts++];
		*it = (struct chain_contract){ .name = work->change.name,
					       .address = "",
					       .token_limit = "",
					       .topic = "" };
	}
	return contract_merge(call, work, it)
		       ?: store_put_account(work->store, call, &account);
}

/* A call of an address without code succeeds, and does nothing. */
static int address_try(struct server *server, const char **text)
{
	struct cell_call *call = server->call;
	struct cell_chain_address address;
	bool has_code = false;
	int err = cell_chain_address_parse(*text, &address, cell_error_slot(call));

	if (err)
		return err;
	*text = hex_encode(address.bytes, ADDRESS_BYTES, cell_arena(call));
	if (!*text)
		return no_memory(cell_error_slot(call), "an address");
	err = ethereum_check_chain(server) ?: ethereum_has_code(server, *text, &has_code);
	if (err || has_code)
		return err;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "chain %" PRIu64 " has no contract at %s",
			   server->account->chain_id, *text);
}

static int contract_name_check(struct cell_call *call, const char *name)
{
	const size_t len = strspn(name, "_abcdefghijklmnopqrstuvwxyz0123456789");

	if (len && len <= CELL_NAME_MAX && !name[len] && !strchr("_0123456789", *name))
		return 0;
	return cell_refuse(
		call, CELL_INVALID_ARGUMENT,
		"a contract has the name that chain::contract gives it, such as token");
}

int account_set_contract(struct chains *all, struct cell_call *call,
			 const struct chain_contract_change *change)
{
	struct contract_work work = { .store = &all->store, .change = *change };
	struct chain_account account;
	struct server server = { .call = call, .account = &account };
	struct block head = { 0 };
	int err = contract_name_check(call, change->name)
			  ?: store_get_account(&all->store, call, change->account, &account);

	if (!err && *change->token_limit && strcmp(change->token_limit, LIMIT_NONE) != 0)
		err = limit_read(call, change->token_limit, &work.change.token_limit);
	if (!err && *change->address)
		err = address_try(&server, &work.change.address);
	if (!err && *change->topic)
		err = ethereum_get_block(&server, BLOCK_LATEST, &head)
			      ?: events_declare(call, change->topic);
	work.head = head.number;
	return err ?: cell_atomically(call, contract_store, &work);
}
