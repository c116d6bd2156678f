#include "credential.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <strings.h>

#define BLANKS " \t"

static struct credential bearer_of(const char *value)
{
	const size_t len = strcspn(value, BLANKS);
	const char *token = value + len + strspn(value + len, BLANKS);

	if ((len == 6 && strncasecmp(value, "bearer", len) == 0) ||
	    (len == 5 && strncasecmp(value, "token", len) == 0))
		return (struct credential){ .kind = CREDENTIAL_BEARER,
					    .at = token,
					    .len = strlen(token) };
	return (struct credential){ 0 };
}

static bool is_bearer_protocol(const char *at, size_t len)
{
	return len == strlen(BEARER_PROTOCOL) && starts_with(at, BEARER_PROTOCOL);
}

/* The item of the list AT that follows BEARER_PROTOCOL. */
static struct credential protocol_of(const char *at)
{
	for (size_t len; *(at += strspn(at, "," BLANKS)); at += len) {
		len = strcspn(at, "," BLANKS);
		if (is_bearer_protocol(at, len)) {
			at += len + strspn(at + len, "," BLANKS);
			return (struct credential){ .kind = CREDENTIAL_PROTOCOL,
						    .at = at,
						    .len = strcspn(at, "," BLANKS) };
		}
	}
	return (struct credential){ 0 };
}

/* The first session cookie: browsers send the one with the longest path first. */
static struct credential cookie_of(const char *at)
{
	for (; *(at += strspn(at, ";" BLANKS)); at += strcspn(at, ";")) {
		const char *value = text_after(at, SESSION_COOKIE "=");

		if (value)
			return (struct credential){ .kind = CREDENTIAL_COOKIE,
						    .at = value,
						    .len = strcspn(value, ";" BLANKS) };
	}
	return (struct credential){ 0 };
}

struct credential credential_of(const struct exchange_header *header)
{
	if (strcmp(header->name, "authorization") == 0)
		return bearer_of(header->value);
	if (strcmp(header->name, "x-api-key") == 0)
		return (struct credential){ .kind = CREDENTIAL_KEY,
					    .at = header->value,
					    .len = strlen(header->value) };
	if (strcmp(header->name, "sec-websocket-protocol") == 0)
		return protocol_of(header->value);
	return strcmp(header->name, "cookie") == 0 ? cookie_of(header->value)
						   : (struct credential){ 0 };
}

struct credential credential_find(const struct exchange *exchange)
{
	struct credential best = { 0 };

	for (size_t i = 0; i < exchange->n_headers; i++) {
		const struct credential it = credential_of(&exchange->headers[i]);

		/* Clients whose user has logged out often send an empty one. */
		if (it.len && it.kind > best.kind)
			best = it;
	}
	return best;
}

bool credential_is_plain(struct credential credential)
{
	for (size_t i = 0; i < credential.len; i++)
		if ((uint8_t)credential.at[i] <= ' ' || (uint8_t)credential.at[i] > '~')
			return false;
	return true;
}

bool credential_protocol_is_offered(const struct exchange *exchange)
{
	return exchange->wants_websocket &&
	       protocol_of(exchange_header(exchange, "sec-websocket-protocol") ?: "").kind;
}

/* The cookies AT, but for those of the session. NULL without memory. */
static const char *other_cookies(const char *at, struct cell_arena *arena)
{
	struct strbuf rest = strbuf_new(arena);

	for (size_t len; *(at += strspn(at, ";" BLANKS)); at += len) {
		len = strcspn(at, ";");
		if (!starts_with(at, SESSION_COOKIE "="))
			strbuf_put(&rest, "%s%.*s", rest.len ? "; " : "", (int)len, at);
	}
	return rest.failed ? NULL : rest.text ?: "";
}

/* The subprotocols AT, but for BEARER_PROTOCOL and its token. NULL without memory. */
static const char *other_protocols(const char *at, struct cell_arena *arena)
{
	struct strbuf rest = strbuf_new(arena);
	bool is_token = false;

	for (size_t len; *(at += strspn(at, "," BLANKS)); at += len) {
		len = strcspn(at, "," BLANKS);
		if (!is_token && !is_bearer_protocol(at, len))
			strbuf_put(&rest, "%s%.*s", rest.len ? ", " : "", (int)len, at);
		is_token = is_bearer_protocol(at, len);
	}
	return strbuf_text(&rest);
}

static bool is_dropped(const struct exchange_header *header, enum headers_for whom)
{
	if (whom == FOR_AUTH)
		return starts_with(header->name, "x-forwarded-");
	return whom == FOR_GUARDED && (strcmp(header->name, "authorization") == 0 ||
				       credential_of(header).kind > CREDENTIAL_COOKIE);
}

int credential_hide(struct exchange *exchange, enum headers_for whom,
		    struct cell_arena *arena)
{
	struct exchange_header *kept;
	size_t n = 0;

	if (whom == FOR_PUBLIC && !cookie_of(exchange_header(exchange, "cookie") ?: "").kind)
		return 0;
	kept = cell_arena_alloc(arena, (exchange->n_headers + 3) * sizeof *kept);
	if (!kept)
		return -ENOMEM;
	for (size_t i = 0; i < exchange->n_headers; i++) {
		struct exchange_header header = exchange->headers[i];
		const struct credential credential = credential_of(&header);

		if (whom != FOR_AUTH && credential.kind == CREDENTIAL_COOKIE)
			header.value = other_cookies(header.value, arena);
		if (whom == FOR_GUARDED && credential.kind == CREDENTIAL_PROTOCOL)
			header.value = other_protocols(header.value, arena);
		if (!header.value)
			return -ENOMEM;
		if (!*header.value && *exchange->headers[i].value)
			continue;
		if (!is_dropped(&header, whom))
			kept[n++] = header;
	}
	if (whom == FOR_AUTH) {
		kept[n++] = (struct exchange_header){ "x-forwarded-for", exchange->client };
		kept[n++] = (struct exchange_header){ "x-forwarded-proto", exchange->scheme };
		kept[n++] = (struct exchange_header){ "x-forwarded-host", exchange->host };
	}
	exchange->headers = kept;
	exchange->n_headers = n;
	return 0;
}
