/* Text as a part of a URL. Pure. */
#pragma once

#include <cell/internal/strbuf.h>
#include <ctype.h>
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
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

/* Undo the percent escapes of WORD, in place. -EINVAL for a broken one, or for %00. */
static inline int url_unescape(char *word)
{
	char *out = word;

	for (const char *c = word; *c; c++) {
		if (*c != '%') {
			*out++ = *c;
			continue;
		}
		if (!isxdigit((uint8_t)c[1]) || !isxdigit((uint8_t)c[2]))
			return -EINVAL;
		*out = (char)strtol((const char[]){ c[1], c[2], '\0' }, NULL, 16);
		if (!*out)
			return -EINVAL;
		out++;
		c += 2;
	}
	*out = 0;
	return 0;
}
