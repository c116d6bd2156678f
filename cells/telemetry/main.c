/* telemetry: sums up what programs measure, and keeps the last spans of their calls. */
#include "http.h"
#include "intake.cell.h"
#include "telemetry.cell.h"
#include "telemetry.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>

int main(void)
{
	struct telemetry telemetry = { .metrics = metrics_new(), .traces = traces_new(SPANS_MAX) };
	struct cell_call *call = cell_open("telemetry");
	struct http *http = NULL;
	int err = 0;

	if (!telemetry.metrics || !telemetry.traces)
		err = no_memory(cell_error_slot(call), "metrics and spans");
	if (!err)
		err = cell_serve(call, &telemetry_service, &telemetry_handlers, &telemetry);
	if (!err)
		err = cell_serve(call, &intake_service, &intake_handlers, &telemetry);
	if (!err)
		err = cell_provide_kit(call, &telemetry_kit, &telemetry);
	if (!err) {
		http = http_start(&telemetry, cell_loop_ev(call));
		err = cell_loop_run(call);
	}
	http_stop(http);
	metrics_free(telemetry.metrics);
	traces_free(telemetry.traces);
	return cell_exit(call, err);
}
