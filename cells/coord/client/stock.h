/*
 * One process's share of a rate limit: the permits that coord has lent it, or coord's last
 * refusal. Both hold only for the time that coord names. Pure.
 */
#pragma once

#include <coord.cell.h>
#include <sys/param.h>

#define MS_NS UINT64_C(1000000)

/* A process asks for the permits of so much time. */
#define STOCK_AHEAD_NS (50 * MS_NS)
#define BATCH_GROWTH   4

/*
 * The permits for AHEAD_NS, if USED have lasted LASTED_NS. At least 1. A few calls in a row
 * prove little, so it grows beyond the LAST size only to BATCH_GROWTH times USED.
 */
static inline uint32_t batch_size(uint32_t last, uint32_t used, uint64_t lasted_ns,
				  uint64_t ahead_ns)
{
	uint64_t at_pace = used * ahead_ns / MAX(lasted_ns, 1);
	uint64_t most = MAX(last, (uint64_t)used * BATCH_GROWTH);

	return (uint32_t)MIN(MAX(MIN(at_pace, most), 1), UINT32_MAX);
}

/* Zero it to begin. Times are of one monotonic clock. */
struct stock {
	uint64_t until_ns;
	uint32_t permits;
	bool is_refused;
	uint64_t loan; /* this and LENT: of the loan, until it is ended */
	uint32_t lent;
	uint32_t renew_below; /* permits; 0 = do not renew */
	uint64_t renew_ns;    /* or from then on */
	uint32_t wanted;      /* in the last request */
	uint32_t calls;       /* since FILLED_NS, also refused ones */
	uint64_t filled_ns;
};

enum stock_verdict { STOCK_ADMIT, STOCK_REFUSE, STOCK_DRAW };

/* Decide on one call. After STOCK_DRAW coord decides: end the loan, ask, send, and fill. */
static inline enum stock_verdict stock_take(struct stock *stock, uint64_t now_ns)
{
	if (now_ns >= stock->until_ns || !(stock->permits || stock->is_refused))
		return STOCK_DRAW;
	stock->calls++;
	if (stock->is_refused)
		return STOCK_REFUSE;
	stock->permits--;
	return STOCK_ADMIT;
}

/*
 * After STOCK_ADMIT. True once, when half of the loan or of its time is gone: ask and send.
 * If the reply has a loan, end this one and fill.
 */
static inline bool stock_wants_renewal(struct stock *stock, uint64_t now_ns)
{
	if (!stock->renew_below ||
	    (stock->permits >= stock->renew_below && now_ns < stock->renew_ns))
		return false;
	stock->renew_below = 0;
	return true;
}

/* Move the loan into REQUEST. If that is lost, so are the unused permits. */
static inline void stock_end_loan(struct stock *stock, struct coord_draw_request *request)
{
	request->loan = stock->loan;
	request->lent = stock->lent;
	request->unused = stock->permits;
	stock->loan = 0;
	stock->lent = stock->permits = 0;
}

/* Set what REQUEST wants. Renewals shrink slowly, because load comes in bursts. */
static inline void stock_ask(struct stock *stock, struct coord_draw_request *request,
			     uint64_t now_ns)
{
	uint32_t least = request->renews ? stock->wanted / 8 * 7 : 0;
	uint32_t at_pace = batch_size(stock->wanted, stock->calls, now_ns - stock->filled_ns,
				      STOCK_AHEAD_NS);

	stock->wanted = MAX(at_pace, least);
	request->wanted = stock->wanted;
}

/* Time counts from SENT_NS, so a reply that is read late is worth less, never more. */
static inline void stock_fill(struct stock *stock, const struct coord_drawn *drawn,
			      uint64_t sent_ns, uint64_t now_ns)
{
	*stock = (struct stock){
		.until_ns = sent_ns + drawn->valid_ns,
		.permits = drawn->lent,
		.is_refused = !drawn->admitted && !drawn->lent,
		.loan = drawn->loan,
		.lent = drawn->lent,
		.renew_below = drawn->renewable ? drawn->lent / 2 : 0,
		.renew_ns = sent_ns + drawn->valid_ns / 2,
		.wanted = stock->wanted,
		.calls = 1,
		.filled_ns = now_ns,
	};
}
