#include "visitor.h"

#include "../route/dispatch.h"

#include <cell/extend.h>
#include <cell/internal/text.h>
#include <cell/internal/ticket.h>
#include <cell/trail.h>

/* All processes hear of a ticket's end within this time. */
#define NEWS_MS 1000

static int refuse(struct visitor *visitor, int code, const char *why)
{
	visitor->why = why;
	return visitor->code = code;
}

const char *visitor_refusal_text(int r)
{
	if (r == CELL_UNAUTHENTICATED)
		return "the credential is wrong, expired or revoked";
	if (r == CELL_PERMISSION_DENIED)
		return "this user has no access";
	if (r == CELL_RESOURCE_EXHAUSTED)
		return "too many attempts; try again later";
	return "the credential cannot be checked now";
}

static int trade_refuse(struct visitor *visitor, int r)
{
	return refuse(visitor, r, visitor_refusal_text(r));
}

static bool route_streams(const struct route *route)
{
	return route->method->client_streams || route->method->server_streams;
}

/*
 * A browser adds the cookie and Basic to the requests of any page, and takes a login's
 * cookie. With the origin "*" it does neither for JSON, as it must ask before it sends that.
 */
static bool may_be_forged(const struct visitor *visitor)
{
	const struct exchange *exchange = visitor->exchange;
	const bool is_ambient = credential_is_ambient(visitor->credential);
	enum page page;

	if ((strcmp(exchange->method, "GET") == 0 && !exchange->wants_websocket) ||
	    (!is_ambient && !visitor->route->is_of_auth))
		return false;
	page = exchange_page(exchange);
	if (page == PAGE_READER && !is_ambient)
		return !starts_with(exchange_header(exchange, "content-type") ?: "",
				    "application/json");
	return page != PAGE_TRUSTED;
}

static int ticket_get(struct visitor *visitor, struct cell_call *call)
{
	const struct route *route = visitor->route;
	const struct credential credential = visitor->credential;
	int r = CELL_UNAUTHENTICATED;

	if (!credential.kind)
		return route->guard.is_optional
			       ? 0
			       : refuse(visitor, r,
					"this needs a token, an API key or a login");
	visitor->stream = (struct pass_stream){ .task = call, .credential = credential };
	if (credential.handler || credential_is_plain(credential))
		r = passes_ticket(visitor->passes, call, credential, NULL,
				  route_streams(route) ? &visitor->stream : NULL,
				  &visitor->ticket);
	/* A page cannot remove an old cookie, and must not be shut out by it. */
	if (r == CELL_UNAUTHENTICATED && route->guard.is_optional &&
	    credential.kind == CREDENTIAL_COOKIE)
		return 0;
	return r < 0 ? trade_refuse(visitor, r) : 0;
}

static int admit(struct visitor *visitor, struct cell_call *call, struct exchange *head)
{
	const struct route *route = visitor->route;
	struct exchange *exchange = visitor->exchange;

	if (route->guard.text || route->is_of_auth)
		visitor->credential = handlers_find(&route->cell->handlers, head);
	if (may_be_forged(visitor))
		return refuse(visitor, CELL_PERMISSION_DENIED,
			      "this origin is not listed under `origins` in http.conf");
	/* Without the feature `auth`, the cell decides: it serves only on a development node.
	 */
	if (route->guard.text && !route->guard.is_off && ticket_get(visitor, call) < 0)
		return visitor->code;
	if (route->guard.text && !visitor->protocol &&
	    credential_protocol_is_offered(exchange))
		exchange_add_header(exchange, "sec-websocket-protocol", BEARER_PROTOCOL);
	if (credential_hide(head,
			    route->is_of_auth   ? FOR_AUTH
			    : route->guard.text ? FOR_GUARDED
						: FOR_PUBLIC,
			    cell_arena(call)) < 0 ||
	    handlers_hide(&route->cell->handlers, route->guard.text, head,
			  cell_arena(call)) < 0)
		return refuse(visitor, CELL_UNAVAILABLE, "the server has no memory");
	return 0;
}

int visitor_admit_head(struct visitor *visitor, struct cell_call *call, struct exchange *head)
{
	const struct route *route = visitor->route;
	const int r = admit(visitor, call, head);

	if (r < 0 && route->guard.audit_action)
		cell_trail_count_refusal(call, route->raw.full_name, route->guard.audit_action,
					 route->guard.audit_retention_s, r);
	return r;
}

void visitor_deinit(struct visitor *visitor)
{
	pass_stream_close(&visitor->stream);
	ticket_unref(visitor->ticket);
}

/* The cell has refused the ticket, or it has ended. Get another. */
static int ticket_replace(struct visitor *visitor, struct cell_call *call, bool is_refused)
{
	struct cell_ticket *ticket;
	int r = passes_ticket(visitor->passes, call, visitor->credential,
			      is_refused ? visitor->ticket : NULL, NULL, &ticket);

	if (r < 0)
		return trade_refuse(visitor, r);
	ticket_unref(visitor->ticket);
	visitor->ticket = ticket;
	return 0;
}

struct cell_call *visitor_call(const struct visitor *visitor, struct cell_call *call)
{
	call = cell_with_metadata(call, visitor->metadata);
	return visitor->ticket ? cell_with_ticket(call, visitor->ticket) : call;
}

/* Else the handler may have run, and a nested call of it has failed. */
static bool guard_has_refused(const struct visitor *visitor)
{
	return cell_entries_find(visitor->metadata->trailers, GUARD_TRAILER);
}

int visitor_invoke(struct visitor *visitor, struct cell_call *call, struct cell_bytes request,
		   struct cell_bytes *ret_reply)
{
	for (bool is_first = true;; is_first = false) {
		int r = route_invoke(visitor_call(visitor, call), visitor->route, request.at,
				     request.len, &ret_reply->at, &ret_reply->len);

		if (r != CELL_UNAUTHENTICATED || !visitor->ticket || !is_first ||
		    !guard_has_refused(visitor))
			return r;
		r = ticket_replace(visitor, call, true);
		if (r < 0)
			return r;
	}
}

struct cell_stream *visitor_stream(struct visitor *visitor, struct cell_call *call,
				   struct cell_bytes request)
{
	return route_stream(visitor_call(visitor, call), visitor->route, request.at,
			    request.len);
}

/* The cell may hear of a ticket's end a moment before we do. */
static int cut_await(struct cell_call *call, void *userdata)
{
	struct visitor *visitor = userdata;

	(void)cell_event_wait(cell_within_ms(call, NEWS_MS), &visitor->stream.cut);
	return 0;
}

int visitor_verdict(struct visitor *visitor, struct cell_call *call, int r)
{
	bool is_refused;

	if (visitor->code || !visitor->ticket || !route_streams(visitor->route))
		return visitor->code ?: r;
	is_refused = r == CELL_UNAUTHENTICATED && guard_has_refused(visitor);
	if ((r == CELL_UNAUTHENTICATED || r == CELL_UNAVAILABLE) && visitor->stream.pass &&
	    !guard_has_refused(visitor))
		(void)cell_call_apart(call, cut_await, visitor);
	pass_stream_close(&visitor->stream);
	if (!is_refused && !visitor->stream.is_cut)
		return r;
	if (ticket_replace(visitor, call, is_refused) == 0)
		(void)refuse(visitor, CELL_UNAVAILABLE, "the ticket has ended; reconnect");
	visitor->may_reconnect = visitor->code == CELL_UNAVAILABLE;
	return visitor->code;
}

bool visitor_has_renewed(struct visitor *visitor, struct cell_call *call, int r)
{
	if (r != CELL_UNAUTHENTICATED || !visitor->ticket || !guard_has_refused(visitor))
		return false;
	*visitor->metadata = (struct cell_metadata){ 0 };
	return ticket_replace(visitor, call, true) == 0;
}

const char *visitor_challenge(const struct visitor *visitor)
{
	const char *own = visitor->route->cell->handlers.challenge;

	if (!visitor->route->guard.text && !visitor->route->is_of_auth)
		return NULL;
	/* A client with a token of ours must not get a browser's dialog for a password. */
	if (own &&
	    (visitor->credential.handler || visitor->credential.kind <= CREDENTIAL_COOKIE))
		return own;
	return visitor->credential.kind > CREDENTIAL_COOKIE ? "Bearer error=\"invalid_token\""
							    : "Bearer";
}
