/* libcell, the macro auth::handler and the cell `http` share these rules. Pure. */
#pragma once

#include <cell/internal/text.h>
#include <strings.h>

/* The number of the option in proto/auth_marks.proto. */
#define MARK_HANDLERS 211042
/* Of proto/http_credentials.proto. */
#define CREDENTIALS_SERVICE "cell.http.v1.Credentials"
/* Bytes of a header's name, and of a scheme. */
#define HANDLER_WORD_MAX 63

/* Why a handler cannot have this HEADER and SCHEME, or NULL. SCHEME may be "". */
static inline const char *handler_fault(const char *header, const char *scheme)
{
	/* The door hides a handler's header from other cells, and all of them need these. */
	static const char *const prefixes[] = { "accept", "content-", "grpc-",
						"if-",    "sec-",     "x-forwarded-" };
	static const char *const names[] = {
		"connection",      "cookie",        "host",
		"idempotency-key", "last-event-id", "origin",
		"range",           "referer",       "te",
		"traceparent",     "upgrade",       "user-agent"
	};
	static const char taken[] = "this header has another purpose in HTTP";

	if (!*header || header[token_len(header)] || strlen(header) > HANDLER_WORD_MAX)
		return "a header's name is one word of up to 63 characters, without a colon";
	if (scheme[token_len(scheme)] || strlen(scheme) > HANDLER_WORD_MAX)
		return "a scheme is one word of up to 63 characters";
	if (strcasecmp(header, "basic") == 0)
		return "Basic is no header; write scheme = \"Basic\"";
	for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
		if (strncasecmp(header, prefixes[i], strlen(prefixes[i])) == 0)
			return taken;
	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		if (strcasecmp(header, names[i]) == 0)
			return taken;
	return NULL;
}
