/* web: provides web::bundle and web::wasm. */
#include "macros.h"

#include <cell/cell.h>

int main(void)
{
	struct cell_call *call = cell_open("web");
	int err = cell_provide_kit(call, &web_kit, NULL);

	return cell_exit(call, err ?: cell_loop_run(call));
}
