/* Serves shelf.proto. Only its routes matter, so it has no handlers. */
#include "shelf.cell.h"

#include <cell/cell.h>

int main(void)
{
	static const struct shelf_open_handlers open;
	static const struct shelf_closed_handlers closed;
	struct cell_call *call = cell_open("shelf");
	int err = cell_serve(call, &shelf_open_service, &open, NULL);

	if (!err)
		err = cell_serve(call, &shelf_closed_service, &closed, NULL);
	if (!err)
		err = cell_loop_run(call);
	return cell_exit(call, err);
}
