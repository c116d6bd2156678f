/* HTTP requests over a pool of connections. curl.c has the code. */
#pragma once

#include "proxy.h"

struct web;

/* One request and its redirects. */
struct exchange {
	struct cell_call *call;
	const char *cell; /* who asks, for messages */
	struct rules rules;
	struct proxy proxy;
	struct egress_request request;        /* checked; its limit is set */
	struct egress_request_source *source; /* more of its body, or NULL */
	struct egress_reply reply;            /* without the body */
	/* Takes a piece of the body, and first none, when `reply` is set. May wait. */
	int (*take)(struct exchange *exchange, const uint8_t *bytes, size_t len);
};

int web_open(struct web **ret_web, struct cell_call *call);
/* Accepts NULL. No exchange may run. */
void web_close(struct web *web);

/* Why the last request could not use the proxy, or NULL. */
const char *web_proxy_trouble(const struct web *web);

/* Waits until the reply has ended. Returns 0, or an error of egress.proto in the call. */
int web_run(struct web *web, struct exchange *exchange);
