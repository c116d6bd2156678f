/* Where a request comes from: the client behind a proxy, and the page, for CORS. */
#include "inside.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <strings.h>

/* Each proxy appends its peer. Left of the last stranger, anything may be made up. */
static bool addresses_read(struct request *request, const char *list)
{
	const char *end = list + strlen(list), *start;
	struct endpoint at;

	for (; end > list; end = start) {
		while (end > list && strchr(", \t", end[-1]))
			end--;
		for (start = end; start > list && !strchr(", \t", start[-1]);)
			start--;
		if (!http_ip_parse(&at, start, (size_t)(end - start)))
			return true;
		http_ip_print(request->client, &at);
		if (!http_conf_is_proxy(&request->server->conf, &at))
			return true;
	}
	return false;
}

void origin_find_client(struct request *request, struct exchange_header *headers)
{
	struct exchange *exchange = &request->exchange;
	const char *scheme = exchange_header(exchange, "x-forwarded-proto");
	bool is_found = false;

	if (scheme)
		exchange->scheme = strcasecmp(scheme, "https") == 0 ? "https" : "http";
	for (size_t i = exchange->n_headers; i-- > 0;) {
		if (strcmp(headers[i].name, "x-forwarded-for") != 0)
			continue;
		is_found = is_found || addresses_read(request, headers[i].value);
		headers[i].value = request->client; /* handlers see nothing that is made up */
	}
}

void http_server_filter_preflights(struct http_server *server, http_preflight_filter *filter)
{
	server->wants_preflight = filter;
}

bool origin_check(struct request *request)
{
	const struct http_conf *conf = &request->server->conf;
	struct exchange *exchange = &request->exchange;
	const char *origin = exchange_header(exchange, "origin"), *method, *names;

	if (origin && strings_have(conf->origins, conf->n_origins, origin))
		request->origin = origin;
	else if (strings_have(conf->origins, conf->n_origins, "*"))
		request->origin = "*";
	method = exchange_header(exchange, "access-control-request-method");
	if (!origin || !method || strcmp(exchange->method, "OPTIONS") != 0)
		return false;
	if (request->server->wants_preflight &&
	    request->server->wants_preflight(exchange, method, request->server->userdata))
		return false;
	if (!request->origin) {
		exchange_refuse(NULL, exchange, 403,
				"this origin is not listed under `origins` in http.conf");
		return true;
	}
	names = exchange_header(exchange, "access-control-request-headers");
	exchange_add_header(exchange, "access-control-allow-methods", method);
	if (names)
		exchange_add_header(exchange, "access-control-allow-headers", names);
	exchange_add_header(exchange, "access-control-max-age", "600");
	(void)exchange_reply(NULL, exchange, 204, NULL, NULL, 0);
	return true;
}

enum page exchange_page(const struct exchange *exchange)
{
	const struct request *request = (const void *)exchange;
	const char *site = exchange_header(exchange, "sec-fetch-site");
	const char *origin = exchange_header(exchange, "origin");
	const char *host = origin ? strstr(origin, "://") : NULL;

	/* The browser knows best, but says it only with HTTPS and on localhost. */
	if (site ? strcmp(site, "same-origin") == 0 || strcmp(site, "none") == 0
		 : !origin || (host && strcasecmp(host + 3, exchange->host) == 0))
		return PAGE_TRUSTED;
	if (!request->origin)
		return PAGE_FOREIGN;
	return strcmp(request->origin, "*") == 0 ? PAGE_READER : PAGE_TRUSTED;
}

void origin_add_headers(struct request *request)
{
	struct exchange *exchange = &request->exchange;
	struct strbuf names = { .arena = &request->arena };

	for (size_t i = 0; request->origin && i < request->n_fields; i++)
		if (!starts_with(request->fields[i].name, "access-control-"))
			strbuf_put(&names, "%s%s", names.len ? ", " : "",
				   request->fields[i].name);
	exchange_add_header(exchange, "vary", "origin");
	if (!request->origin)
		return;
	exchange_add_header(exchange, "access-control-allow-origin", request->origin);
	if (strcmp(request->origin, "*") != 0)
		exchange_add_header(exchange, "access-control-allow-credentials", "true");
	if (strbuf_text(&names))
		exchange_add_header(exchange, "access-control-expose-headers", names.text);
}
