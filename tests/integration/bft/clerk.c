/* A cell that writes and pays in the ledger. */
#include <cell/cell.h>

[[cell::service("clerk")]];
[[cell::remote(ledger = "bft")]];

[[cell::handler]]
static int note(struct cell_call *call)
{
	const struct ledger_put_request row = { .key = "note" };
	struct ledger_receipt receipt;

	return ledger_put(call, &row, &receipt);
}

[[cell::handler]]
static int pay(struct cell_call *call)
{
	const struct ledger_transfer_request order = { .to = "m3",
						       .amount = 30,
						       .reference = "invoice-7" };
	struct ledger_receipt receipt;

	return ledger_transfer(call, &order, &receipt);
}
