#include "choice.h"

/* A seller needs so many good answers for each wrong one. */
#define GOOD_PER_WRONG 1000

int policy_check(const struct market_policy *policy, uint32_t agree, struct cell_error *err)
{
	if (!policy || !policy->budget || policy->budget > BUDGET_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a purchase needs a budget of 1 to 10^15 credits");
	if (policy->timeout_ms > TIMEOUT_MAX_MS)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "timeout_ms is at most %d",
				 TIMEOUT_MAX_MS);
	if (agree > AGREE_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "agree is at most %d",
				 AGREE_MAX);
	return 0;
}

enum bid_fit bid_fit(const struct bid *bid, const struct market_policy *policy)
{
	if (bid->wrong > bid->good / GOOD_PER_WRONG)
		return BID_DISTRUSTED;
	if (policy->max_price && bid->price > policy->max_price)
		return BID_TOO_DEAR;
	if (policy->latency_ms && bid->rtt_us > (uint64_t)policy->latency_ms * 1000)
		return BID_TOO_FAR;
	return BID_FITS;
}

static bool mesh_has_vote(const struct bid *bids, size_t n, const char *mesh)
{
	for (size_t i = 0; i < n; i++)
		if ((bids[i].state == BID_ASKED || bids[i].state == BID_ANSWERED) &&
		    strcmp(bids[i].mesh, mesh) == 0)
			return true;
	return false;
}

static bool is_better(const struct bid *a, const struct bid *b)
{
	if (a->has_failed_lately != b->has_failed_lately)
		return b->has_failed_lately;
	if (a->price != b->price)
		return a->price < b->price;
	if (a->n_running != b->n_running)
		return a->n_running < b->n_running;
	return a->rtt_us < b->rtt_us;
}

static struct bid *bids_next(struct bid *bids, size_t n, const struct market_policy *policy)
{
	struct bid *best = NULL;

	for (size_t i = 0; i < n; i++) {
		struct bid *bid = &bids[i];

		if (bid->state != BID_OPEN || bid_fit(bid, policy) != BID_FITS)
			continue;
		if ((!best || is_better(bid, best)) && !mesh_has_vote(bids, n, bid->mesh))
			best = bid;
	}
	return best;
}

bool bids_choose(struct bid *bids, size_t n, const struct market_policy *policy,
		 size_t n_wanted)
{
	for (struct bid *bid; n_wanted && (bid = bids_next(bids, n, policy)); n_wanted--)
		bid->state = BID_ASKED;
	if (!n_wanted)
		return true;
	for (size_t i = 0; i < n; i++)
		if (bids[i].state == BID_ASKED)
			bids[i].state = BID_OPEN;
	return false;
}

bool bids_agree(const struct bid *a, const struct bid *b)
{
	if (a->state != BID_ANSWERED || b->state != BID_ANSWERED)
		return false;
	if (a->status != b->status || a->output.len != b->output.len)
		return false;
	return !a->output.len || memcmp(a->output.at, b->output.at, a->output.len) == 0;
}

size_t bids_tally(const struct bid *bids, size_t n, const struct bid **ret_bid)
{
	size_t most = 0;

	*ret_bid = NULL;
	for (size_t i = 0; i < n; i++) {
		size_t n_votes = 0;

		if (bids[i].state != BID_ANSWERED)
			continue;
		for (size_t k = i; k < n; k++)
			n_votes += bids_agree(&bids[i], &bids[k]);
		if (n_votes > most) {
			most = n_votes;
			*ret_bid = &bids[i];
		}
	}
	return most;
}
