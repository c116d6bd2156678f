/* Quotes and the terms of receipts: all their rules but the signatures. Pure. */
#pragma once

#include <cell/codec.h>
#include <market_admin.cell.h>

#define RECEIPT_ID_LEN 32
/* Of one receipt. Millions of these still fit a sum. */
#define COST_MAX       UINT64_C(1000000000000)
#define QUOTE_VALID_MS (UINT64_C(5) * 60 * 1000)
/* The clocks of two meshes may differ by so much. */
#define SKEW_MAX_MS (UINT64_C(10) * 60 * 1000)

/* The purposes of signatures. */
#define SIGNED_QUOTE    "market quote"
#define SIGNED_SALE     "market sale"
#define SIGNED_PURCHASE "market purchase"

/* The keys of two meshes. */
struct parties {
	const char *seller, *buyer;
};

/* Results live in ARENA. Each function returns 0, or an error in ERR. */

/* The seller's quotes for WANT: the lowest price of each open method among OFFERS. */
int quotes_make(const struct market_offer_list *offers, const struct market_want *want,
		struct parties parties, uint64_t now_ms, struct cell_arena *arena,
		struct market_quote **ret_quotes, size_t *ret_n, struct cell_error *err);

/* PROOF may be NULL. CELL_UNAUTHENTICATED if it is between other meshes. */
int quote_read(const struct market_signed_quote *proof, struct parties parties,
	       struct cell_arena *arena, struct market_quote *ret_quote,
	       struct cell_error *err);

/* The cheapest first, and then the nearest. */
void candidates_sort(struct market_candidate *candidates, size_t n);

int cost_of(uint64_t price, uint64_t units, uint64_t *ret_cost, struct cell_error *err);

/* The seller's checks before it works. */
int order_check(const struct market_order *order, const struct market_quote *quote,
		uint64_t now_ms, struct cell_error *err);

/* The bytes that both sign. */
int terms_write(const struct market_order *order, const struct market_quote *quote,
		struct cell_bytes output, struct cell_arena *arena,
		struct cell_bytes *ret_terms, struct cell_error *err);
/* After this, price times units is at most COST_MAX. */
int terms_read(const struct market_receipt *receipt, struct cell_arena *arena,
	       struct market_terms *ret_terms, struct cell_error *err);

uint32_t receipt_checksum(const struct market_receipt *receipt);

/* Both have all their sums. */
bool totals_agree(const struct market_totals *ours, const struct market_totals *theirs);
bool payments_agree(const struct market_totals *ours, const struct market_totals *theirs);
/* Whether we have lost receipts. OURS must be the later reading. */
bool totals_show_loss(const struct market_totals *ours, const struct market_totals *theirs);
/* Whether calls in flight cannot explain the receipts of two meshes, read in this order. */
bool totals_conflict(const struct market_totals *earlier, const struct market_totals *later);
