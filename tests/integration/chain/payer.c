/* A workflow and a task that pay. */
#include <cell/cell.h>
#include <cell/chain.h>
#include <cell/jobs.h>

[[cell::service("payer")]];

struct [[cell::message]] payout {
	const char *reference;
};

[[jobs::step]] static int pay(struct cell_call *call, const struct payout *in)
{
	const struct cell_chain_address to = { .bytes = { 1 } };
	const struct cell_uint256 wei = { .bytes = { [31] = 5 } };

	return cell_chain_pay(cell_within_ms(call, 5000), NULL, in->reference, to, wei, NULL);
}

[[jobs::task(backoff = "1h")]] static int tip(struct cell_call *call, const struct payout *in)
{
	return pay(call, in);
}

[[jobs::workflow]] static int reward(struct cell_call *call, const struct payout *in)
{
	return pay(call, in);
}
