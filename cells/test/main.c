/* test: attributes for test programs. It only provides macros. */
#include "macros.h"

#include <cell/cell.h>

int main(void)
{
	struct cell_call *call = cell_open("test");
	int err = cell_provide_macros(call, &test_provider, NULL);

	return cell_exit(call, err ? err : cell_loop_run(call));
}
