/* The cell's tasks: they send unsent receipts, fetch lost ones, and set the health. */
#include "account.h"
#include "budget.h"
#include "catalog.h"
#include "prune.h"
#include "receipts.h"
#include "settle.h"
#include "storage/rentals.h"
#include "sync.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/deployed_mark.h>
#include <cell/internal/due_health.h>
#include <cell/internal/due_worker.h>
#include <cell/internal/foreign.h>
#include <cell/internal/health.h>
#include <dht.cell.h>
#include <inttypes.h>
#include <sys/param.h>

#define PAUSE_FIRST_MS 1000
#define PAUSE_MAX_MS   8000
/* For one attempt to fetch lost receipts, and for the pause between two. */
#define RECOVER_MAX_MS (UINT64_C(3600) * 1000)
/* The sums are compared so long after a trade. */
#define COMPARE_AFTER_MS 60000

typedef int peer_fn(struct market *market, struct cell_call *call, const struct peer *peer);

/* Run FN for each accepted mesh that has an account. Returns the last error. */
static int peers_visit(struct market *market, struct cell_call *call, peer_fn *fn)
{
	const struct account *accounts = NULL;
	struct cell_error last = { 0 };
	struct mesh_state meshes;
	size_t n = 0;
	int err = market_open(market, call) ?: accounts_list(market, call, &accounts, &n);

	if (err || !n)
		return err;
	err = mesh_show(call, &meshes);
	if (err)
		return err;
	if (!*meshes.key)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"this mesh has traded, but its key is gone; see \"A lost holder\" in cell-mesh(1)");
	for (size_t i = 0; i < n; i++) {
		struct peer peer;

		if (meshes_find(&meshes, accounts[i].key, &peer) &&
		    fn(market, call, &peer) < 0)
			last = *cell_error(call);
	}
	return last.code ? cell_refuse(call, last.code, "%s", last.text) : 0;
}

/* ---- unsent receipts, and health ---- */

static int statement_check(struct market *market, struct cell_call *call,
			   const struct peer *peer)
{
	struct market_totals ours, theirs;
	struct account account;
	int err = account_get(market, call, peer->key, &account);

	if (err || !account.differs)
		return err;
	/* Either mesh may have mended it. */
	if (sync_compare(market, call, peer, &ours, &theirs) == 0)
		err = account_get(market, call, peer->key, &account);
	if (err || !account.differs)
		return err;
	return cell_refuse(call, CELL_ABORTED,
			   "the statement of mesh %s differs; run `cell market sync %s`",
			   peer->name, peer->name);
}

static int hold_check(struct market *market, struct cell_call *call, const struct peer *peer)
{
	static const struct due_words words = { .work = "a receipt",
						.release = "cell market release" };
	bool is_held = false;
	uint64_t n = 0;
	int err = unsent_count(market, call, peer->key, &n);

	if (!err && n)
		err = due_queue_is_held(&market->queue, call, "", &is_held);
	return err
		       ?: due_health_check_hold(&words, is_held, due_clock_now(),
						cell_error_slot(call));
}

static int peer_check(struct market *market, struct cell_call *call, const struct peer *peer)
{
	int err = hold_check(market, call, peer);

	if (err)
		return err;
	err = unsent_flush(market, call, peer);
	if (err)
		return cell_wrap(
			cell_error_slot(call), err,
			"receipts wait for mesh %s; if it is gone for good, run `cell mesh revoke %s`",
			peer->name, peer->name);
	err = unsigned_check(market, call, peer->key);
	if (err)
		return cell_wrap(cell_error_slot(call), err,
				 "sales to mesh %s pause; `cell mesh revoke %s` ends them",
				 peer->name, peer->name);
	return statement_check(market, call, peer);
}

static int dht_check(struct cell_call *call)
{
	struct dht_dht_stats stats;
	const int err = dht_stats(call, &stats);

	if (err || *stats.address)
		return err;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "this node is in no DHT; run `cell dht bootstrap ADDRESS` on it");
}

static int searches_check(struct market *market, struct cell_call *call)
{
	const int err = market->has_searched ? dht_check(call) : 0;

	return err ? cell_wrap(cell_error_slot(call), err, "no seller can be found") : 0;
}

static int offers_check(struct market *market, struct cell_call *call)
{
	struct market_offer_list list;
	int err = catalog_list(market, call, "", &list);

	if (err || !list.n_offers)
		return err;
	err = meshes_get(call, &(struct mesh_state){ 0 }) ?: dht_check(call);
	if (err)
		return cell_wrap(cell_error_slot(call), err, "nobody can buy from %s",
				 list.offers[0].program);
	return 0;
}

/* This waits for the ledger. So once all is paid, only a prune causes another look. */
static int old_debts_check(struct market *market, struct cell_call *call)
{
	int err;

	if (market->are_old_debts_paid)
		return 0;
	market->are_old_debts_paid = true; /* first, since a prune may come meanwhile */
	err = peers_visit(market, call, prune_check_debts);
	if (err)
		market->are_old_debts_paid = false;
	return err;
}

static int sweep_once(struct cell_call *call, void *userdata)
{
	struct market *market = userdata;
	int err = market_open(market, call) ?: due_queue_invite_soon(&market->queue, call);

	if (err)
		return err;
	err = unsigned_mend(market, call) ?: budget_holds_mend(market, call);
	if (err)
		return err;
	err = peers_visit(market, call, peer_check) ?: offers_check(market, call);
	if (err)
		return err;
	err = searches_check(market, call) ?: rentals_check(market, call);
	if (err)
		return err;
	return budgets_check(market, call) ?: old_debts_check(market, call);
}

static void sweep_task(struct cell_call *call, void *userdata)
{
	struct market *market = userdata;
	uint64_t pause_ms = PAUSE_FIRST_MS;

	cell_idle_begin(call);
	while (cell_sleep_ms(call, pause_ms) == 0) {
		if (cell_call_apart(call, sweep_once, market) < 0) {
			market->trouble = *cell_error(call);
			cell_set_health(call, market->trouble.text);
			pause_ms = backoff_next(pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS);
			continue;
		}
		market->trouble = (struct cell_error){ 0 };
		cell_set_health(call, NULL);
		pause_ms = PAUSE_FIRST_MS;
		(void)cell_event_wait(call, &market->wake);
	}
	cell_idle_end(call);
}

static const struct cell_table *unsent_open(struct cell_call *call, void *userdata)
{
	struct market *market = userdata;

	return market_open(market, call) == 0 ? market->unsent : NULL;
}

/* Each node watches, so the receipts of a lost node are sent, too. */
static void watch_task(struct cell_call *call, void *userdata)
{
	struct market *market = userdata;

	due_watch(call, unsent_open, market, &market->wake);
}

/* ---- either mesh may have been restored ---- */

static int peer_recover(struct market *market, struct cell_call *call,
			const struct peer *peer)
{
	struct market_totals ours, theirs;
	uint64_t n = 0;
	int err = sync_compare(market, call, peer, &ours, &theirs);

	if (!err && totals_show_loss(&ours, &theirs)) {
		err = sync_fetch(market, cell_within_ms(call, RECOVER_MAX_MS), peer, &n);
		cell_log(CELL_LOG_WARN, "market", "receipts_lost",
			 "mesh=%s fetched=%" PRIu64 " status=%s", peer->name, n,
			 cell_status_name(err));
	}
	if (err || payments_agree(&ours, &theirs))
		return err;
	return settle_count(market, call, peer);
}

static void recover_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct market *market = userdata;
	uint64_t pause_ms = PAUSE_FIRST_MS, retry_ms = PAUSE_FIRST_MS;

	cell_idle_begin(call);
	while (cell_sleep_ms(call, pause_ms) == 0) {
		struct cell_call *waiting = call;

		/* A trade ends this wait. So a mesh that is away delays no other. */
		if (peers_visit(market, call, peer_recover) < 0) {
			retry_ms = backoff_next(retry_ms, PAUSE_FIRST_MS, RECOVER_MAX_MS);
			waiting = cell_within_ms(call, retry_ms);
		} else {
			retry_ms = COMPARE_AFTER_MS;
		}
		pause_ms = 0;
		if (cell_event_wait(waiting, &market->traded) == 0)
			pause_ms = MIN(retry_ms, COMPARE_AFTER_MS);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

/* ---- starting ---- */

static void on_health_ask(struct cell_call *call, void *userdata)
{
	struct market *market = userdata;

	/* The text names partners and budgets, which another mesh must not learn. */
	if (market->trouble.code && foreign_has_prefix(cell_call_peer(call)->node))
		cell_set_health(call, "its owner sees the reason with `cell health market`");
	else
		cell_set_health(call, market->trouble.text);
	/* Neither the gateway nor the DHT announces a change. */
	cell_event_set(&market->wake);
}

static int tasks_start(struct market *market)
{
	int err;

	market->is_enabled = true;
	health_on_ask(market->root, on_health_ask, market);
	err = cell_spawn_task(market->root, sweep_task, market)
		      ?: cell_spawn_task(market->root, watch_task, market);
	if (!err)
		err = cell_spawn_task(market->root, recover_task, market)
			      ?: rentals_start(market);
	if (!err)
		err = due_queue_watch(&market->queue);
	if (err)
		cell_loop_stop(market->root); /* the next instance tries again */
	return err;
}

static int on_open(struct cell_call *call, void *market)
{
	return market_open(market, call);
}

int market_serve_queue(struct market *market)
{
	static const struct cell_own_table table = { DUE_QUEUE_TABLE("cell_market_queue") };

	market->queue = (struct due_queue){ .cell = MARKET_CELL,
					    .root = market->root,
					    .table = &table,
					    .wake = &market->wake,
					    .open = on_open,
					    .userdata = market };
	return due_queue_serve(&market->queue);
}

int market_resume(struct market *market)
{
	return deployed_mark_exists() ? tasks_start(market) : 0;
}

int market_enable(struct market *market, struct cell_call *call)
{
	if (market->is_enabled)
		return 0;
	return deployed_mark_put(cell_error_slot(call)) ?: tasks_start(market);
}

int market_open(struct market *market, struct cell_call *call)
{
	if (accounts_open(market, call) < 0 || receipts_open(market, call) < 0 ||
	    budgets_open(market, call) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "the market has no tables");
	return due_clock_open(market->root, call) ?: market_enable(market, call);
}
