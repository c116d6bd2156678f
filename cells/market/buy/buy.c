/*
 * Each round asks as many sellers as the leading answer lacks votes, all at once. So only one
 * answer can reach the needed number. Receipts are signed after the last round.
 */
#include "buy.h"

#include "../account.h"
#include "../budget.h"
#include "../quotes.h"
#include "choice.h"

#include <cell/extend.h>
#include <cell/hook.h>
#include <cell/internal/memory.h>
#include <inttypes.h>
#include <stdlib.h>

#define TIMEOUT_DEFAULT_MS 10000
/* The budget holds a price for ten minutes. */
#define PURCHASE_MAX_MS (UINT64_C(9) * 60 * 1000)
/* Older quotes are renewed in the background; they serve up to the second age. */
#define QUOTES_FRESH_MS 10000
#define QUOTES_STALE_MS 60000
/* A node that has failed is the last choice for so long. */
#define AVOID_NS        UINT64_C(30000000000)
#define BUDGET_PART_MAX 64

/* This process's experience with one method at a node of another mesh. */
struct seller {
	struct seller *next;
	unsigned n_running;
	uint64_t avoid_until_ns;
	char name[]; /* "NODE METHOD" */
};

struct attempt {
	struct seller *seller;
	struct purchase purchase;
	struct cell_branch *branch;
	const char *error;
};

struct buying {
	struct market *market;
	const struct demand *demand;
	const char *budget;
	struct bid *bids;
	struct attempt *attempts; /* one for each bid */
	size_t n_bids, n_attempts;
	const struct bid *winner;
	const char *problem; /* the last one of a seller; or NULL */
};

/* NULL without memory. */
static struct seller *seller_get(struct market *market, const char *name)
{
	const size_t size = strlen(name) + 1;
	struct seller **at = &market->sellers;

	for (; *at; at = &(*at)->next)
		if (strcmp((*at)->name, name) == 0)
			return *at;
	*at = calloc(1, sizeof **at + size);
	if (*at)
		memcpy((*at)->name, name, size);
	return *at;
}

void buy_deinit(struct market *market)
{
	for (struct seller *seller; (seller = market->sellers); free(seller))
		market->sellers = seller->next;
}

/* ---- bids ---- */

int buy_quotes(struct market *market, struct cell_call *call, const struct market_want *want,
	       struct market_candidate_list *ret_list)
{
	if (quotes_get(market, cell_within_ms(call, 1), want, QUOTES_FRESH_MS, ret_list) == 0)
		return 0;
	return quotes_get(market, call, want, QUOTES_STALE_MS, ret_list);
}

static int bid_add(struct buying *it, struct cell_call *call,
		   const struct market_candidate *candidate)
{
	const char *name = cell_arena_printf(cell_arena(call), "%s %s", candidate->node,
					     it->demand->method);
	const struct attempt attempt = {
		.seller = name ? seller_get(it->market, name) : NULL,
		.purchase = { .candidate = candidate,
			      .units = it->demand->units,
			      .input = it->demand->input,
			      .fields = it->demand->fields,
			      .budget = it->budget,
			      .timeout_ms =
				      it->demand->policy->timeout_ms ?: TIMEOUT_DEFAULT_MS },
	};
	struct bid bid = { .mesh = candidate->quote->seller,
			   .price = candidate->quote->price,
			   .rtt_us = candidate->rtt_us };
	struct account account;
	int err;

	if (!attempt.seller)
		return no_memory(cell_error_slot(call), "a seller");
	for (size_t i = 0; i < it->n_bids; i++)
		if (it->attempts[i].seller == attempt.seller && it->bids[i].state != BID_OPEN)
			return 0;
	err = account_get(it->market, call, bid.mesh, &account);
	if (err)
		return err;
	bid.good = account.good;
	bid.wrong = account.wrong;
	return cell_append(call, it->n_attempts, it->attempts, attempt)
		       ?: cell_append(call, it->n_bids, it->bids, bid);
}

static int bids_add(struct buying *it, struct cell_call *call, bool needs_fresh)
{
	const struct market_want want = { .capability = it->demand->policy->capability,
					  .method = it->demand->method };
	struct market_candidate_list list;
	int err;

	if (needs_fresh)
		err = quotes_get(it->market, call, &want, 0, &list);
	else
		err = buy_quotes(it->market, call, &want, &list);
	if (err)
		return err;
	if (!it->problem && list.n_problems)
		it->problem = list.problems[0];
	for (size_t i = 0; i < list.n_candidates; i++) {
		err = bid_add(it, call, &list.candidates[i]);
		if (err)
			return err;
	}
	return 0;
}

/* ---- rounds ---- */

static int attempt_run(struct cell_call *call, void *purchase)
{
	return purchase_run(call, purchase);
}

/* Returns an error only if no other seller would help. */
static int attempt_join(struct buying *it, struct cell_call *call, size_t i)
{
	struct attempt *attempt = &it->attempts[i];
	struct bid *bid = &it->bids[i];
	int err;

	if (attempt->branch)
		err = cell_branch_join(call, attempt->branch);
	else
		err = no_memory(cell_error_slot(call), "a call");
	attempt->seller->n_running--;
	if (err) {
		attempt->error =
			cell_arena_strdup(cell_arena(call), cell_error(call)->text) ?: "";
		purchase_drop(it->market, call, &attempt->purchase);
	}
	if (!err || attempt->purchase.failure == PURCHASE_REFUSED) {
		attempt->seller->avoid_until_ns = 0;
		bid->state = BID_ANSWERED;
		bid->status = err;
		bid->output = attempt->purchase.output;
		return 0;
	}
	if (attempt->purchase.failure != PURCHASE_SELLER_FAILED) {
		bid->state = BID_OPEN;
		return err;
	}
	/* Also if the caller's time is up: else a silent seller would get each short call. */
	attempt->seller->avoid_until_ns = cell_now_ns() + AVOID_NS;
	bid->state = BID_FAILED;
	it->problem = attempt->error;
	return cell_call_is_cancelled(call) ? err : 0;
}

/* No seller works unless the budget has room for all votes of the round. */
static int round_hold(struct buying *it, struct cell_call *call)
{
	const struct purchase *purchases[AGREE_MAX];
	struct claim claim = { .budget = it->budget,
			       .limit = it->demand->policy->budget,
			       .purchases = purchases };
	int err = 0;

	for (size_t i = 0; !err && i < it->n_bids; i++) {
		if (it->bids[i].state != BID_ASKED)
			continue;
		purchases[claim.n_purchases++] = &it->attempts[i].purchase;
		err = purchase_prepare(it->market, call, &it->attempts[i].purchase);
	}
	return err ?: budget_hold(it->market, call, &claim);
}

static void round_add_load(struct buying *it, int change)
{
	for (size_t i = 0; i < it->n_bids; i++)
		if (it->bids[i].state == BID_ASKED)
			it->attempts[i].seller->n_running += (unsigned)change;
}

static int round_run(struct buying *it, struct cell_call *call)
{
	struct cell_error fault = { 0 };
	int err;

	/* Other purchases choose their sellers while this one waits for the budget. */
	round_add_load(it, 1);
	err = round_hold(it, call);
	if (err) {
		round_add_load(it, -1);
		return err;
	}
	for (size_t i = 0; i < it->n_bids; i++) {
		struct attempt *attempt = &it->attempts[i];

		if (it->bids[i].state != BID_ASKED)
			continue;
		attempt->branch = cell_branch_start(call, attempt_run, &attempt->purchase);
	}
	for (size_t i = 0; i < it->n_bids; i++) {
		if (it->bids[i].state != BID_ASKED)
			continue;
		err = attempt_join(it, call, i);
		if (err)
			(void)cell_fail(&fault, err, "%s", it->attempts[i].error);
	}
	if (fault.code)
		return cell_refuse(call, fault.code, "%s", fault.text);
	return 0;
}

/* Until there is a winner, or too few sellers are left. */
static int rounds_run(struct buying *it, struct cell_call *call)
{
	for (;;) {
		const struct bid *leader;
		const size_t n_votes = bids_tally(it->bids, it->n_bids, &leader);
		int err;

		if (n_votes >= it->demand->agree) {
			it->winner = leader;
			return 0;
		}
		for (size_t i = 0; i < it->n_bids; i++) {
			const struct seller *seller = it->attempts[i].seller;

			it->bids[i].n_running = seller->n_running;
			it->bids[i].has_failed_lately =
				cell_now_ns() < seller->avoid_until_ns;
		}
		if (!bids_choose(it->bids, it->n_bids, it->demand->policy,
				 it->demand->agree - n_votes))
			return 0;
		err = round_run(it, call);
		if (err)
			return err;
	}
}

/* Why a seller was of no use. */
static const char *shortage_explain(const struct buying *it, struct cell_arena *arena)
{
	for (size_t i = it->n_bids; i-- > 0;) {
		const char *mesh = it->attempts[i].purchase.candidate->mesh;
		const struct bid *bid = &it->bids[i];

		switch (bid_fit(bid, it->demand->policy)) {
		case BID_DISTRUSTED:
			return cell_arena_printf(
				arena,
				"%s has answered wrongly, until `cell market forgive %s`",
				mesh, mesh);
		case BID_TOO_DEAR:
			return cell_arena_printf(arena,
						 "%s asks %" PRIu64 ", above max_price", mesh,
						 bid->price);
		case BID_TOO_FAR:
			return cell_arena_printf(arena, "%s is %.1f ms away, above latency",
						 mesh, bid->rtt_us / 1e3);
		case BID_FITS: break;
		}
	}
	return "see `cell market find`";
}

static int winner_find(struct buying *it, struct cell_call *call)
{
	const struct demand *demand = it->demand;
	const struct bid *leader;
	int err = bids_add(it, call, false) ?: rounds_run(it, call);

	/* The quotes may be older than a new seller or price. */
	if (!err && !it->winner && it->n_bids)
		err = bids_add(it, call, true) ?: rounds_run(it, call);
	if (err || it->winner)
		return err;
	(void)bids_tally(it->bids, it->n_bids, &leader);
	for (size_t i = 0; i < it->n_bids; i++)
		if (it->bids[i].state == BID_ANSWERED && !bids_agree(&it->bids[i], leader))
			return cell_refuse(
				call, CELL_ABORTED,
				"%s and %s disagree about %s, and too few other sellers are left",
				it->attempts[leader - it->bids].purchase.candidate->mesh,
				it->attempts[i].purchase.candidate->mesh, demand->method);
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "too few sellers of %s (%u needed); %s%s%s", demand->method,
			   demand->agree, shortage_explain(it, cell_arena(call)) ?: "",
			   it->problem ? "; " : "", it->problem ?: "");
}

/* ---- receipts and scores ---- */

int buy_note_wrong(struct market *market, struct cell_call *call,
		   const struct market_candidate *seller)
{
	cell_log(CELL_LOG_WARN, MARKET_CELL, "wrong_answer", "mesh=%s", seller->mesh);
	return account_add(market, call, seller->quote->seller, ACCOUNT_WRONG, 1);
}

/* Each result is paid unless it was outvoted. A lost score does not fail a paid call. */
static int bid_settle(struct buying *it, struct cell_call *call, size_t i)
{
	struct purchase *purchase = &it->attempts[i].purchase;
	const struct bid *bid = &it->bids[i];
	const bool is_outvoted = it->winner && !bids_agree(bid, it->winner);

	if (bid->state == BID_FAILED || (bid->status && is_outvoted))
		(void)account_add(it->market, call, bid->mesh, ACCOUNT_FAILED, 1);
	if (bid->state != BID_ANSWERED || bid->status)
		return 0;
	if (is_outvoted) {
		purchase_drop(it->market, call, purchase);
		(void)buy_note_wrong(it->market, call, purchase->candidate);
		return 0;
	}
	if (it->winner)
		(void)account_add(it->market, call, bid->mesh, ACCOUNT_GOOD, 1);
	return purchase_sign(it->market, call, purchase);
}

static int bids_settle(struct cell_call *call, void *userdata)
{
	struct buying *it = userdata;
	struct cell_error fault = { 0 };

	for (size_t i = 0; i < it->n_bids; i++) {
		const int err = bid_settle(it, call, i);

		if (err)
			(void)cell_fail(&fault, err, "%s", cell_error(call)->text);
	}
	if (fault.code)
		return cell_refuse(call, fault.code, "%s", fault.text);
	return 0;
}

/* ---- one purchase ---- */

static bool is_budget_part(const char *name)
{
	return *name && strlen(name) <= BUDGET_PART_MAX && !strchr(name, '/');
}

/* A cell cannot spend the budget of another. */
static int budget_name(struct cell_call *call, const struct market_policy *policy,
		       const char **ret_name)
{
	const struct cell_peer *caller = cell_call_peer(call);
	const char *program = *caller->cell ? caller->cell : policy->program;

	if (!is_budget_part(program) || !is_budget_part(policy->name))
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"a policy's program and name have 1 to %d bytes, and no '/'",
			BUDGET_PART_MAX);
	*ret_name = cell_arena_printf(cell_arena(call), "%s/%s", program, policy->name);
	return *ret_name ? 0 : no_memory(cell_error_slot(call), "a name");
}

int buy(struct market *market, struct cell_call *call, const struct demand *demand,
	struct bought *ret_bought)
{
	struct buying it = { .market = market, .demand = demand };
	int unpaid;
	int err = policy_check(demand->policy, demand->agree, cell_error_slot(call))
			  ?: budget_name(call, demand->policy, &it.budget);

	if (err)
		return err;
	err = winner_find(&it, cell_within_ms(call, PURCHASE_MAX_MS));
	/* The sellers have worked, also for a caller that has given up. */
	unpaid = cell_call_apart(call, bids_settle, &it);
	if (unpaid || !it.winner)
		return unpaid ?: err;
	if (it.winner->status)
		return cell_refuse(call, it.winner->status, "%s",
				   it.attempts[it.winner - it.bids].error);
	*ret_bought =
		(struct bought){ .output = it.winner->output, .seller = it.winner->mesh };
	return 0;
}
