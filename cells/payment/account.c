/* Accounts: which provider a cell gets. */
#include "state.h"
#include "stripe.h"

#include <cell/internal/text.h>
#include <cell/test_node.h>
#include <core.cell.h>
#include <stdio.h>

/* Anybody can send one wrong id. */
#define UNKNOWN_CARDS_MIN 3
#define UPGRADED_NS       UINT64_C(10000000000)

static int name_check(struct cell_call *call, const char *name)
{
	if (cell_name_is_valid(name))
		return 0;
	return cell_refuse(call, CELL_INVALID_ARGUMENT,
			   "an account has the name of a secret, such as stripe-key");
}

static int cell_check(struct cell_call *call, const struct payment_account *account,
		      const char *cell)
{
	if (!*account->url || !*cell || strings_have(account->cells, account->n_cells, cell))
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "%s may not use the account %s; run: cell payment grant %s %s",
			   cell, account->name, account->name, cell);
}

int node_is_shared(struct cell_call *call, bool *ret_is_shared)
{
	struct core_deployers deployers;
	struct core_replicas replicas;
	struct core_node_status own;
	int err = core_get_replicas(call, &replicas) ?: core_get_deployers(call, &deployers);

	if (!err)
		err = core_status(call, &own);
	if (!err)
		*ret_is_shared = replicas.n_nodes || deployers.n_nodes != 1 ||
				 strcmp(deployers.nodes[0], own.node) != 0;
	return err;
}

int account_find(struct payments *all, struct cell_call *call, const char *name,
		 const char *cell, struct payment_account *ret_account)
{
	struct payment_accounts known;
	bool uses_stripe = false, is_shared = true;
	int err = store_get_accounts(&all->store, call, &known);

	if (err)
		return err;
	for (size_t i = 0; i < known.n_accounts; i++) {
		if (strcmp(known.accounts[i].name, name) == 0) {
			*ret_account = known.accounts[i];
			return cell_check(call, ret_account, cell);
		}
		if (*known.accounts[i].url)
			uses_stripe = true;
	}
	err = node_is_shared(call, &is_shared);
	if (err)
		return err;
	/* There a mistyped name would give the goods away. */
	if (is_shared || uses_stripe)
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"the account %s is not set up; run `cell payment stripe %s "
			"https://api.stripe.com --cell %s`, or for test money `cell payment ledger %s`",
			name, name, *cell ? cell : "CELL", name);
	*ret_account =
		(struct payment_account){ .name = name, .url = "", .webhook_secret = "" };
	return 0;
}

int account_of_caller(struct payments *all, struct cell_call *call, const char *name,
		      struct payment_account *ret_account)
{
	const struct cell_peer *peer = cell_call_peer(call);
	int err;

	if (peer->is_outside && !peer->is_owner)
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"payment serves only the cells and the owner of its own node");
	err = name_check(call, name) ?: sweep_open(all, call);
	if (err)
		return err;
	return account_find(all, call, name, peer->is_owner ? "" : peer->cell, ret_account);
}

void cards_note(struct payments *all, const char *name, bool is_known)
{
	if (is_known) {
		if (strcmp(all->unknown_cards.account, name) == 0)
			all->unknown_cards.n = 0;
		return;
	}
	(void)snprintf(all->unknown_cards.account, sizeof all->unknown_cards.account, "%s",
		       name);
	all->unknown_cards.n++;
	all->unknown_cards.at_ns = cell_now_ns();
}

int cards_check(const struct payments *all, struct cell_call *call)
{
	if (all->unknown_cards.n < UNKNOWN_CARDS_MIN ||
	    cell_now_ns() - all->unknown_cards.at_ns >= REFUSAL_NS)
		return 0;
	return cell_refuse(
		call, CELL_UNAVAILABLE,
		"Stripe knows none of the last cards; give your page the publishable key of the account and mode of %s",
		all->unknown_cards.account);
}

int off_session_check(struct payments *all, struct cell_call *call)
{
	int err;

	if (cell_now_ns() < all->upgraded_until_ns)
		return 0;
	err = due_queue_check_release(&all->queue, call, "ignore off_session",
				      &(struct due_hold_report){ 0 });
	all->awaits_upgrade = err == CELL_FAILED_PRECONDITION;
	if (err)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "a renewal must wait");
	all->upgraded_until_ns = cell_now_ns() + UPGRADED_NS;
	return 0;
}

static int cells_check(struct cell_call *call, const struct payment_account *account)
{
	for (size_t i = 0; i < account->n_cells; i++)
		if (!cell_name_is_valid(account->cells[i]))
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "'%s' is not the name of a cell",
					   account->cells[i]);
	return 0;
}

static int server_check(struct cell_call *call, const struct payment_account *account)
{
	const char *secret;

	if (cell_node_need_test(call) == 0)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "a test's node has only the test ledger");
	if (starts_with(account->webhook_secret, "whsec_"))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "give the name of the webhook secret, and not its value");
	if (*account->webhook_secret) {
		const int err = stripe_secret(call, account->webhook_secret, &secret);

		if (err)
			return err;
	}
	return stripe_probe(&(struct stripe){ .call = call, .account = account });
}

int account_set(struct payments *all, struct cell_call *call,
		const struct payment_account *account)
{
	int err = name_check(call, account->name);

	if (!err && *account->url)
		err = cells_check(call, account) ?: server_check(call, account);
	if (err)
		return err;
	err = sweep_open(all, call) ?: store_put_account(&all->store, call, account);
	cell_event_set(&all->wake);
	return err;
}

struct grant {
	const struct store *store;
	const struct payment_account *change;
	struct payment_account account;
};

static int grant_store(struct cell_call *call, void *userdata)
{
	struct grant *grant = userdata;
	const struct payment_account *change = grant->change;
	struct payment_account *account = &grant->account;
	struct payment_accounts known;
	int err = store_get_accounts(grant->store, call, &known);

	if (err)
		return err;
	account->url = "";
	for (size_t i = 0; i < known.n_accounts; i++)
		if (strcmp(known.accounts[i].name, change->name) == 0)
			*account = known.accounts[i];
	if (!*account->url)
		return CELL_NOT_FOUND;
	for (size_t i = 0; !err && i < change->n_cells; i++)
		if (!strings_have(account->cells, account->n_cells, change->cells[i]))
			err = cell_append(call, account->n_cells, account->cells,
					  change->cells[i]);
	return err ?: store_put_account(grant->store, call, account);
}

int account_grant(struct payments *all, struct cell_call *call,
		  const struct payment_account *change, struct payment_account *ret_account)
{
	struct grant grant = { .store = &all->store, .change = change };
	int err = cells_check(call, change);

	if (err)
		return err;
	err = sweep_open_existing(all, call) ?: cell_atomically(call, grant_store, &grant);
	if (err == CELL_NOT_FOUND)
		return cell_refuse(
			call, err,
			"Stripe has no account of that name here; see: cell payment accounts");
	if (err)
		return err;
	cell_event_set(&all->wake);
	*ret_account = grant.account;
	return 0;
}
