/* What a request shows to prove who sends it, and its headers without that. Pure. */
#pragma once

#include <cell/internal/http/exchange.h>

#define SESSION_COOKIE "cell_session"
/* A page cannot set a WebSocket's headers, so it offers this subprotocol, and then the token.
 */
#define BEARER_PROTOCOL "bearer"

/* A request with several credentials uses the last kind of this list. */
enum credential_kind {
	CREDENTIAL_NONE,
	CREDENTIAL_COOKIE,
	CREDENTIAL_PROTOCOL,
	CREDENTIAL_KEY,
	CREDENTIAL_BEARER,
	CREDENTIAL_HANDLED /* the route's cell checks it: see handler.h */
};

struct credential {
	enum credential_kind kind;
	const char *at; /* in a header of the request; it has no NUL */
	size_t len;
	const struct handler *handler; /* of CREDENTIAL_HANDLED */
};

struct credential credential_of(const struct exchange_header *header);
struct credential credential_find(const struct exchange *exchange);

/* Whether it has only visible ASCII, as all tokens, keys and cookies have. */
bool credential_is_plain(struct credential credential);

/* Whether a WebSocket's handshake offers BEARER_PROTOCOL. */
bool credential_protocol_is_offered(const struct exchange *exchange);

enum headers_for {
	FOR_PUBLIC,  /* all but the session cookie, which a browser sends to every route */
	FOR_GUARDED, /* no credential */
	FOR_AUTH     /* all, and the X-Forwarded-* of the exchange itself */
};

/* Leave EXCHANGE only the headers that a cell may see. New ones are in ARENA. 0 or -ENOMEM.
 */
int credential_hide(struct exchange *exchange, enum headers_for whom,
		    struct cell_arena *arena);
