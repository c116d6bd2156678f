/* graphql: provides the macros of macros.c. The cell `http` reads their marks. */
#include "macros.h"

#include <cell/cell.h>

int main(void)
{
	struct cell_call *call = cell_open("graphql");
	int err = cell_provide_kit(call, &graphql_kit, NULL);

	if (!err)
		err = cell_loop_run(call);
	return cell_exit(call, err);
}
