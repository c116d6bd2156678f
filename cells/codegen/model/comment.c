#include "comment.h"

#include "../base/array.h"
#include "../base/code.h"

#include <cell/codec.h>
#include <cell/internal/text.h>
#include <stdlib.h>

#define TAB "    "
/* Two steps for each level of nesting, and some for the elements inside. */
#define PATH_STEPS_MAX 80

typedef Google__Protobuf__SourceCodeInfo__Location location_proto;

/* Controls, unusual spaces and line ends, and marks that reorder the text on the screen. */
static bool is_invisible(uint32_t code)
{
	return (code < ' ' && code != '\n') || (code >= 0x7f && code <= 0xa0) ||
	       (code >= 0x2000 && code <= 0x200b) || (code >= 0x2028 && code <= 0x202f) ||
	       (code >= 0x205f && code <= 0x2069) || code == 0x3000 || code == 0xfeff;
}

/* Bytes that are not UTF-8 are read as Latin-1. */
static char *characters_clean(const char *text)
{
	char *clean = gen_take(strlen(TAB) * strlen(text) + 1), *to = clean;

	while (*text) {
		uint32_t code = (uint8_t)*text;
		size_t len = utf8_read(text, strnlen(text, 4), &code);

		if (is_invisible(code)) {
			to = stpcpy(to, code == '\t' ? TAB : " ");
		} else if (len) {
			to = mempcpy(to, text, len);
		} else {
			to += utf8_put(to, code);
		}
		text += len ? len : 1;
	}
	return clean;
}

/* protoc leaves the third character of a Javadoc or Doxygen mark in the comment. */
static const char *line_trim(char *line, bool is_first)
{
	size_t len = strlen(line);

	while (len && line[len - 1] == ' ')
		line[--len] = '\0';
	return line +
	       ((*line == '/' || (*line == '*' && is_first)) && (len == 1 || line[1] == ' '));
}

const char *comment_clean(const char *comment)
{
	struct code doc = { 0 };
	const char **lines = NULL;
	size_t n = 0, indent = SIZE_MAX;

	for (char *rest = comment ? characters_clean(comment) : NULL; rest;) {
		const char *line = line_trim(strsep(&rest, "\n"), n == 0);

		if (*line && strspn(line, " ") < indent)
			indent = strspn(line, " ");
		array_add(lines, n, line);
	}
	for (size_t i = 0; i < n; i++) {
		if (*lines[i])
			code_line(&doc, "%s", lines[i] + indent);
		else
			code_blank(&doc, 1);
	}
	if (doc.text.len)
		doc.text.bytes[--doc.text.len] = '\0';
	return code_text(&doc);
}

/*
 * Every line starts with a blank. So a stock generator cannot turn it into a directive such
 * as //go:generate.
 */
static char *comment_normalize(const char *comment)
{
	struct code text = { 0 };

	code_comment(&text, "", comment_clean(comment));
	return text.text.bytes;
}

const char *comment_path(const char *path, size_t step)
{
	return gen_printf("%s/%zu", path, step);
}

static const char *path_of(const location_proto *location)
{
	const char *path = "";

	for (size_t i = 0; i < location->n_path; i++)
		path = comment_path(path, (uint32_t)location->path[i]);
	return path;
}

static int location_compare(const void *left, const void *right)
{
	const location_proto *a = *(location_proto *const *)left;
	const location_proto *b = *(location_proto *const *)right;

	for (size_t i = 0; i < a->n_path && i < b->n_path; i++)
		if (a->path[i] != b->path[i])
			return a->path[i] < b->path[i] ? -1 : 1;
	return (int)a->n_path - (int)b->n_path;
}

void comments_normalize(file_proto *file)
{
	static int32_t nowhere[3];
	Google__Protobuf__SourceCodeInfo *info = file->source_code_info;
	struct map seen = { 0 };
	size_t n = 0;

	for (size_t i = 0; info && i < info->n_location; i++) {
		location_proto *at = info->location[i];

		at->leading_comments = comment_normalize(at->leading_comments);
		at->trailing_comments = comment_normalize(at->trailing_comments);
		at->n_leading_detached_comments = 0;
		at->span = nowhere;
		at->n_span = 3;
		if ((at->leading_comments || at->trailing_comments) &&
		    at->n_path <= PATH_STEPS_MAX && !map_put(&seen, path_of(at), at))
			info->location[n++] = at;
	}
	if (n == 0) {
		file->source_code_info = NULL;
		return;
	}
	info->n_location = n;
	qsort(info->location, n, sizeof(location_proto *), location_compare);
}

struct map comments_index(const file_proto *file)
{
	const Google__Protobuf__SourceCodeInfo *info = file->source_code_info;
	struct map docs = { 0 };

	for (size_t i = 0; info && i < info->n_location; i++) {
		const location_proto *at = info->location[i];

		(void)map_put(&docs, path_of(at),
			      code_paragraphs(comment_clean(at->leading_comments),
					      comment_clean(at->trailing_comments)));
	}
	return docs;
}
