/* Metrics over HTTP: GET /metrics and GET /targets, on one address. */
#pragma once

#include "telemetry.h"

struct http_server;

/*
 * Listen where CELL_TELEMETRY_HTTP or node.conf says. CALL is the root call. Anybody who
 * reaches the address may read. Returns NULL if that is "off", or if it cannot listen; the
 * cell works on without HTTP. TELEMETRY->http gets the address or the reason.
 */
struct http_server *http_start(struct cell_call *call, struct telemetry *telemetry);
