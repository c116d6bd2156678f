#include "problem.h"

#include <cell/internal/text.h>
#include <jansson.h>
#include <stdio.h>
#include <time.h>

#define TYPE_PREFIX "urn:ietf:params:acme:error:"
#define RETRY_AFTER "\nretry-after:"

static uint64_t retry_after_ms(const char *headers, uint64_t now_ms)
{
	const char *value = strcasestr(headers, RETRY_AFTER);
	struct tm date = { 0 };
	int64_t at_ms;

	if (!value)
		return 0;
	value += strlen(RETRY_AFTER);
	value += strspn(value, " \t");
	if (*value >= '0' && *value <= '9') {
		uint64_t seconds = strtoull(value, NULL, 10);

		return seconds < UINT32_MAX ? seconds * 1000 : UINT64_MAX;
	}
	if (!strptime(value, "%a, %d %b %Y %H:%M:%S GMT", &date))
		return 0;
	at_ms = (int64_t)timegm(&date) * 1000;
	return at_ms > (int64_t)now_ms ? (uint64_t)at_ms - now_ms : 0;
}

static enum problem_kind kind_of(const char *type)
{
	if (strcmp(type, "badNonce") == 0)
		return PROBLEM_NONCE;
	if (strcmp(type, "accountDoesNotExist") == 0)
		return PROBLEM_ACCOUNT;
	return strcmp(type, "rateLimited") == 0 ? PROBLEM_LIMIT : PROBLEM_OTHER;
}

struct problem problem_read(const char *document, const char *headers, const char *log,
			    uint64_t now_ms)
{
	struct problem problem = { .retry_after_ms = retry_after_ms(headers, now_ms) };
	json_t *json = json_loads(document, 0, NULL);
	const char *type, *detail = "";

	log += strspn(log, " \n+");
	if (json_unpack(json, "{s:s, s?s}", "type", &type, "detail", &detail) == 0) {
		type = text_after(type, TYPE_PREFIX) ?: type;
		problem.kind = kind_of(type);
		(void)snprintf(problem.reason, sizeof problem.reason, "the CA says %s: %s",
			       type, detail);
	} else if (*log) {
		(void)snprintf(problem.reason, sizeof problem.reason, "%.*s",
			       (int)strcspn(log, "\n"), log);
	} else {
		(void)snprintf(problem.reason, sizeof problem.reason,
			       "dehydrated ended without a certificate");
	}
	json_decref(json);
	for (char *at = problem.reason; *at; at++)
		if (*at < ' ' || *at > '~')
			*at = ' ';
	return problem;
}
