#include "locate.h"

#include <cell/internal/text.h>
#include <ctype.h>

#define CONDITIONS_MAX 64

struct scanner {
	const char *text, *wanted;
	unsigned braces;
	/* Each branch of an #if begins with the same open braces. */
	unsigned braces_at_if[CONDITIONS_MAX], n_conditions;
	struct declaration {
		const char *start, *name;
		unsigned brackets;
		bool has_code, is_marked;
	} current;
	struct span span;
	unsigned n_found;
};

static bool is_word(char c)
{
	return isalnum((unsigned char)c) || c == '_' || c == '$' || (unsigned char)c > 127;
}

static bool is_comment(const char *at)
{
	return at[0] == '/' && (at[1] == '*' || at[1] == '/');
}

/* The next STOP or line end that no backslash escapes. */
static const char *skip_to(const char *at, char stop)
{
	for (; *at && *at != stop && *at != '\n'; at++)
		if (*at == '\\' && at[1])
			at++;
	return at;
}

static const char *token_end(const char *at)
{
	const char *end = at + 1;

	if (is_comment(at) && at[1] == '/')
		return skip_to(at, '\n');
	if (is_comment(at)) {
		end = strstr(at + 2, "*/");
		return end ? end + 2 : at + strlen(at);
	}
	if (*at == '"' || *at == '\'') {
		end = skip_to(end, *at);
		return end + (*end == *at);
	}
	if (*at == '\\' && *end)
		return end + 1;
	while (is_word(*at) &&
	       (is_word(*end) || (isdigit((unsigned char)*at) && *end == '\'')))
		end++;
	return end;
}

static unsigned line_of(const char *text, const char *at)
{
	unsigned line = 1;

	for (; text < at; text++)
		line += *text == '\n';
	return line;
}

static bool starts_line(const char *text, const char *at)
{
	while (at > text && isblank((unsigned char)at[-1]))
		at--;
	return at == text || at[-1] == '\n';
}

/* Returns its end. */
static const char *directive_take(struct scanner *s, const char *at)
{
	at += 1 + strspn(at + 1, " \t");
	if (starts_with(at, "if"))
		s->braces_at_if[s->n_conditions++ % CONDITIONS_MAX] = s->braces;
	else if (starts_with(at, "el") && s->n_conditions)
		s->braces = s->braces_at_if[(s->n_conditions - 1) % CONDITIONS_MAX];
	else if (starts_with(at, "endif") && s->n_conditions)
		s->n_conditions--;
	while (*at && *at != '\n')
		at = token_end(at);
	if (!s->current.has_code)
		s->current.start = NULL;
	return at;
}

static void body_end(struct scanner *s, const char *end)
{
	const struct declaration *it = &s->current;

	if (it->name && it->is_marked && s->n_found++ == 0)
		s->span = (struct span){ .start = (size_t)(it->start - s->text),
					 .end = (size_t)(end - s->text),
					 .first = line_of(s->text, it->start),
					 .name = line_of(s->text, it->name),
					 .last = line_of(s->text, end) };
	s->current = (struct declaration){ 0 };
}

/* Whether the token is WORD, and NEXT follows it. */
static bool token_is(const char *at, const char *end, const char *word, const char *next)
{
	return text_after(at, word) == end && starts_with(end + strspn(end, " \t\n"), next);
}

/* A token at file scope. */
static void head_take(struct scanner *s, const char *at, const char *end)
{
	struct declaration *it = &s->current;

	/* A comment behind code belongs to that code. */
	if (!it->start && (!is_comment(at) || starts_line(s->text, at)))
		it->start = at;
	if (is_comment(at))
		return;
	it->has_code = true;
	if (*at == '(' || *at == '[')
		it->brackets++;
	else if ((*at == ')' || *at == ']') && it->brackets)
		it->brackets--;
	else if (token_is(at, end, "ai", "::"))
		it->is_marked = true;
	else if (!it->brackets && token_is(at, end, s->wanted, "("))
		it->name = at;
	else if (!it->brackets && *at == '{')
		s->braces = 1;
	else if (*at == ';' || token_is(at, end, "\"C\"", "{"))
		*it = (struct declaration){ .brackets = 0 };
}

unsigned locate_function(const char *text, const char *name, struct span *ret_span)
{
	struct scanner s = { .text = text, .wanted = name };
	const char *end;

	for (const char *at = text; *at; at = end) {
		end = token_end(at);
		if (*at == '#') {
			end = directive_take(&s, at);
		} else if (isspace((unsigned char)*at)) {
			if (*at == '\n' && end[strspn(end, " \t")] == '\n' &&
			    !s.current.has_code)
				s.current.start = NULL;
		} else if (!s.braces) {
			head_take(&s, at, end);
			/* The braces of extern "C" hold declarations. */
			if (token_is(at, end, "\"C\"", "{"))
				end = strchr(end, '{') + 1;
		} else if (*at == '{') {
			s.braces++;
		} else if (*at == '}' && --s.braces == 0) {
			body_end(&s, end);
		}
	}
	if (s.n_found == 1)
		*ret_span = s.span;
	return s.n_found;
}
