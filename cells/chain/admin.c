/* The service Admin, and the answer to `cell app remove --data`. */
#include "limit.h"
#include "record.h"
#include "state.h"

#include <cell/internal/erase.h>
#include <cell/internal/owner.h>

static int admin_open(struct chains *all, struct cell_call *call)
{
	return owner_check(call) ?: watch_open_existing(all, call);
}

static int list(struct cell_call *call, void *self, const struct chain_query *in,
		struct chain_listing *out)
{
	struct chains *all = self;
	const int err = admin_open(all, call);

	if (err == CELL_NOT_FOUND)
		return 0;
	return err ?: store_list(&all->store, call, in, out);
}

static int account_show(struct cell_call *call, struct chain_account account,
			struct chain_accounts *out)
{
	const cell_time now = due_clock_now();
	struct chain_contract *contracts;
	const int err = contracts_edit(call, &account, &contracts);

	if (err)
		return err;
	account.salt = "";
	account.spent = amount_text(limit_spent(&account, "", now), cell_arena(call));
	for (size_t i = 0; i < account.n_contracts; i++)
		contracts[i].spent =
			amount_text(limit_spent(&account, contracts[i].address, now),
				    cell_arena(call));
	return cell_append(call, out->n_accounts, out->accounts, account);
}

static int list_accounts(struct cell_call *call, void *self, struct chain_accounts *out)
{
	struct chains *all = self;
	struct chain_accounts known;
	int err = admin_open(all, call) ?: store_get_accounts(&all->store, call, &known);

	for (size_t i = 0; !err && i < known.n_accounts; i++)
		err = account_show(call, known.accounts[i], out);
	return err == CELL_NOT_FOUND ? 0 : err;
}

static int set_account(struct cell_call *call, void *all, const struct chain_account *in)
{
	return owner_check(call) ?: account_set(all, call, in);
}

static int set_contract(struct cell_call *call, void *all,
			const struct chain_contract_change *in)
{
	return admin_open(all, call) ?: account_set_contract(all, call, in);
}

/* ---- orders; each function runs in a transaction ---- */

struct work {
	const struct store *store;
	const struct chain_order *order;
	struct chain_account account;
	bool has_more;
};

static int cancel(struct cell_call *call, struct work *work)
{
	const char *id = record_id(&work->account, work->order->subject, cell_arena(call));
	struct chain_record record;
	int err;

	if (!id)
		return no_memory(cell_error_slot(call), "an id");
	err = store_get(work->store, call, work->account.name, id, &record);
	if (err || record.state == CHAIN_STATE_CANCELLED)
		return err;
	if (*record.block_hash)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "it is mined already, in block %" PRIu64, record.block);
	record.wants_cancel = true;
	record.has_alert = false;
	if (record.state != CHAIN_STATE_PENDING)
		record.state = CHAIN_STATE_CANCELLED;
	return store_put(work->store, call, &record)
		       ?: store_put_account(work->store, call, &work->account);
}

static int dismiss(struct cell_call *call, struct work *work)
{
	struct chain_listing alerts;
	struct chain_record record;
	const int err = store_get_alert(work->store, call, work->account.name, &alerts);

	if (err || !alerts.n_transactions)
		return err;
	record = *alerts.transactions;
	record.has_alert = false;
	work->has_more = true;
	return store_put(work->store, call, &record);
}

static int grant(struct cell_call *call, struct work *work)
{
	struct chain_account *account = &work->account;
	const char *cell = work->order->subject;

	if (!cell_name_is_valid(cell))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "that is not the name of a cell");
	if (strings_have(account->cells, account->n_cells, cell))
		return 0;
	return cell_append(call, account->n_cells, account->cells, cell)
		       ?: store_put_account(work->store, call, account);
}

static int grant_end(struct cell_call *call, struct work *work)
{
	const struct chain_account *old = &work->account;
	struct chain_account account = *old;
	int err = 0;

	if (!strings_have(old->cells, old->n_cells, work->order->subject))
		return cell_refuse(call, CELL_NOT_FOUND,
				   "that cell has no grant; see: cell chain accounts");
	account.n_cells = 0;
	account.cells = NULL;
	for (size_t i = 0; !err && i < old->n_cells; i++)
		if (strcmp(old->cells[i], work->order->subject) != 0)
			err = cell_append(call, account.n_cells, account.cells,
					  old->cells[i]);
	return err ?: store_put_account(work->store, call, &account);
}

static int contract_remove(struct cell_call *call, struct work *work)
{
	struct chain_account *account = &work->account;
	const struct chain_contract *it;
	struct chain_contract *contracts;
	const int err = contracts_edit(call, account, &contracts);

	if (err)
		return err;
	it = contract_find(account, work->order->subject);
	if (!it)
		return cell_refuse(call, CELL_NOT_FOUND,
				   "there is no such contract; see: cell chain contracts");
	contracts[it - contracts] = contracts[--account->n_contracts];
	return store_put_account(work->store, call, account);
}

static int account_remove(struct cell_call *call, struct work *work)
{
	const struct chain_account *account = &work->account;
	struct chain_listing queued;
	const int err =
		store_get_stage(work->store, call, account->name, STAGE_QUEUED, 1, &queued);

	if (err)
		return err;
	if (!work->order->is_forced &&
	    (queued.n_transactions || account->settled_nonce < account->next_nonce))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"it has unfinished transactions, and signed ones may still be mined; wait, or add --force");
	return store_delete_account(work->store, call, account->name);
}

static int order_apply(struct cell_call *call, void *userdata)
{
	struct work *work = userdata;
	const int err =
		store_get_account(work->store, call, work->order->account, &work->account);

	work->has_more = false;
	if (err)
		return err;
	switch (work->order->action) {
	case CHAIN_ACTION_CANCEL: return cancel(call, work);
	case CHAIN_ACTION_DISMISS: return dismiss(call, work);
	case CHAIN_ACTION_GRANT: return grant(call, work);
	case CHAIN_ACTION_REVOKE: return grant_end(call, work);
	case CHAIN_ACTION_REMOVE:
		return *work->order->subject ? contract_remove(call, work)
					     : account_remove(call, work);
	default: return cell_refuse(call, CELL_INVALID_ARGUMENT, "there is no such action");
	}
}

static int change(struct cell_call *call, void *self, const struct chain_order *in)
{
	struct chains *all = self;
	struct work work = { .store = &all->store, .order = in };
	int err = admin_open(all, call);

	if (err)
		return err;
	if (in->action == CHAIN_ACTION_RESUME)
		return recover_resume(all, call, in->account);
	if (in->action == CHAIN_ACTION_SKIP)
		return recover_skip(all, call, in->account);
	do
		err = cell_atomically(call, order_apply, &work);
	while (!err && work.has_more);
	if (!err && in->action == CHAIN_ACTION_REMOVE && !*in->subject)
		err = store_delete_records(&all->store, call, in->account);
	return err;
}

const struct chain_admin_handlers chains_admin = {
	.list = list,
	.list_accounts = list_accounts,
	.set_account = set_account,
	.set_contract = set_contract,
	.change = change,
};

/* ---- cell app remove --data ---- */

static int grant_erase(struct chains *all, struct cell_call *call, const char *account,
		       const char *cell)
{
	const struct chain_order order = { .action = CHAIN_ACTION_REVOKE,
					   .account = account,
					   .subject = cell };
	struct work work = { .store = &all->store, .order = &order };
	const int err = cell_atomically(call, order_apply, &work);

	return err == CELL_NOT_FOUND ? 0 : err;
}

static int grants_erase(struct chains *all, struct cell_call *call,
			const struct chain_account *account, const struct ops_erasure *in,
			struct ops_erased *out)
{
	struct cell_arena *arena = cell_arena(call);
	bool is_used = false;
	int err = 0;

	for (size_t i = 0; !err && i < account->n_cells; i++) {
		const char *cell = account->cells[i];

		if (!erasure_has(in, cell))
			continue;
		is_used = true;
		err = erased_add(call, out,
				 cell_arena_printf(arena, "chain grant %s %s", account->name,
						   cell),
				 NULL);
		if (!err && !in->only_lists)
			err = grant_erase(all, call, account->name, cell);
	}
	if (err || !is_used)
		return err;
	return erased_add(
		call, out, cell_arena_printf(arena, "chain account %s", account->name),
		"its transactions go on, and their references stay used; see `cell chain list`");
}

static int erase(struct cell_call *call, void *self, const struct ops_erasure *in,
		 struct ops_erased *out)
{
	struct chains *all = self;
	struct chain_accounts known;
	int err = erasure_check(call) ?: watch_open_existing(all, call);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	err = store_get_accounts(&all->store, call, &known);
	for (size_t i = 0; !err && i < known.n_accounts; i++)
		err = grants_erase(all, call, &known.accounts[i], in, out);
	return err;
}

const struct ops_eraser_handlers chains_eraser = { .erase = erase };
