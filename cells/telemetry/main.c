/* telemetry: sums up what programs measure, and keeps the last spans of their calls. */
#include "figures.cell.h"
#include "http.h"
#include "intake.cell.h"
#include "scrape.h"
#include "shared.h"
#include "otlp/export.h"
#include "telemetry.cell.h"
#include "telemetry.h"

#include <cell/cell.h>
#include <cell/internal/http/server.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/trace.h>
#include <stdlib.h>

/* The services of figures.proto have one method each, on channels of their own. */
static int serve_figures(struct cell_call *call, struct telemetry *telemetry)
{
	static const struct figures_final_handlers final_handlers = { scrape_hand_over };
	static const struct figures_fellow_handlers fellow_handlers = { targets_locate };
	static struct cell_method hand_over, locate;
	static struct cell_service final, fellow;

	final = figures_final_service;
	fellow = figures_fellow_service;
	hand_over = *final.methods;
	locate = *fellow.methods;
	hand_over.channel = INTAKE_CHANNEL;
	locate.channel = CELL_CHANNEL_CONSENSUS;
	final.methods = &hand_over;
	fellow.methods = &locate;
	cell_confine_fellows(call);
	return cell_serve(call, &final, &final_handlers, telemetry)
		       ?: cell_serve(call, &fellow, &fellow_handlers, telemetry);
}

int main(void)
{
	struct telemetry telemetry = { .metrics = metrics_new(),
				       .traces = traces_new(SPANS_MAX),
				       .scraper = scraper_new() };
	struct cell_call *call = cell_open("telemetry");
	struct http_server *http = NULL;
	int err = 0;

	if (!telemetry.metrics || !telemetry.traces || !telemetry.scraper)
		err = no_memory(cell_error_slot(call), "metrics and spans");
	if (!err)
		err = cell_serve(call, &telemetry_service, &telemetry_handlers, &telemetry);
	if (!err)
		err = cell_serve(call, &intake_service, &intake_handlers, &telemetry);
	if (!err)
		err = serve_figures(call, &telemetry);
	if (!err)
		err = cell_provide_kit(call, &telemetry_kit, &telemetry);
	if (!err)
		err = otlp_open(&telemetry, call);
	if (!err)
		err = shared_open(&telemetry, call);
	if (!err) {
		http = http_start(call, &telemetry);
		err = cell_loop_run(call);
	}
	http_server_close(http);
	err = cell_exit(call, err);
	shared_free(telemetry.shared);
	scraper_free(telemetry.scraper);
	free(telemetry.targets.all);
	metrics_free(telemetry.metrics);
	traces_free(telemetry.traces);
	otlp_close(telemetry.otlp);
	return err;
}
