/* codegen: serves Generate. It starts itself again as the worker of each call. */
#include "codegen.h"
#include "worker.h"

#include "codegen.cell.h"

#include <cell/cell.h>
#include <string.h>

static int serve(void)
{
	struct codegen codegen = { 0 };
	struct cell_call *call = cell_open("codegen");
	int err = cell_serve(call, &codegen_service, &codegen_handlers, &codegen);

	return cell_exit(call, err ? err : cell_loop_run(call));
}

int main(int argc, char **argv)
{
	return argc == 3 && strcmp(argv[1], WORKER_OPTION) == 0 ? worker_main(argv[2])
								: serve();
}
