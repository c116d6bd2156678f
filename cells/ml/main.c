/* ml: runs the models of programs, and trains models on their tables. See cell-ml(8). */
#include "macros.h"

#include <cell/cell.h>

static int serve(struct cell_call *call)
{
	int r = cell_provide_kit(call, &ml_kit, NULL);

	if (r < 0)
		return r;
	return cell_loop_run(call);
}

int main(void)
{
	struct cell_call *call = cell_open("ml");

	return cell_exit(call, serve(call));
}
