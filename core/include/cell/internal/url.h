/* Text as a part of a URL. Pure. */
#pragma once

#include <cell/internal/strbuf.h>
#include <stdint.h>
#include <string.h>

/* Append TEXT with percent escapes. The unreserved bytes of RFC 3986 and those of KEPT stay.
 */
static inline void url_escape(struct strbuf *url, const char *text, const char *kept)
{
	for (const char *at = text; *at; at++) {
		if ((*at >= 'a' && *at <= 'z') || (*at >= 'A' && *at <= 'Z') ||
		    strchr("0123456789-._~", *at) || strchr(kept, *at))
			strbuf_add(url, at, 1);
		else
			strbuf_put(url, "%%%02X", (uint8_t)*at);
	}
}
