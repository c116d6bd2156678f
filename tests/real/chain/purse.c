/* A cell that pays with a token, and notes its events. */
#include <cell/cell.h>
#include <cell/chain.h>
#include <stdio.h>

[[cell::service("purse")]];
[[chain::contract(token = "token.json")]];

static const struct cell_chain_address payee = { .bytes = { 0xbb } };

struct [[cell::message]] payout {
	const char *reference;
	uint64_t amount, last;
};

struct [[cell::message]] token_log {
	const char *contract;
	size_t n_topics;
	const uint8_t *topics;
	size_t n_data;
	const uint8_t *data;
};

struct [[db::table]] heard {
	[[db::key, db::serial]] uint64_t id;
	uint64_t amount;
};

[[cell::handler]]
static int pay(struct cell_call *call, const struct payout *in)
{
	return token_transfer(call, in->reference, payee, cell_uint256_of(in->amount), NULL);
}

/* One transfer for each amount up to `last`, through the outbox. */
[[cell::handler, db::atomic]]
static int pay_all(struct cell_call *call, const struct payout *in)
{
	int err = 0;

	for (uint64_t amount = in->amount; !err && amount <= in->last; amount++) {
		char reference[32];

		(void)snprintf(reference, sizeof reference, "%" PRIu64, amount);
		err = token_transfer(call, reference, payee, cell_uint256_of(amount), NULL);
	}
	return err;
}

[[cell::handler]]
static int confirm(struct cell_call *call, const struct payout *in)
{
	return token_wait(call, in->reference, NULL);
}

[[cell::handler]]
static int paid(struct cell_call *call, struct payout *out)
{
	struct cell_uint256 balance;

	return token_balance_of(call, payee, &balance)
		       ?: cell_uint256_to_u64(balance, &out->amount);
}

[[stream::subscribe("token-events", retries = 100), db::atomic]]
static int note(struct cell_call *call, const struct token_log *in)
{
	struct token_transfer_event transfer;
	struct heard row = { 0 };
	const int err = token_transfer_event_decode(call, CELL_CHAIN_LOG(in), &transfer)
				?: cell_uint256_to_u64(transfer.value, &row.amount);

	return err ?: heard_insert(call, &row);
}
