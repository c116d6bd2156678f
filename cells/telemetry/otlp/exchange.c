#include "exchange.h"

#include "otlp.cell.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/text.h>
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

static bool value_unescape(char *value)
{
	char *to = value;

	for (const char *at = value; *at; at++, to++) {
		if (*at != '%') {
			*to = *at;
		} else if (hex_digit(at[1]) >= 0 && hex_digit(at[2]) >= 0) {
			*to = (char)(hex_digit(at[1]) * 16 + hex_digit(at[2]));
			at += 2;
		} else {
			return false;
		}
		if (*to < ' ' || *to > '~')
			return false;
	}
	*to = '\0';
	return true;
}

int headers_parse(char *text, struct egress_header ret[HEADERS_MAX])
{
	int n = 0;

	for (char *name; (name = strsep(&text, ",\r\n"));) {
		char *end, *value;

		name += strspn(name, " ");
		if (!*name)
			continue;
		end = name + token_len(name);
		value = end + strspn(end, " ");
		if (end == name || *value != '=' || n == HEADERS_MAX ||
		    !value_unescape(value + 1))
			return -1;
		*end = '\0';
		ret[n++] = (struct egress_header){ name, value + 1 };
	}
	return n ?: -1;
}

static const char *header_find(const struct egress_reply *reply, const char *name)
{
	for (size_t i = 0; i < reply->n_headers; i++)
		if (strcmp(reply->headers[i].name, name) == 0)
			return reply->headers[i].value;
	return "";
}

/* Retry-After has seconds, or a date. */
static uint64_t after_ms(const char *text, int64_t now_s)
{
	struct tm date = { 0 };
	int64_t seconds = strptime(text, "%a, %d %b %Y %H:%M:%S GMT", &date)
				  ? timegm(&date) - now_s
				  : strtoll(text, NULL, 10);

	if (seconds > RETRY_FOR_MS / 1000)
		return RETRY_FOR_MS;
	return seconds > 0 ? (uint64_t)seconds * 1000 : 0;
}

/* The receiver's own words go into logs and health, so keep only printable ASCII. */
static void trouble_set(struct verdict *verdict, const char *what, uint32_t status,
			const char *words)
{
	(void)snprintf(verdict->trouble, sizeof verdict->trouble,
		       "the receiver %s (HTTP status %" PRIu32 ")%s%.120s", what, status,
		       *words ? ": " : "", words);
	for (char *at = verdict->trouble; *at; at++)
		if (*at < ' ' || *at > '~')
			*at = '?';
}

struct verdict reply_judge(const struct egress_reply *reply, const char *path, uint64_t count,
			   int64_t now_s, struct cell_arena *arena)
{
	struct cell_bytes body = { .at = reply->body, .len = reply->n_body };
	struct verdict verdict = { .rejected = count };
	struct otlp_response response;
	struct otlp_status error;
	uint32_t status = reply->status;

	if (status == 429 || (status >= 502 && status <= 504)) {
		verdict = (struct verdict){ .may_retry = true };
		verdict.after_ms = after_ms(header_find(reply, "retry-after"), now_s);
		trouble_set(&verdict, "is busy", status, "");
	} else if (status == 401 || status == 403) {
		/* Its text may quote the secret. */
		trouble_set(&verdict, "refuses the credentials", status, "");
	} else if (status / 100 != 2) {
		if (message_decode(arena, &otlp_status_type, body, &error, NULL))
			error.message = "";
		trouble_set(&verdict, "refuses the request", status, error.message);
	} else if (!len_before(reply->url, path) ||
		   starts_with(header_find(reply, "content-type"), "text/html")) {
		trouble_set(&verdict, "answers with a web page or a redirect", status, "");
	} else if (message_decode(arena, &otlp_response_type, body, &response, NULL) ||
		   !response.partial || response.partial->rejected <= 0) {
		verdict.rejected = 0;
	} else {
		if ((uint64_t)response.partial->rejected < count)
			verdict.rejected = (uint64_t)response.partial->rejected;
		trouble_set(&verdict, "rejects a part", status, response.partial->message);
	}
	return verdict;
}
