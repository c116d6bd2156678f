/*
 * Lexing every header would take ten times as long as reading it. So memchr() finds the few
 * bytes that matter, and the lexer runs only from there, or on a file that has "::".
 */
#include "glance.h"

#include "../source/scan.h"

#include <string.h>

struct glance {
	const char *text, *end;
	bool wants_defined;
	glance_fn *on_name;
	void *userdata;
};

static const char *find(const char *at, const char *end, char byte)
{
	return at < end ? memchr(at, byte, (size_t)(end - at)) : NULL;
}

static bool is_line_end(char byte)
{
	return byte == '\n' || byte == '\r';
}

/* ---- directives ---- */

/* Whether only blanks, a comment or a byte-order mark may precede AT on its line. */
static bool may_be_first(const char *text, const char *at)
{
	while (at > text && (unsigned char)at[-1] <= ' ' && !is_line_end(at[-1]))
		at--;
	return at == text || is_line_end(at[-1]) || at[-1] == '/' || at[-1] == '\xbf';
}

/* The lexer joins lines at a backslash, but not if blanks follow it. Compilers do. */
static bool is_cut(const struct glance *glance, const struct token *token)
{
	const char *after = glance->text + token->end;

	return token->kind == TOKEN_STRAY || (after < glance->end && *after == '\\');
}

/* The rest of an #include, at which LEXER stands. QUOTED is the kind of a "name". */
static bool include_read(const struct glance *glance, struct lexer *lexer,
			 enum glance_kind quoted)
{
	const char *name, *close;
	struct token token;

	lex_next(lexer, &token);
	name = glance->text + token.start;
	if (token.kind == TOKEN_IDENTIFIER)
		return !token.is_continued && !is_cut(glance, &token) &&
		       glance->on_name(glance->userdata, GLANCE_COMPUTED, name,
				       token.end - token.start);
	/* Anything else is an error, or the text of a comment. */
	if (token.kind == TOKEN_END || (*name != '"' && *name != '<'))
		return token.kind != TOKEN_STRAY;
	for (close = name + 1; close < glance->end; close++) {
		if (*close == '\\' || *close == '?' || (unsigned char)*close < ' ')
			return false;
		if (*close == (*name == '<' ? '>' : '"'))
			return glance->on_name(glance->userdata,
					       *name == '<' ? GLANCE_ANGLED : quoted,
					       name + 1, (size_t)(close - name - 1));
	}
	return false;
}

/* The directive whose '#' ends at AT. */
static bool directive_read(const struct glance *glance, const char *at)
{
	struct lexer lexer;
	struct token word, name;

	while (at < glance->end && (*at == ' ' || *at == '\t'))
		at++;
	/* Most are #define, #if, #ifdef, #else or #endif. */
	if (glance->end - at < 2 || *at == 'e' || (*at == 'i' && at[1] == 'f') ||
	    (*at == 'd' && !glance->wants_defined))
		return true;
	lex_init(&lexer, glance->text, (size_t)(glance->end - glance->text),
		 (size_t)(at - glance->text));
	lexer.in_directive = true;
	lex_next(&lexer, &word);
	if (is_cut(glance, &word))
		return false;
	if (lex_is(&lexer, &word, "include") || lex_is(&lexer, &word, "import"))
		return include_read(glance, &lexer, GLANCE_QUOTED);
	if (lex_is(&lexer, &word, "include_next"))
		return include_read(glance, &lexer, GLANCE_NEXT);
	if (!glance->wants_defined || !lex_is(&lexer, &word, "define"))
		return true;
	lex_next(&lexer, &name);
	return !is_cut(glance, &name) && !name.is_continued &&
	       glance->on_name(glance->userdata, GLANCE_DEFINED, glance->text + name.start,
			       name.end - name.start);
}

/* Whether the line before the one that begins at AT may be continued. */
static bool may_continue(const char *text, const char *at)
{
	if (at == text || !is_line_end(at[-1]))
		return false;
	while (at > text && (unsigned char)at[-1] <= ' ')
		at--;
	return at > text && at[-1] == '\\';
}

bool glance_directives(const char *text, size_t len, bool wants_defined, glance_fn *on_name,
		       void *userdata)
{
	const char *end = text + len;
	const struct glance glance = { text, end, wants_defined, on_name, userdata };

	/* The trigraphs for '#' and '\'. */
	for (const char *at = text; (at = find(at, end, '?')); at++)
		if (end - at > 2 && at[1] == '?' && (at[2] == '=' || at[2] == '/'))
			return false;
	for (const char *at = text; (at = find(at, end, '#')); at++)
		if (may_be_first(text, at) && !directive_read(&glance, at + 1))
			return false;
	/* The digraph for '#', which may also be split over two lines. */
	for (const char *at = text; (at = find(at, end, ':')); at++)
		if (may_continue(text, at) ||
		    (at > text && at[-1] == '%' && may_be_first(text, at - 1) &&
		     !directive_read(&glance, at + 1)))
			return false;
	return true;
}

/* ---- scopes ---- */

/* The end of the last "::", which may be split over lines; NULL if there is none. */
static const char *last_scope(const char *text, const char *end)
{
	const char *last = NULL;

	for (const char *at = text; (at = find(at, end, ':')) && at + 1 < end; at++)
		if (at[1] == ':' || at[1] == '\\')
			last = at + 2;
	return last;
}

/* Compilers end a line there, and the lexer does not. */
static bool has_lone_return(const char *text, const char *end)
{
	for (const char *at = text; (at = find(at, end, '\r')); at++)
		if (at + 1 == end || at[1] != '\n')
			return true;
	return false;
}

/* Whether "::" separates the operands of an asm statement, given the token AFTER it. */
static bool is_of_asm(const struct token *after)
{
	return after->kind == TOKEN_STRING || token_is(after, ':') || token_is(after, '[');
}

bool glance_has_scope(const char *text, size_t len)
{
	const char *last = last_scope(text, text + len);
	struct token before = { .kind = TOKEN_END }, token;
	struct lexer lexer;

	if (!last)
		return false;
	if (has_lone_return(text, text + len))
		return true;
	lex_init(&lexer, text, len, 0);
	while (lex_next(&lexer, &token) != TOKEN_END && text + token.start < last) {
		/* Not gnu::noinline, nor a C++ template's member. */
		if (token.punctuator == PUNCTUATOR_SCOPE &&
		    (token.is_first ||
		     !(scan_is_foreign(&lexer, &before) || token_is(&before, '>')))) {
			lex_next(&lexer, &token);
			if (!is_of_asm(&token))
				return true;
		}
		before = token;
	}
	return false;
}
