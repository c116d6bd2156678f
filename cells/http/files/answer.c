#include "answer.h"

#include <cell/internal/text.h>
#include <strings.h>

#define DIGITS "0123456789"
#define UTF8   "; charset=utf-8"

/* A tag has quotes only at its ends, so it cannot be found inside another. */
static bool has_tag(const char *list, const char *etag, bool may_be_weak)
{
	const char *at = strstr(list, etag);

	return strcmp(list, "*") == 0 || (at && (may_be_weak || at == list || at[-1] != '/'));
}

/* Several ranges, or one that makes no sense, get the whole file. */
static struct answer range_choose(const char *range, uint64_t size)
{
	const char *from = strncasecmp(range, "bytes=", 6) == 0 ? range + 6 : "";
	const char *dash = from + strspn(from, DIGITS), *to = dash + (*dash == '-');
	/* A number that is too large reads as the largest. */
	uint64_t first = strtoull(from, NULL, 10),
		 last = *to ? strtoull(to, NULL, 10) : UINT64_MAX;

	if (*dash != '-' || to[strspn(to, DIGITS)] || !size ||
	    (from == dash ? !*to : last < first))
		return (struct answer){ 200, 0, size };
	if (from == dash) {
		first = last < size ? size - last : 0;
		last = size;
	}
	if (first >= size)
		return (struct answer){ .status = 416 };
	return (struct answer){ 206, first, (last < size ? last + 1 : size) - first };
}

struct answer answer_choose(const struct conditions *asked, const char *etag,
			    int64_t modified_s, uint64_t size)
{
	if (asked->if_match
		    ? !has_tag(asked->if_match, etag, false)
		    : asked->if_unmodified_since && modified_s > asked->if_unmodified_since)
		return (struct answer){ .status = 412 };
	/* Only the same time counts: a rollback brings older files. */
	if (asked->if_none_match
		    ? has_tag(asked->if_none_match, etag, true)
		    : asked->if_modified_since && modified_s == asked->if_modified_since)
		return (struct answer){ .status = 304 };
	if (asked->range && (!asked->if_range || strcmp(asked->if_range, etag) == 0 ||
			     (asked->if_range_time && asked->if_range_time == modified_s)))
		return range_choose(asked->range, size);
	return (struct answer){ 200, 0, size };
}

bool answer_accepts(const char *header, const char *coding)
{
	for (const char *at = header; *(at += strspn(at, ", \t")); at += strcspn(at, ",")) {
		size_t len = strcspn(at, ",; \t");

		if (len != strlen(coding) || strncasecmp(at, coding, len) != 0)
			continue;
		at += len + strspn(at + len, "; \t");
		return strncasecmp(at, "q=", 2) != 0 ||
		       strspn(at + 2 + strspn(at + 2, "0."), DIGITS);
	}
	return false;
}

const char *answer_type(const char *path)
{
	/* clang-format off */
	static const char *const types[][2] = {
		{ "html", "text/html" UTF8 }, { "js", "text/javascript" UTF8 },
		{ "css", "text/css" UTF8 }, { "mjs", "text/javascript" UTF8 },
		{ "htm", "text/html" UTF8 }, { "txt", "text/plain" UTF8 },
		{ "csv", "text/csv" UTF8 }, { "md", "text/markdown" UTF8 },
		{ "json", "application/json" }, { "map", "application/json" },
		{ "xml", "application/xml" }, { "webmanifest", "application/manifest+json" },
		{ "wasm", "application/wasm" }, { "pdf", "application/pdf" },
		{ "zip", "application/zip" }, { "gz", "application/gzip" },
		{ "png", "image/png" }, { "jpg", "image/jpeg" }, { "jpeg", "image/jpeg" },
		{ "gif", "image/gif" }, { "svg", "image/svg+xml" }, { "webp", "image/webp" },
		{ "avif", "image/avif" }, { "ico", "image/x-icon" }, { "woff", "font/woff" },
		{ "woff2", "font/woff2" }, { "ttf", "font/ttf" }, { "otf", "font/otf" },
		{ "mp3", "audio/mpeg" }, { "ogg", "audio/ogg" }, { "wav", "audio/wav" },
		{ "mp4", "video/mp4" }, { "webm", "video/webm" }, { "vtt", "text/vtt" },
	};
	/* clang-format on */
	const char *dot = strrchr(path, '.');

	for (size_t i = 0; dot && i < sizeof types / sizeof *types; i++)
		if (strcasecmp(dot + 1, types[i][0]) == 0)
			return types[i][1];
	return "application/octet-stream";
}
