/* The program of cell-bft(7). */
#include <cell/cell.h>

[[cell::remote(ledger = "bft")]];

int main(void)
{
	const struct ledger_transfer_request order = { .to = "m3",
						       .amount = 30,
						       .reference = "invoice-7" };
	struct cell_call *call = cell_open("till");
	struct ledger_receipt receipt;

	return cell_exit(call, ledger_transfer(call, &order, &receipt));
}
