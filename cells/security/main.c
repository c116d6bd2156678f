/* security: the keys of personal data. See cell-security(8). */
#include "macros.h"

#include <cell/cell.h>

int main(void)
{
	struct cell_call *call = cell_open("security");

	return cell_exit(call,
			 cell_provide_kit(call, &security_kit, NULL) ?: cell_loop_run(call));
}
