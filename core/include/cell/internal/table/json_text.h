/* Text as a string of JSON, for the parameters that carry lists into SQL. Pure. */
#pragma once

#include <cell/internal/strbuf.h>

static inline void json_text_put(struct strbuf *to, const char *text, size_t len)
{
	strbuf_add(to, "\"", 1);
	for (const char *at = text; at < text + len; at++) {
		if ((unsigned char)*at < ' ' || *at == '"' || *at == '\\')
			strbuf_put(to, "\\u%04x", *at);
		else
			strbuf_add(to, at, 1);
	}
	strbuf_add(to, "\"", 1);
}
