/* proto/http_credentials.proto, for the functions with auth::handler. */
#include "issue.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/origin.h>
#include <http_credentials.cell.h>
#include <issue.cell.h>
#include <string.h>
#include <strings.h>

#define HANDLERS_MAX 8

struct handlers {
	struct handler {
		const char *header, *scheme;
		uint32_t cache_s;
		cell_issue_handler *run;
	} items[HANDLERS_MAX];
	size_t n;
};

static const struct handler *handler_find(const struct handlers *all, const char *header,
					  const char *scheme)
{
	for (const struct handler *it = all->items; it < all->items + all->n; it++)
		if (strcasecmp(it->header, header) == 0 &&
		    strcasecmp(it->scheme, scheme) == 0)
			return it;
	return NULL;
}

static int handler_run(const struct handler *handler, struct cell_call *call,
		       const char *credential, const char **ret_token)
{
	struct issue_order order = { .life_s = handler->cache_s,
				     .checked_us = cell_time_now() };
	struct auth_identity who = { 0 };
	struct issue_token token;
	struct cell_error why;
	int err = handler->run(call, credential, &who);

	if (err)
		return err;
	order.subject = who.subject;
	order.name = who.name;
	order.verified_email = who.verified_email;
	order.grants = who.grants;
	while (who.grants && who.grants[order.n_grants])
		order.n_grants++;
	err = issue_issuer_issue(call, &order, &token);
	if (!err)
		*ret_token = token.token;
	if (!err || err == CELL_ABORTED)
		return err;
	/* The door would take most other codes as a verdict on the credential. */
	why = *cell_error(call);
	return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_INTERNAL, "%s", why.text);
}

static int identify(struct cell_call *call, void *all, const struct http_identify_request *in,
		    struct http_identify_reply *out)
{
	const struct handler *handler = handler_find(all, in->header, in->scheme);
	const struct cell_peer *peer = cell_call_peer(call);

	if (!peer->is_owner && strcmp(peer->cell, "http") != 0)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the cell http calls an auth::handler");
	if (!handler)
		return cell_refuse(call, CELL_UNIMPLEMENTED,
				   "this version has no such auth::handler");
	return handler_run(handler, call, in->credential, &out->token);
}

int cell_issue_handle(struct cell_call *call, const char *header, const char *scheme,
		      uint32_t cache_s, cell_issue_handler *handler)
{
	static const struct cell_slot slot = { .size = sizeof(struct handlers),
					       .is_shared = true };
	static const struct http_credentials_handlers methods = { .identify = identify };
	struct handlers *all = cell_slot_get(call, &slot);

	if (!all)
		return cell_error(call)->code;
	if (handler_find(all, header, scheme))
		return cell_refuse(
			call, CELL_ALREADY_EXISTS,
			"another auth::handler has the header %s and the same scheme",
			header);
	if (all->n == HANDLERS_MAX)
		return cell_refuse(call, CELL_OUT_OF_RANGE,
				   "a cell has at most %d functions with auth::handler",
				   HANDLERS_MAX);
	all->items[all->n++] = (struct handler){
		.header = header, .scheme = scheme, .cache_s = cache_s, .run = handler
	};
	if (all->n > 1)
		return 0;
	return cell_serve(call, &http_credentials_service, &methods, all);
}
