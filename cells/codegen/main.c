/* codegen: serves Generate. It forks a worker for each call. */
#include "codegen.h"

#include "codegen.cell.h"

#include <cell/cell.h>
#include <cell/macro.h>

int main(void)
{
	struct codegen codegen = { 0 };
	struct cell_call *call = cell_open("codegen");
	int err = cell_serve(call, &codegen_service, &codegen_handlers, &codegen);

	if (!err)
		err = cell_provide_macros(call, &codegen_provider, NULL);
	return cell_exit(call, err ? err : cell_loop_run(call));
}
