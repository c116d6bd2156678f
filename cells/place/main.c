/* place: provides the macros of macros.c. */
#include "macros.h"

#include <cell/cell.h>

int main(void)
{
	struct cell_call *call = cell_open("place");
	int err = cell_provide_kit(call, &place_kit, NULL);

	if (!err)
		err = cell_loop_run(call);
	return cell_exit(call, err);
}
