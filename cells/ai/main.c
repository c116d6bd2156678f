/* ai: attributes that mark functions for `cell ai review`. It only provides macros. */
#include "macros.h"

#include <cell/cell.h>

int main(void)
{
	struct cell_call *call = cell_open("ai");
	int err = cell_provide_macros(call, &ai_provider, NULL);

	return cell_exit(call, err ? err : cell_loop_run(call));
}
