/* One purchase for a program: it asks sellers until enough of them agree, and pays them. */
#pragma once

#include "../fields.h"
#include "../state.h"

#include <market.cell.h>

struct demand {
	const struct market_policy *policy; /* as the caller sent it */
	const char *method;
	struct cell_bytes input;
	struct fields fields;
	uint64_t units;
	uint32_t agree;
};

struct bought {
	struct cell_bytes output;
	const char *seller; /* the key of one mesh that has given it */
};

/* For the caller of the handler CALL. The errors are those of Market.Buy. */
int buy(struct market *market, struct cell_call *call, const struct demand *demand,
	struct bought *ret_bought);

/* Recent quotes. It waits for a search only if there are none. */
int buy_quotes(struct market *market, struct cell_call *call, const struct market_want *want,
	       struct market_candidate_list *ret_list);

/* Count a wrong answer of SELLER, and log it. */
int buy_note_wrong(struct market *market, struct cell_call *call,
		   const struct market_candidate *seller);

void buy_deinit(struct market *market);
