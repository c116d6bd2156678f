#include "dialect.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

/* The most that Connect can say: 115 days. gRPC can say more than our clocks can count. */
#define TIMEOUT_MAX_MS 9999999999u

static const struct dialect dialects[] = {
	{ "application/grpc", PROTOCOL_GRPC, false, false },
	{ "application/grpc+proto", PROTOCOL_GRPC, false, false },
	{ "application/grpc+json", PROTOCOL_GRPC, true, false },
	{ "application/grpc-web", PROTOCOL_WEB, false, false },
	{ "application/grpc-web+proto", PROTOCOL_WEB, false, false },
	{ "application/grpc-web+json", PROTOCOL_WEB, true, false },
	{ "application/grpc-web-text", PROTOCOL_WEB, false, true },
	{ "application/grpc-web-text+proto", PROTOCOL_WEB, false, true },
	{ "application/connect+proto", PROTOCOL_CONNECT_STREAM, false, false },
	{ "application/connect+json", PROTOCOL_CONNECT_STREAM, true, false },
	{ "application/proto", PROTOCOL_CONNECT_UNARY, false, false },
	{ "application/json", PROTOCOL_CONNECT_UNARY, true, false },
};

const struct protocol_headers protocol_headers[] = {
	[PROTOCOL_GRPC] = { "grpc-timeout", "grpc-encoding", "grpc-accept-encoding" },
	[PROTOCOL_WEB] = { "grpc-timeout", "grpc-encoding", "grpc-accept-encoding" },
	[PROTOCOL_CONNECT_STREAM] = { "connect-timeout-ms", "connect-content-encoding",
				      "connect-accept-encoding" },
	[PROTOCOL_CONNECT_UNARY] = { "connect-timeout-ms", "content-encoding",
				     "accept-encoding" },
};

const struct dialect *dialect_find(const char *content_type)
{
	size_t len = content_type ? strcspn(content_type, "; \t") : 0;

	for (size_t i = 0; len && i < sizeof dialects / sizeof *dialects; i++)
		if (strncasecmp(dialects[i].content_type, content_type, len) == 0 &&
		    !dialects[i].content_type[len])
			return &dialects[i];
	return NULL;
}

bool dialect_timeout(enum protocol protocol, const char *text, uint64_t *ret_ms)
{
	static const char units[] = "HMSmun";
	static const double unit_ms[] = { 3600e3, 60e3, 1e3, 1, 1e-3, 1e-6 };
	const bool has_unit = protocol == PROTOCOL_GRPC || protocol == PROTOCOL_WEB;
	size_t n = strspn(text, "0123456789");
	const char *unit;
	double ms;

	if (!n || n > (has_unit ? 8 : 10) || strlen(text) != n + has_unit)
		return false;
	unit = strchr(units, has_unit ? text[n] : 'm');
	if (!unit)
		return false;
	ms = (double)strtoull(text, NULL, 10) * unit_ms[unit - units];
	*ret_ms = MIN((uint64_t)(ms + 0.9999995), TIMEOUT_MAX_MS);
	return true;
}
