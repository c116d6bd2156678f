#include "terms.h"

#include "offer.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <inttypes.h>
#include <sodium.h>

/* Of a quote or of terms. A manifest's tags may take 2 KiB. */
#define SIGNED_MAX_BYTES 4096

static int signed_decode(const struct cell_message_type *type, struct cell_bytes bytes,
			 struct cell_arena *arena, void *message, struct cell_error *err)
{
	if (!bytes.len || bytes.len > SIGNED_MAX_BYTES)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a %s has 1 to %d bytes, not %zu", type->name,
				 SIGNED_MAX_BYTES, bytes.len);
	return message_decode(arena, type, bytes, message, err);
}

/* ---- quotes ---- */

static size_t quote_position(const struct market_quote *quotes, size_t n,
			     const struct market_offer *offer)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(quotes[i].program, offer->program) == 0 &&
		    strcmp(quotes[i].method, offer->method) == 0)
			return i;
	return n;
}

int quotes_make(const struct market_offer_list *offers, const struct market_want *want,
		struct parties parties, uint64_t now_ms, struct cell_arena *arena,
		struct market_quote **ret_quotes, size_t *ret_n, struct cell_error *err)
{
	struct market_quote *quotes = cell_arena_calloc(arena, OFFERS_MAX, sizeof *quotes);
	size_t n = 0;

	if (!quotes)
		return no_memory(err, "quotes");
	for (size_t i = 0; i < offers->n_offers && n < OFFERS_MAX; i++) {
		const struct market_offer *offer = &offers->offers[i];
		const size_t at = quote_position(quotes, n, offer);

		if (!offer->open || !want_matches(want, offer->method, offer->capability))
			continue;
		if (at == n)
			n++;
		else if (quotes[at].price <= offer->price)
			continue;
		quotes[at] = (struct market_quote){
			.seller = parties.seller,
			.buyer = parties.buyer,
			.program = offer->program,
			.method = offer->method,
			.capability = offer->capability,
			.price = offer->price,
			.expires_ms = now_ms + QUOTE_VALID_MS,
		};
	}
	*ret_quotes = quotes;
	*ret_n = n;
	return 0;
}

int quote_read(const struct market_signed_quote *proof, struct parties parties,
	       struct cell_arena *arena, struct market_quote *ret_quote,
	       struct cell_error *err)
{
	struct market_quote quote = { 0 };
	int r;

	if (!proof)
		return cell_fail(err, CELL_UNAUTHENTICATED, "the order has no quote");
	r = signed_decode(&market_quote_type,
			  (struct cell_bytes){ .at = proof->quote, .len = proof->n_quote },
			  arena, &quote, err);
	if (r < 0)
		return r;
	if (strcmp(quote.seller, parties.seller) != 0 ||
	    strcmp(quote.buyer, parties.buyer) != 0)
		return cell_fail(err, CELL_UNAUTHENTICATED,
				 "the quote is between other meshes");
	if (quote.price > PRICE_MAX)
		return cell_fail(err, CELL_OUT_OF_RANGE, "a price is at most %d credits",
				 PRICE_MAX);
	*ret_quote = quote;
	return 0;
}

static int candidate_compare(const void *a, const void *b)
{
	const struct market_candidate *x = a, *y = b;

	if (x->quote->price != y->quote->price)
		return x->quote->price < y->quote->price ? -1 : 1;
	if (x->rtt_us != y->rtt_us)
		return x->rtt_us < y->rtt_us ? -1 : 1;
	return strcmp(x->node, y->node);
}

void candidates_sort(struct market_candidate *candidates, size_t n)
{
	if (n)
		qsort(candidates, n, sizeof *candidates, candidate_compare);
}

/* ---- orders and terms ---- */

int cost_of(uint64_t price, uint64_t units, uint64_t *ret_cost, struct cell_error *err)
{
	uint64_t cost;

	if (__builtin_mul_overflow(price, units, &cost) || cost > COST_MAX)
		return cell_fail(err, CELL_OUT_OF_RANGE,
				 "a receipt is for at most %" PRIu64 " credits", COST_MAX);
	*ret_cost = cost;
	return 0;
}

static int id_check(const char *id, struct cell_error *err)
{
	if (strspn(id, "0123456789abcdef") != RECEIPT_ID_LEN || id[RECEIPT_ID_LEN])
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a receipt's id has %d hexadecimal digits", RECEIPT_ID_LEN);
	return 0;
}

int order_check(const struct market_order *order, const struct market_quote *quote,
		uint64_t now_ms, struct cell_error *err)
{
	if (quote->expires_ms <= now_ms)
		return cell_fail(err, CELL_FAILED_PRECONDITION, "the quote has expired");
	if (order->time_ms > now_ms + SKEW_MAX_MS || order->time_ms + SKEW_MAX_MS < now_ms)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"the clocks of buyer and seller differ by more than 10 minutes");
	return id_check(order->id, err)
		       ?: cost_of(quote->price, order->units, &(uint64_t){ 0 }, err);
}

int terms_write(const struct market_order *order, const struct market_quote *quote,
		struct cell_bytes output, struct cell_arena *arena,
		struct cell_bytes *ret_terms, struct cell_error *err)
{
	uint8_t input_hash[crypto_hash_sha256_BYTES], output_hash[crypto_hash_sha256_BYTES];
	const struct market_terms terms = {
		.id = order->id,
		.seller = quote->seller,
		.buyer = quote->buyer,
		.method = quote->method,
		.price = quote->price,
		.units = order->units,
		.time_ms = order->time_ms,
		.n_input_hash = sizeof input_hash,
		.input_hash = input_hash,
		.n_output_hash = sizeof output_hash,
		.output_hash = output_hash,
	};

	crypto_hash_sha256(input_hash, order->input, order->n_input);
	crypto_hash_sha256(output_hash, output.at, output.len);
	*ret_terms = message_encode(arena, &market_terms_type, &terms);
	return ret_terms->at ? 0 : no_memory(err, "a receipt");
}

int terms_read(const struct market_receipt *receipt, struct cell_arena *arena,
	       struct market_terms *ret_terms, struct cell_error *err)
{
	const struct cell_bytes bytes = { .at = receipt->terms, .len = receipt->n_terms };
	const int r = signed_decode(&market_terms_type, bytes, arena, ret_terms, err);

	if (r < 0)
		return r;
	return id_check(ret_terms->id, err)
		       ?: cost_of(ret_terms->price, ret_terms->units, &(uint64_t){ 0 }, err);
}

/* ---- sums ---- */

uint32_t receipt_checksum(const struct market_receipt *receipt)
{
	uint8_t hash[crypto_hash_sha256_BYTES];

	crypto_hash_sha256(hash, receipt->terms, receipt->n_terms);
	return (uint32_t)((hash[0] & 0x7f) << 24 | hash[1] << 16 | hash[2] << 8 | hash[3]);
}

static bool sums_agree(const struct market_sum *a, const struct market_sum *b)
{
	return a->receipts == b->receipts && a->credits == b->credits &&
	       a->checksum == b->checksum;
}

bool totals_agree(const struct market_totals *ours, const struct market_totals *theirs)
{
	return sums_agree(ours->bought, theirs->sold) &&
	       sums_agree(ours->sold, theirs->bought);
}

bool payments_agree(const struct market_totals *ours, const struct market_totals *theirs)
{
	return ours->paid == theirs->received && ours->received == theirs->paid;
}

/* A buyer stores each receipt before the seller does. */
bool totals_show_loss(const struct market_totals *ours, const struct market_totals *theirs)
{
	return theirs->sold->receipts > ours->bought->receipts ||
	       theirs->bought->receipts > ours->sold->receipts + theirs->unsent;
}

bool totals_conflict(const struct market_totals *earlier, const struct market_totals *later)
{
	if (earlier->sold->receipts == later->bought->receipts &&
	    !sums_agree(earlier->sold, later->bought))
		return true;
	return totals_show_loss(later, earlier);
}
