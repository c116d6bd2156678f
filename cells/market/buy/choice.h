/* Which seller to ask next, and which answer to accept. Pure. */
#pragma once

#include <cell/codec.h>
#include <market.cell.h>

#define AGREE_MAX      5
#define TIMEOUT_MAX_MS 120000
#define BUDGET_MAX     1000000000000000

/* 0 or CELL_INVALID_ARGUMENT. POLICY may be NULL. */
int policy_check(const struct market_policy *policy, uint32_t agree, struct cell_error *err);

enum bid_state { BID_OPEN, BID_ASKED, BID_FAILED, BID_ANSWERED };

/* One quote, and its fate in one purchase. */
struct bid {
	const char *mesh; /* the seller's key */
	uint64_t price;
	uint32_t rtt_us;
	uint64_t good, wrong; /* the mesh's score */
	unsigned n_running;   /* our calls at its node */
	bool has_failed_lately;

	enum bid_state state;
	int status; /* of an answer: 0, or the error of the seller's handler */
	struct cell_bytes output;
};

enum bid_fit { BID_FITS, BID_TOO_DEAR, BID_TOO_FAR, BID_DISTRUSTED };

enum bid_fit bid_fit(const struct bid *bid, const struct market_policy *policy);

/*
 * Make the N_WANTED best bids BID_ASKED; none is before. They fit, and each is of a mesh that
 * has no vote yet. If there are too few, it changes nothing and returns false.
 */
bool bids_choose(struct bid *bids, size_t n, const struct market_policy *policy,
		 size_t n_wanted);

/* Whether both have answered, with the same bytes or the same error. */
bool bids_agree(const struct bid *a, const struct bid *b);

/* The votes of the most frequent answer. *RET_BID has given it; NULL without any answer. */
size_t bids_tally(const struct bid *bids, size_t n, const struct bid **ret_bid);
