/* Calls Book.sol. The contract `token` has the wrong ABI here. */
#include <string.h>

[[cell::service("purse")]];
[[chain::contract(order_book = "Book_sol_Book.abi", token = "wrong.json")]];

struct [[cell::message]] said {
	const char *text;
};

static void expect(struct cell_call *call, int err, int code, const char *text)
{
	cell_assert(err == code && strstr(cell_error(call)->text, text));
}

[[cell::handler]] static int reads(struct cell_call *call, const struct said *)
{
	struct order_book_order orders[] = { { 0 }, { -21, { { "a", "é" } } } };
	struct order_book_order_list list = { .n = 2, .items = orders };
	struct order_book_too_low_error low;
	struct order_book_last_result last;
	struct cell_chain_setup setup;
	int err = order_book_describe(call, &setup) ?: order_book_last(call, list, &last);

	if (err)
		return err;
	cell_assert(last.count == 2 && last.order.tick == -42);
	cell_assert(strcmp(last.order.notes.items[1], "é") == 0);

	orders[1].tick = -101;
	expect(call, order_book_last(call, list, &last), CELL_FAILED_PRECONDITION,
	       "order_book reverted: TooLow(order=(tick=-101, notes=[a, ");
	cell_assert(order_book_too_low_error_decode(call, cell_chain_revert(call), &low) ==
		    0);
	cell_assert(memcmp(&low.sender, &setup.account, sizeof low.sender) == 0);

	orders[1].tick = 1 << 23;
	expect(call, order_book_last(call, list, &last), CELL_OUT_OF_RANGE,
	       "last: orders: item 1: tick: ");
	cell_assert(cell_chain_revert(call).len == 0);

	list.n = 0;
	expect(call, order_book_last(call, list, &last), CELL_FAILED_PRECONDITION,
	       "the book is empty");
	expect(call, token_decimals(call, &(bool){ 0 }), CELL_DATA_LOSS,
	       "does not fit the ABI");
	return 0;
}

[[cell::handler]] static int sends(struct cell_call *call, const struct said *in)
{
	const struct cell_uint256 wei = cell_uint256_of(7);
	struct cell_chain_address payee;
	struct chain_receipt receipt;
	uint64_t balance;
	int err;

	expect(call, order_book_fund(call, "", wei, NULL), CELL_INVALID_ARGUMENT,
	       "needs a reference");
	expect(call, order_book_fund_uint8(call, "zero", wei, 0, NULL),
	       CELL_FAILED_PRECONDITION, "division by zero");
	cell_assert(order_book_find(call, "zero", &receipt) == 0 &&
		    receipt.state == CHAIN_STATE_REFUSED);

	err = order_book_fund(call, "fund", wei, NULL)
		      ?: order_book_wait(call, "fund", &receipt);
	if (err)
		return err;
	cell_assert(receipt.state == CHAIN_STATE_CONFIRMED);
	cell_assert(order_book_fund_simulate(call, wei, &balance) == 0 && balance == 14);

	cell_assert(cell_chain_address_parse(in->text, &payee, NULL) == 0);
	return cell_chain_pay(call, NULL, "plain", payee, wei, NULL)
		       ?: cell_chain_wait(call, NULL, "plain", NULL);
}
