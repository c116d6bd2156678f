#include "market/terms.h"

#include "test.h"

#include <cell/internal/encode.h>

#define NOW_MS UINT64_C(1800000000000)
#define ID     "0123456789abcdef0123456789abcdef"

static struct cell_arena arena;
static const struct parties parties = { .seller = "s", .buyer = "b" };
static const struct market_quote quote = {
	.seller = "s", .buyer = "b", .method = "M", .price = 5, .expires_ms = NOW_MS + 1
};

TEST(two_versions_give_one_quote_at_the_lower_open_price)
{
	const struct market_offer offers[] = {
		{ .program = "p",
		  .method = "M",
		  .capability = "p",
		  .price = 7,
		  .open = true },
		{ .program = "p",
		  .method = "M",
		  .capability = "p",
		  .price = 5,
		  .open = true },
		{ .program = "p", .method = "M", .capability = "p", .price = 1 },
	};
	const struct market_offer_list list = { .n_offers = 3, .offers = offers };
	struct market_quote *quotes;
	size_t n;

	ck_assert_int_eq(quotes_make(&list, &(struct market_want){ 0 }, parties, NOW_MS,
				     &arena, &quotes, &n, NULL),
			 0);
	ck_assert_uint_eq(n, 1);
	ck_assert_uint_eq(quotes->price, 5);
}

TEST(a_quote_is_only_for_its_two_meshes)
{
	const struct cell_bytes bytes = message_encode(&arena, &market_quote_type, &quote);
	const struct market_signed_quote proof = { .n_quote = bytes.len, .quote = bytes.at };
	const struct parties other_buyer = { .seller = "s", .buyer = "x" };
	const struct parties other_seller = { .seller = "x", .buyer = "b" };
	struct market_quote got;

	ck_assert_int_eq(quote_read(&proof, parties, &arena, &got, NULL), 0);
	ck_assert_int_eq(quote_read(&proof, other_buyer, &arena, &got, NULL),
			 CELL_UNAUTHENTICATED);
	ck_assert_int_eq(quote_read(&proof, other_seller, &arena, &got, NULL),
			 CELL_UNAUTHENTICATED);
	ck_assert_int_eq(quote_read(NULL, parties, &arena, &got, NULL), CELL_UNAUTHENTICATED);
}

static int check(const char *id, uint64_t units, uint64_t time_ms, uint64_t now_ms)
{
	const struct market_order order = { .id = id, .units = units, .time_ms = time_ms };

	return order_check(&order, &quote, now_ms, NULL);
}

TEST(an_order_needs_a_live_quote_a_near_time_and_a_bounded_cost)
{
	ck_assert_int_eq(check(ID, 1, NOW_MS - SKEW_MAX_MS, NOW_MS), 0);
	ck_assert_int_eq(check(ID, 1, NOW_MS, NOW_MS + 1), CELL_FAILED_PRECONDITION);
	ck_assert_int_eq(check(ID, 1, NOW_MS - SKEW_MAX_MS - 1, NOW_MS),
			 CELL_FAILED_PRECONDITION);
	ck_assert_int_eq(check(ID, 1, UINT64_MAX, NOW_MS), CELL_FAILED_PRECONDITION);
	ck_assert_int_eq(check(ID "0", 1, NOW_MS, NOW_MS), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(check(ID, UINT64_MAX / 5 + 1, NOW_MS, NOW_MS), CELL_OUT_OF_RANGE);
}

/* Meshes of different releases must make the same bytes. */
TEST(terms_keep_their_encoding)
{
	static const char head[] =
		"\x0a\x20" ID "\x12\1s\x1a\1b\x22\1M\x28\5\x30\1\x38\7\x42\x20\xe3\xb0";
	const struct market_order order = { .id = ID, .units = 1, .time_ms = 7 };
	const struct cell_bytes output = { .at = (const uint8_t *)"abc", .len = 3 };
	struct cell_bytes terms;

	ck_assert_int_eq(terms_write(&order, &quote, output, &arena, &terms, NULL), 0);
	ck_assert_uint_eq(terms.len, 117);
	ck_assert_mem_eq(terms.at, head, sizeof head - 1);
	ck_assert_mem_eq(terms.at + 83, "\x4a\x20\xba\x78", 4);
}

TEST(a_receipt_in_flight_is_no_loss)
{
	const struct market_sum none = { 0 }, one = { .receipts = 1 };
	const struct market_totals empty = { .bought = &none, .sold = &none };
	const struct market_totals seller = { .bought = &none, .sold = &one };
	struct market_totals buyer = { .bought = &one, .sold = &none, .unsent = 1 };

	ck_assert(!totals_show_loss(&empty, &buyer));
	ck_assert(!totals_show_loss(&buyer, &empty));
	ck_assert(!totals_conflict(&buyer, &empty));
	ck_assert(!totals_conflict(&empty, &buyer));
	buyer.unsent = 0;
	ck_assert(totals_conflict(&buyer, &empty));
	ck_assert(!totals_conflict(&seller, &buyer));
	ck_assert(totals_show_loss(&empty, &buyer));
	ck_assert(totals_show_loss(&empty, &seller));
	ck_assert(totals_agree(&buyer, &seller));
	buyer.bought = &(struct market_sum){ .receipts = 1, .checksum = 9 };
	ck_assert(!totals_agree(&buyer, &seller));
	ck_assert(totals_conflict(&seller, &buyer));
}
