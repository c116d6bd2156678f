/* The release 463b0707 wrote .cell. Its expansion has telemetry's run-time code as a unit. */
#include <cell/cell.h>

int old_counted(struct cell_call *call);

[[telemetry::counter("old_total")]]
int old_counted(struct cell_call *call)
{
	return cell_call_trace(call) ? 0 : CELL_INTERNAL;
}
