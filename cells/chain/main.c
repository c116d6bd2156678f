/* chain: calls contracts on Ethereum, and has each transaction mined once. */
#include "macros/macros.h"

#include <cell/cell.h>

int main(void)
{
	struct cell_call *call = cell_open("chain");

	return cell_exit(call, cell_provide_macros(call, &chain_provider, NULL)
				       ?: cell_loop_run(call));
}
