#include "front.h"

#include "../door.h"
#include "../files/files.h"
#include "../route/host.h"

#include <cell/cell.h>
#include <cell/internal/http/server.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>

#define READY_PATH     "/.well-known/cell/ready"
#define CHALLENGE_PATH "/.well-known/acme-challenge/"

/* Any door may have begun the order. */
static bool challenge_serve(struct cell_call *call, struct exchange *exchange,
			    const struct door *door, const char *token)
{
	const struct route_host *host = route_host_find(door->table, exchange->host);
	const struct site *site = host ? sites_find(&door->sites, host->spec.host) : NULL;
	struct http_attempt attempt;
	const char *rest;

	if (!site)
		return false;
	if (order_read_attempt(call, plan_id(&site->spec), &attempt) < 0) {
		exchange_refuse(call, exchange, 503, "the orders cannot be read");
		return true;
	}
	rest = text_after(attempt.challenge, token);
	if (rest && *rest == '.')
		(void)exchange_reply(call, exchange, 200, "text/plain", attempt.challenge,
				     strlen(attempt.challenge));
	else
		exchange_refuse(call, exchange, 404, "no order has this token");
	return true;
}

bool front_serve(struct cell_call *call, struct exchange *exchange, struct door *door)
{
	const char *token = text_after(exchange->path, CHALLENGE_PATH);

	/* Some balancers ask with OPTIONS or POST. */
	if (strcmp(exchange->path, READY_PATH) == 0) {
		ready_serve(call, exchange, door);
		return true;
	}
	return files_serve_challenge(call, exchange, door->state) ||
	       (token && challenge_serve(call, exchange, door, token));
}

bool front_redirect(struct cell_call *call, struct exchange *exchange,
		    const struct door *door)
{
	const struct route_host *host = route_host_find(door->table, exchange->host);
	const char *port = strchr(exchange->host, ':');
	struct strbuf url = strbuf_new(cell_arena(call));
	uint16_t tls_port;

	if (!host || !host->spec.directory || door->sites.is_plain_member ||
	    strcmp(exchange->scheme, "https") == 0)
		return false;
	strbuf_put(&url, "https://%s", host->spec.host);
	/* A client of port 80 may have come through a forward, which then has port 443, too.
	 */
	tls_port = http_server_tls_port(door->server);
	if (port && strcmp(port, ":80") != 0 && tls_port && tls_port != 443)
		strbuf_put(&url, ":%u", tls_port);
	strbuf_put(&url, "%s%s%s", exchange->path, *exchange->query ? "?" : "",
		   exchange->query);
	if (strbuf_text(&url) &&
	    exchange_set_header(call, exchange, "location", url.text) == 0)
		(void)exchange_reply(call, exchange, 308, NULL, NULL, 0);
	return true;
}
