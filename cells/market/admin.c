/* The service Admin. */
#include "account.h"
#include "budget.h"
#include "catalog.h"
#include "prune.h"
#include "quotes.h"
#include "receipts.h"
#include "services.h"
#include "settle.h"
#include "sync.h"

#include <cell/internal/identity.h>
#include <cell/internal/memory.h>
#include <cell/internal/owner.h>

#define LIST_DEFAULT 100

int owner_begin(struct market *market, struct cell_call *call)
{
	return owner_check(call) ?: market_open(market, call);
}

/* A revoked mesh has no name, so NAME may be any key. */
static int key_of(struct cell_call *call, const char *name, const char **ret_key)
{
	struct peer peer = { .key = name };
	uint8_t key[IDENTITY_KEY_SIZE];
	int err = 0;

	if (identity_parse(key, name, NULL) < 0)
		err = peer_get(call, name, &peer);
	*ret_key = peer.key;
	return err;
}

static int list_offers(struct cell_call *call, void *market, struct market_offer_list *out)
{
	return owner_check(call) ?: catalog_list(market, call, "", out);
}

static int find(struct cell_call *call, void *market, const struct market_want *in,
		struct market_candidate_list *out)
{
	return owner_check(call) ?: quotes_get(market, call, in, 0, out);
}

/* ---- statements ---- */

static int line_compare(struct market *market, struct cell_call *call,
			struct market_statement_line *line)
{
	struct market_totals ours, theirs;
	struct peer peer;
	int err = peer_get(call, line->key, &peer);

	if (err)
		return err;
	line->mesh = peer.name;
	err = sync_compare(market, call, &peer, &ours, &theirs);
	if (err)
		return err;
	if (totals_agree(&ours, &theirs) && payments_agree(&ours, &theirs)) {
		line->check = MARKET_STATEMENT_LINE_CHECK_AGREES;
		return 0;
	}
	line->check = MARKET_STATEMENT_LINE_CHECK_DIFFERS;
	return cell_refuse(
		call, CELL_ABORTED,
		"it has other sums; if no call is in flight, run `cell market sync %s`",
		peer.name);
}

static int line_add(struct market *market, struct cell_call *call, const char *key,
		    struct market_statement *out)
{
	struct market_statement_line line = { .mesh = key, .key = key };
	struct market_totals totals;
	struct account account;
	int err;

	if (line_compare(market, call, &line) < 0)
		line.problem = cell_arena_strdup(cell_arena(call), cell_error(call)->text);
	err = account_get(market, call, key, &account)
		      ?: account_totals(call, &account, &totals);
	if (err)
		return err;
	/* Without a ledger the stored sum stands. The line says that it is not checked. */
	if (!line.check && account.sold > account.received)
		(void)settle_find_received(call, key, &account.received);
	line.bought = totals.bought;
	line.sold = totals.sold;
	if (account.served > account.sold)
		line.unsigned_credits = account.served - account.sold;
	line.paid = account.paid;
	line.received = account.received;
	line.balance = account_balance(&account);
	line.has_limit = account.has_debt_limit;
	line.limit = account.debt_limit;
	return cell_append(call, out->n_meshes, out->meshes, line);
}

static int get_statement(struct cell_call *call, void *market,
			 const struct market_selection *in, struct market_statement *out)
{
	const struct account *accounts;
	const char *key;
	size_t n;
	int err = owner_begin(market, call);

	if (err)
		return err;
	if (*in->name)
		return key_of(call, in->name, &key) ?: line_add(market, call, key, out);
	err = accounts_list(market, call, &accounts, &n);
	for (size_t i = 0; !err && i < n; i++)
		err = line_add(market, call, accounts[i].key, out);
	return err;
}

static int list_receipts(struct cell_call *call, void *market,
			 const struct market_selection *in, struct market_receipt_list *out)
{
	const char *key = NULL;
	const int err = owner_begin(market, call) ?: key_of(call, in->name, &key);

	if (err)
		return err;
	return receipts_list(market, cell_page(call, in->limit ?: LIST_DEFAULT, NULL, NULL),
			     key, out);
}

static int books_mend(struct market *market, struct cell_call *call, const struct peer *peer,
		      struct market_synced *out)
{
	struct market_totals ours, theirs;
	int err = sync_compare(market, call, peer, &ours, &theirs);

	if (err)
		return err;
	if (!totals_agree(&ours, &theirs))
		err = sync_send(market, call, peer, &out->sent)
			      ?: sync_fetch(market, call, peer, &out->fetched);
	if (err || payments_agree(&ours, &theirs))
		return err;
	return settle_count(market, call, peer);
}

static int books_check(struct market *market, struct cell_call *call, const struct peer *peer)
{
	struct market_totals ours, theirs;
	struct account account;
	const int err = sync_compare(market, call, peer, &ours, &theirs)
				?: account_get(market, call, peer->key, &account);

	if (err || !account.differs)
		return err;
	return cell_refuse(
		call, CELL_ABORTED,
		"the statements still differ; ask the owner of %s for its statement",
		peer->name);
}

static int sync_with(struct cell_call *call, void *market, const struct market_selection *in,
		     struct market_synced *out)
{
	struct peer peer;
	const int err = owner_begin(market, call) ?: peer_get(call, in->name, &peer);

	if (err)
		return err;
	return books_mend(market, call, &peer, out) ?: books_check(market, call, &peer);
}

static int prune(struct cell_call *call, void *market, const struct market_selection *in,
		 struct market_pruned *out)
{
	struct peer peer;
	const int err = owner_begin(market, call) ?: peer_get(call, in->name, &peer);

	return err ?: prune_receipts(market, call, &peer, out);
}

static int set_limit(struct cell_call *call, void *market, const struct market_debt_limit *in)
{
	const char *key = NULL;
	const int err = owner_begin(market, call) ?: key_of(call, in->mesh, &key);

	if (err)
		return err;
	return account_set_limit(market, call, key, in->has_credits ? &in->credits : NULL);
}

static int settle(struct cell_call *call, void *market, const struct market_selection *in,
		  struct market_settlement *out)
{
	struct peer peer;
	const int err = owner_begin(market, call) ?: peer_get(call, in->name, &peer);

	return err ?: settle_pay(market, call, &peer, out);
}

/* ---- scores and budgets ---- */

static int list_scores(struct cell_call *call, void *market, struct market_score_list *out)
{
	const struct account *accounts = NULL;
	struct mesh_state meshes;
	size_t n = 0;
	int err = owner_begin(market, call) ?: accounts_list(market, call, &accounts, &n);

	if (!err && n)
		err = mesh_show(call, &meshes);
	for (size_t i = 0; !err && i < n; i++) {
		const struct account *it = &accounts[i];
		struct market_score score = { .mesh = it->key,
					      .good = it->good,
					      .failed = it->failed,
					      .wrong = it->wrong };
		struct peer peer;

		if (meshes_find(&meshes, it->key, &peer))
			score.mesh = peer.name;
		if (it->good || it->failed || it->wrong)
			err = cell_append(call, out->n_scores, out->scores, score);
	}
	return err;
}

static int reset_score(struct cell_call *call, void *market,
		       const struct market_selection *in)
{
	const char *key = NULL;
	const int err = owner_begin(market, call) ?: key_of(call, in->name, &key);

	return err ?: account_reset_score(market, call, key);
}

static int list_budgets(struct cell_call *call, void *market, struct market_budget_list *out)
{
	return owner_begin(market, call) ?: budgets_list(market, call, out);
}

static int reset_budget(struct cell_call *call, void *market,
			const struct market_selection *in)
{
	return owner_begin(market, call) ?: budget_refill(market, call, in->name);
}

const struct market_admin_handlers market_for_owner = {
	.list_offers = list_offers,
	.find = find,
	.get_statement = get_statement,
	.list_receipts = list_receipts,
	.sync = sync_with,
	.prune = prune,
	.settle = settle,
	.set_limit = set_limit,
	.list_scores = list_scores,
	.reset_score = reset_score,
	.list_budgets = list_budgets,
	.reset_budget = reset_budget,
};
