#include "display.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/url.h>
#include <string.h>

bool display_is_passive(const char *type)
{
	static const char *const passive[] = {
		"image/jpeg",      "image/png",  "image/webp", "image/gif",
		"image/avif",      "video/mp4",  "video/webm", "video/ogg",
		"audio/mpeg",      "audio/mp4",  "audio/ogg",  "audio/wav",
		"audio/webm",      "audio/flac", "text/plain", "application/json",
		"application/pdf",
	};
	const size_t len = strcspn(type, "; ");

	/* Browsers take the last type of a list. */
	if (strchr(type, ','))
		return false;
	for (size_t i = 0; i < sizeof passive / sizeof *passive; i++)
		if (strlen(passive[i]) == len && strncasecmp(type, passive[i], len) == 0)
			return true;
	return false;
}

const char *display_type(const char *type)
{
	static const char *const code[] = { "javascript", "ecmascript", "jscript",
					    "livescript", "/css",       "/wasm" };

	for (size_t i = 0; i < sizeof code / sizeof *code; i++)
		if (strcasestr(type, code[i]))
			return "application/octet-stream";
	return type;
}

const char *display_attachment(struct cell_arena *arena, const char *name)
{
	struct strbuf header = strbuf_new(arena);

	/* The first form is for clients such as curl, which know only ASCII. */
	strbuf_put(&header, "attachment; filename=\"");
	for (const char *at = name; *at; at++) {
		const bool is_plain = *at >= ' ' && *at <= '~' && !strchr("\"\\%/", *at);

		strbuf_add(&header, is_plain ? at : "_", 1);
	}
	strbuf_put(&header, "\"; filename*=UTF-8''");
	url_escape(&header, name, "");
	return strbuf_text(&header);
}
