#include "pattern.h"

#include <cell/internal/memory.h>
#include <cell/internal/text.h>

#define NAME_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_."

struct reader {
	struct pattern *pattern;
	const char *at;
	struct cell_arena *arena;
	struct cell_error *err;
};

static int wrong(const struct reader *reader, const char *why)
{
	return cell_fail(reader->err, CELL_INVALID_ARGUMENT, "%s", why);
}

static bool skip(struct reader *reader, char c)
{
	return *reader->at == c && reader->at++;
}

static int take(struct reader *reader, size_t len, const char **ret_text)
{
	*ret_text = cell_arena_strndup(reader->arena, reader->at, len);
	reader->at += len;
	return *ret_text ? 0 : no_memory(reader->err, "a path");
}

static size_t literal_len(const char *text)
{
	size_t len = 0;

	while ((uint8_t)text[len] > ' ' && !strchr("/{}*:?#%\\\x7f", text[len]))
		len++;
	return len;
}

static int segment_add(struct reader *reader, const char *text)
{
	struct pattern *pattern = reader->pattern;
	size_t n = pattern->n_segments;

	if (n == ROUTE_SEGMENTS_MAX)
		return wrong(reader, "a path has at most 32 segments");
	if (n && strcmp(pattern->segments[n - 1], SEGMENT_REST) == 0)
		return wrong(reader, "nothing can follow '**'");
	if (strcmp(text, ".") == 0 || strcmp(text, "..") == 0 ||
	    (!*text && *reader->at == '/'))
		return wrong(reader, "a path has no '//', '.' or '..'");
	pattern->segments[pattern->n_segments++] = text;
	return 0;
}

static int segment_read(struct reader *reader)
{
	const char *text;

	if (skip(reader, '*'))
		return segment_add(reader, skip(reader, '*') ? SEGMENT_REST : SEGMENT_ONE);
	return take(reader, literal_len(reader->at), &text) ?: segment_add(reader, text);
}

/* Behind its '{'. */
static int placeholder_read(struct reader *reader)
{
	struct pattern *pattern = reader->pattern;
	size_t len = strspn(reader->at, NAME_BYTES), first = pattern->n_segments;
	const char *name;
	int r;

	if (!len)
		return wrong(reader,
			     "a placeholder names a member of the request, as in {id}");
	if (pattern->n_names == ROUTE_VALUES_MAX)
		return wrong(reader, "a path has at most 16 placeholders");
	r = take(reader, len, &name);
	if (r == 0 && strings_have(pattern->names, pattern->n_names, name))
		return cell_fail(reader->err, CELL_INVALID_ARGUMENT, "{%s} is there twice",
				 name);
	if (r == 0 && skip(reader, '=')) {
		do
			r = literal_len(reader->at) || *reader->at == '*'
				    ? segment_read(reader)
				    : wrong(reader, "a segment is missing, as in {path=**}");
		while (r == 0 && skip(reader, '/'));
	} else if (r == 0) {
		r = segment_add(reader, SEGMENT_ONE);
	}
	if (r < 0 || !skip(reader, '}'))
		return r ?: wrong(reader, "a '}' is missing");
	pattern->spans[pattern->n_names] =
		(struct pattern_span){ (uint8_t)first, (uint8_t)(pattern->n_segments - 1) };
	pattern->names[pattern->n_names++] = name;
	return 0;
}

static int path_read(struct reader *reader)
{
	int r = 0;

	if (*reader->at != '/')
		return wrong(reader, "a path starts with '/'");
	while (r == 0 && skip(reader, '/'))
		r = skip(reader, '{') ? placeholder_read(reader) : segment_read(reader);
	if (r == 0 && *reader->at == ':' && reader->at[-1] == '/')
		return wrong(reader, "write a placeholder as {name}, not as :name");
	if (r == 0 && *reader->at == ':' && literal_len(reader->at + 1)) {
		reader->at++;
		r = take(reader, literal_len(reader->at), &reader->pattern->suffix);
	}
	if (r < 0 || !*reader->at)
		return r;
	if (*reader->at == '?')
		return wrong(reader,
			     "a path has no query; the query fills the other members");
	if (strchr("{}*", *reader->at) || strchr("}*", reader->at[-1]))
		return wrong(reader, "a placeholder or '*' must be a whole segment");
	return wrong(reader, "a path cannot have this character");
}

int pattern_parse(struct pattern *pattern, const char *text, struct cell_arena *arena,
		  struct cell_error *err)
{
	struct reader reader = { pattern, text, arena, err };
	int r;

	*pattern = (struct pattern){ 0 };
	r = path_read(&reader);
	pattern->at = (size_t)(reader.at - text);
	return r;
}

int pattern_parse_plain(struct pattern *pattern, const char *text, struct cell_arena *arena,
			struct cell_error *err)
{
	size_t plain = strcspn(text, "{*:");

	if (!text[plain])
		return pattern_parse(pattern, text, arena, err);
	pattern->at = plain;
	return cell_fail(err, CELL_INVALID_ARGUMENT, "this path cannot have '%c'",
			 text[plain]);
}
