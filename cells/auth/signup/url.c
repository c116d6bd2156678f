#include "url.h"

#include "../users/rules.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <cell/internal/url.h>

#define HOST_MAX_BYTES 253
#define DIGITS         "0123456789"
#define UNRESERVED     "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-._~" DIGITS

static size_t host_len(const char *host)
{
	size_t len;

	if (*host != '[')
		return strspn(host, UNRESERVED);
	len = strspn(host + 1, DIGITS "abcdefABCDEF:.");
	return len && host[len + 1] == ']' ? len + 2 : 0;
}

static bool is_port(const char *text)
{
	const size_t len = strspn(text, DIGITS);

	return len && len <= 5 && !text[len] && strtoul(text, NULL, 10) <= UINT16_MAX;
}

const char *url_host(const char *url)
{
	const char *host = text_after(url, "https://") ?: text_after(url, "http://");
	const size_t len = host ? host_len(host) : 0;

	if (!len || len > HOST_MAX_BYTES)
		return NULL;
	if (host[len] && (host[len] != ':' || !is_port(host + len + 1)))
		return NULL;
	return host;
}

/* A page that routes by its fragment needs the '#'. */
bool is_link_path(const char *path)
{
	return is_local_path(path) && !path[strspn(path, UNRESERVED "/%#")];
}

const char *next_query(struct cell_arena *arena, const char *next)
{
	struct strbuf query = strbuf_new(arena);

	if (*next)
		strbuf_put(&query, "?next=");
	url_escape(&query, next, "/");
	return strbuf_text(&query);
}
