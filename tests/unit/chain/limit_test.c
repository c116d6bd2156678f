/* Spending limits, and amounts as people write them. */
#include "chain/limit.h"
#include "chain/record.h"

#include "test.h"

#define HOUR (3600 * CELL_TIME_SECOND)

static struct chain_contract token;
static struct chain_account account;
static struct cell_arena arena;

static void before(void)
{
	cell_arena_init(&arena, 0);
	token = (struct chain_contract){ .name = "token",
					 .address = "0xcc",
					 .token_limit = "100" };
	account = (struct chain_account){
		.name = "key", .limit = "1000", .n_contracts = 1, .contracts = &token
	};
}

static void after(void)
{
	cell_arena_deinit(&arena);
}

TEST_DEFAULTS(.before = before, .after = after);

static int signs(struct chain_record *record, cell_time now)
{
	const int err = limit_permit(&account, record, NULL)
				?: limit_check(&account, record, now, NULL);

	return err ?: limit_count(&account, record, now, &arena, NULL);
}

/* Its fee is 100. */
static struct chain_record payment(const char *wei)
{
	struct chain_record record = record_new(&account, "a", 0);

	record.to = "0xbb";
	record.value = wei;
	record.gas = record.max_fee = 10;
	return record;
}

static int calls(const char *selector, int n_words, unsigned amount)
{
	struct chain_record record = payment("0");

	record.to = "0xcc";
	record.data = cell_arena_printf(&arena, "%s%0*x", selector, 64 * n_words, amount);
	return signs(&record, 0);
}

TEST(counts_value_and_fee_for_at_least_a_day)
{
	struct chain_record first = payment("800"), second = payment("1");

	ck_assert_int_eq(signs(&first, HOUR - 1), 0);
	ck_assert_int_eq(signs(&second, 25 * HOUR - 1), CELL_RESOURCE_EXHAUSTED);
	ck_assert_int_eq(signs(&second, 25 * HOUR), 0);
	ck_assert_uint_eq(account.n_spendings, 1);
}

TEST(a_raise_counts_only_its_difference)
{
	struct chain_record record = payment("800");

	ck_assert_int_eq(signs(&record, 0), 0);
	record.max_fee = 20;
	ck_assert_int_eq(signs(&record, 0), 0);
	record.max_fee = 21;
	ck_assert_int_eq(signs(&record, 0), CELL_RESOURCE_EXHAUSTED);
	record.is_cancelling = true;
	ck_assert_int_eq(signs(&record, 0), 0);
}

TEST(the_largest_value_does_not_wrap_around)
{
	struct chain_record record =
		payment("0xffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff");

	ck_assert_int_eq(signs(&record, 0), CELL_RESOURCE_EXHAUSTED);
}

TEST(a_token_limit_counts_three_functions_and_refuses_all_others)
{
	ck_assert_int_eq(calls("0xa9059cbb", 2, 50), 0);
	ck_assert_int_eq(calls("0x095ea7b3", 2, 30), 0);
	ck_assert_int_eq(calls("0x23b872dd", 3, 21), CELL_RESOURCE_EXHAUSTED);
	ck_assert_int_eq(calls("0x23b872dd", 3, 20), 0);
	ck_assert_int_eq(calls("0xa9059cbb", 3, 0), CELL_PERMISSION_DENIED);
	ck_assert_int_eq(calls("0x39509351", 2, 1), CELL_PERMISSION_DENIED);
	token.token_limit = LIMIT_NONE;
	ck_assert_int_eq(calls("0x39509351", 2, 1), 0);
	token.token_limit = "";
	ck_assert_int_eq(calls("0xa9059cbb", 2, 0), CELL_PERMISSION_DENIED);
	account.n_contracts = 0;
	ck_assert_int_eq(calls("0xa9059cbb", 2, 0), CELL_PERMISSION_DENIED);
}

TEST(reads_whole_amounts_with_their_units)
{
	static const char *const wrong[] = { "",     "ether", "-1",   "1.5", "1,5ether",
					     "1eth", "1e",    "1e99", "0x10" };
	struct cell_uint256 amount;

	ck_assert(amount_parse("0.1ether", &amount));
	ck_assert_str_eq(amount_text(amount, &arena), "100000000000000000");
	ck_assert(amount_parse("2.56e2", &amount));
	ck_assert_str_eq(amount_quantity(amount, &arena), "0x100");
	for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
		ck_assert_msg(!amount_parse(wrong[i], &amount), "%s", wrong[i]);
}
