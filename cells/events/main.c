/* events: aggregates and projections. They run in programs; this cell only helps to build
 * them.
 */
#include "macros.h"

#include <cell/cell.h>

int main(void)
{
	struct cell_call *call = cell_open("events");
	int err = cell_provide_kit(call, &events_kit, NULL);

	return cell_exit(call, err ? err : cell_loop_run(call));
}
