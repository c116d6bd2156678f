/* The edges of numbers and addresses. `make check-chain` compares random ones with ethers. */
#include "test.h"

#include <cell/chain.h>

#define MAX_BUT_LAST                                                                         \
	"11579208923731619542357098500868790785326998466564056403945758400791312963993"
#define HALF "57896044618658097711785492504343953926634992332820282019728792003956564819968"

static char text[CELL_UINT256_TEXT_SIZE];

static struct cell_uint256 number(const char *digits, uint8_t decimals)
{
	struct cell_uint256 result;

	ck_assert_int_eq(cell_uint256_parse(digits, decimals, &result, NULL), 0);
	return result;
}

TEST(arithmetic_fails_and_does_not_wrap)
{
	const struct cell_uint256 max = number(MAX_BUT_LAST "5", 0), half = number(HALF, 0);
	const struct cell_uint256 two = cell_uint256_of(2);
	struct cell_uint256 result = two;
	uint64_t small;

	ck_assert_int_eq(cell_uint256_add(half, half, &result), CELL_OUT_OF_RANGE);
	ck_assert_int_eq(cell_uint256_sub(half, max, &result), CELL_OUT_OF_RANGE);
	ck_assert_int_eq(cell_uint256_mul(half, two, &result), CELL_OUT_OF_RANGE);
	ck_assert_int_eq(cell_uint256_div(two, cell_uint256_of(0), &result, NULL),
			 CELL_OUT_OF_RANGE);
	ck_assert_int_eq(cell_uint256_to_u64(number("0x10000000000000000", 0), &small),
			 CELL_OUT_OF_RANGE);
	ck_assert_int_eq(cell_uint256_compare(result, two), 0);
	ck_assert_int_eq(cell_uint256_div(max, cell_uint256_of(10), &result, NULL), 0);
	ck_assert_str_eq(cell_uint256_format(result, 0, text), MAX_BUT_LAST);
}

TEST(units_are_exact)
{
	static const char *const wrong[] = { NULL, "",   "-1",  "+1",  " 1",    "1 ",   "1,5",
					     "1.", ".5", "1e3", "0x1", "1.2.3", "0.001" };
	struct cell_uint256 result;

	ck_assert_str_eq(cell_uint256_format(number("1.50", CELL_ETHER), CELL_GWEI, text),
			 "1500000000");
	ck_assert_str_eq(cell_uint256_format(number("50.00", 0), 4, text), "0.005");
	ck_assert_int_eq(cell_uint256_parse(MAX_BUT_LAST "6", 0, &result, NULL),
			 CELL_OUT_OF_RANGE);
	ck_assert_int_eq(cell_uint256_parse("1", 78, &result, NULL), CELL_OUT_OF_RANGE);
	for (size_t i = 0; i < COUNT(wrong); i++)
		ck_assert_int_eq(cell_uint256_parse(wrong[i], 2, &result, NULL),
				 CELL_INVALID_ARGUMENT);
}

TEST(signed_numbers_reach_one_further_down)
{
	struct cell_int256 result;

	ck_assert_int_eq(cell_int256_parse(HALF, 0, &result, NULL), CELL_OUT_OF_RANGE);
	ck_assert_int_eq(cell_int256_parse("-" HALF, 0, &result, NULL), 0);
	ck_assert_str_eq(cell_int256_format(result, 0, text), "-" HALF);
	ck_assert_str_eq(cell_int256_format(cell_int256_of(-15), 1, text), "-1.5");
	ck_assert_uint_eq(strlen(cell_int256_format(result, 255, text)), sizeof text - 1);
}

TEST(an_address_in_mixed_case_needs_its_checksum)
{
	struct cell_chain_address address;
	struct cell_error err;

	ck_assert_int_eq(
		cell_chain_address_parse("0x7e5f4552091a69125d5dfcb7b8c2659029395bdf",
					 &address, &err),
		0);
	ck_assert_str_eq(cell_chain_address_format(address, text),
			 "0x7E5F4552091A69125d5DfCb7b8C2659029395Bdf");
	text[2] = '8';
	ck_assert_int_lt(cell_chain_address_parse(text, &address, &err), 0);
	ck_assert_has(err.text, "wrong checksum");
	ck_assert_int_lt(cell_chain_address_parse("0x7e5f", &address, &err), 0);
	ck_assert_has(err.text, "40 hexadecimal digits");
}
