#include "http.h"

#include "scrape.h"

#include <cell/cell.h>
#include <cell/internal/address.h>
#include <cell/internal/http/server.h>
#include <core.cell.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

/* The port that OpenTelemetry's Prometheus exporters use. Further nodes take the next ones.
 */
#define FIRST_ADDRESS "127.0.0.1:9464"
#define PORTS_TRIED   100

static void on_request(struct cell_call *call, struct exchange *exchange, void *userdata)
{
	const bool is_metrics = strcmp(exchange->path, "/metrics") == 0;
	const char *text;

	if (strcmp(exchange->method, "GET") != 0) {
		exchange_add_header(exchange, "allow", "GET, HEAD");
		exchange_refuse(call, exchange, 405, "only GET and HEAD");
	} else if (!is_metrics && strcmp(exchange->path, "/targets") != 0) {
		exchange_refuse(call, exchange, 404, "only /metrics and /targets are served");
	} else if ((is_metrics ? scrape_text : targets_list)(call, userdata, &text) < 0) {
		exchange_refuse(call, exchange, 503, "%s", cell_error(call)->text);
	} else {
		(void)exchange_reply(call, exchange, 200,
				     is_metrics ? "text/plain; version=0.0.4; charset=utf-8"
						: "application/json",
				     text, strlen(text));
	}
}

static bool is_auto(const char *address)
{
	return !*address || strcmp(address, "auto") == 0;
}

static int listen_at(struct http_server **ret_server, struct cell_call *call,
		     struct telemetry *telemetry, const char *address)
{
	struct endpoint at;
	int r = endpoint_parse(&at, is_auto(address) ? FIRST_ADDRESS : address,
			       cell_error_slot(call));

	if (r < 0)
		return r;
	for (unsigned left = is_auto(address) ? PORTS_TRIED : 1; left > 0;
	     left--, at.port++) {
		r = http_server_open_at(ret_server, call, &at, on_request, telemetry);
		if (r != -EADDRINUSE)
			break;
	}
	return r;
}

struct http_server *http_start(struct cell_call *call, struct telemetry *telemetry)
{
	const char *address = getenv("CELL_TELEMETRY_HTTP"), *said = "off";
	struct http_server *server = NULL;
	struct core_node_metrics conf;
	char reason[160];
	size_t n;

	if (!address || !*address)
		address = core_get_metrics(call, &conf) == 0 ? conf.address : "";
	if (strcmp(address, "off") == 0) {
		/* nothing to do */
	} else if (listen_at(&server, call, telemetry, address) == 0) {
		said = *http_server_urls(server, &n) + strlen("http://");
	} else {
		said = cell_error(call)->text;
		cell_log(CELL_LOG_WARN, "http", "http_off", "reason=\"%s\"",
			 cell_log_quote(reason, sizeof reason, said));
		/* Nobody may be waiting for an address that we chose ourselves. */
		if (!is_auto(address)) {
			(void)snprintf(
				telemetry->http_trouble, sizeof telemetry->http_trouble,
				"metrics: %.150s; mend that, then: cell retire telemetry && cell run telemetry",
				said);
			cell_set_health(call, telemetry->http_trouble);
		}
	}
	(void)snprintf(telemetry->http, sizeof telemetry->http, "%.150s", said);
	return server;
}
