#include "scan_internal.h"

#include <errno.h>

#define NONE SIZE_MAX

/* Whether FIRST is anywhere followed by SECOND. */
static bool has_pair(const char *text, size_t len, char first, char second)
{
	for (const char *at = text, *end = text + len;
	     at < end && (at = memchr(at, first, (size_t)(end - at))) && at + 1 < end; at++)
		if (at[1] == second)
			return true;
	return false;
}

static bool has_brackets(const char *text, size_t len)
{
	struct lexer lexer;
	struct token token;

	for (const char *at = text, *end = text + len;
	     at < end && (at = memchr(at, '[', (size_t)(end - at))) && at + 1 < end; at++) {
		if (at[1] == '[')
			return true;
		if (!at[1] || !strchr(" \t\r\n\v\f\\/<", at[1]))
			continue;
		lex_init(&lexer, text, len, (size_t)(at - text) + 1);
		if (lex_next(&lexer, &token) == TOKEN_PUNCTUATOR && token.punctuator == '[')
			return true;
	}
	return false;
}

/* A word or a digraph that goes on in the next line hides from all but the exact scan. */
static bool has_continued_word(const char *text, size_t len)
{
	for (const char *at = text, *end = text + len;
	     at < end && (at = memchr(at, '\\', (size_t)(end - at))) && at + 1 < end; at++)
		if (at > text && strchr("CEL<:[", at[-1]) && at[-1] &&
		    (at[1] == '\n' || at[1] == '\r'))
			return true;
	return false;
}

bool scan_may_open(const char *text, size_t len)
{
	return has_continued_word(text, len) || has_brackets(text, len) ||
	       has_pair(text, len, '<', ':') || memmem(text, len, "CELL", 4) != NULL;
}

bool scan_may_find(const char *text, size_t len)
{
	/* No spelling goes without "::", and hardly any C has it. */
	return has_continued_word(text, len) ||
	       (has_pair(text, len, ':', ':') && scan_may_open(text, len));
}

void scan_refresh_lines(struct scanner *scanner)
{
	struct lines *lines = &scanner->scan->lines;

	if (!lines->starts)
		lines_init(lines, scanner->lexer.text, scanner->lexer.len, scanner->arena);
	lines->markers = scanner->markers.items;
	lines->n_markers = scanner->markers.n;
}

/* Whether only macros that are nothing stand between a declaration's end and here. */
static bool is_at_start(const struct scanner *scanner)
{
	const struct definition *definition;

	if (scanner->context.n_since > WORDS_MAX)
		return false;
	for (size_t i = 0; i < scanner->context.n_since; i++) {
		const struct token *word = &scanner->context.since[i];
		struct lexer lexer;
		struct token token;

		if (word->kind != TOKEN_IDENTIFIER)
			return false;
		definition = scan_definition(scanner, scanner->lexer.text + word->start,
					     word->end - word->start);
		if (!definition || !definition->body || definition->is_function)
			return false;
		lex_init(&lexer, scanner->lexer.text, scanner->lexer.len, definition->body);
		lexer.in_directive = true;
		if (lex_next(&lexer, &token) != TOKEN_LINE_END)
			return false;
	}
	return true;
}

/* Whether what stands at TOKEN, behind lists, makes those before it bare: [[…]]; */
static void lists_end(struct scanner *scanner, size_t first, const struct token *token)
{
	const struct token *before = &scanner->context.before;
	struct attribute *final;
	bool is_after_tag = token_is(before, '}') &&
			    (scanner->context.depth > 0 || scanner->context.was_tag);
	bool is_bare = token_is(token, ';') && scanner->context.depth == 0 && !is_after_tag &&
		       is_at_start(scanner);

	for (size_t i = first; i < scanner->attributes.n; i++) {
		struct attribute *attribute = &scanner->attributes.items[i];

		attribute->after_start = token->start;
		attribute->is_bare = is_bare;
		attribute->is_after_tag = is_after_tag;
	}
	if (!is_bare || first == scanner->attributes.n)
		return;
	/* The last list takes the semicolon with it, unless a foreign attribute needs it. */
	final = &scanner->attributes.items[scanner->attributes.n - 1];
	if (final->start != final->list_start)
		return;
	final->end = token->end;
	for (struct attribute *one = final, *end = scanner->attributes.items + first;
	     one >= end && one->list_start == final->list_start; one--)
		one->list_end = token->end;
}

static bool is_word(const struct scanner *scanner, const struct token *token,
		    const char *const *words)
{
	for (; *words; words++)
		if (lex_is(&scanner->lexer, token, *words))
			return true;
	return false;
}

/* How deep we are, and whose braces these are. */
static void track(struct scanner *scanner, const struct token *token)
{
	static const char *const tags[] = { "struct", "union", "enum", NULL };
	static const char *const specifiers[] = { "__attribute__", "__attribute",
						  "__declspec",    "_Alignas",
						  "alignas",       NULL };

	if (scanner->context.depth == 0 && scanner->context.n_since <= WORDS_MAX) {
		if (scanner->context.n_since < WORDS_MAX)
			scanner->context.since[scanner->context.n_since] = *token;
		scanner->context.n_since++;
	}
	if (token->kind == TOKEN_IDENTIFIER && scanner->context.depth == 0 &&
	    strchr("sue", scanner->lexer.text[token->start]) && is_word(scanner, token, tags))
		scanner->context.is_tag = true;
	if (token->kind != TOKEN_PUNCTUATOR)
		return;
	switch (token->punctuator) {
	case '(':
		/* A function's, unless they belong to an attribute of the tag. */
		if (scanner->context.depth++ == 0 &&
		    !is_word(scanner, &scanner->context.before, specifiers))
			scanner->context.is_tag = false;
		break;
	case '{':
		if (scanner->context.depth++ == 0)
			scanner->context.was_tag = scanner->context.is_tag;
		break;
	case ';':
	case '=':
		if (scanner->context.depth == 0)
			scanner->context.is_tag = false;
		if (scanner->context.depth == 0 && token_is(token, ';'))
			scanner->context.n_since = 0;
		break;
	case ')': scanner->context.depth -= scanner->context.depth > 0; break;
	case '}':
		scanner->context.depth -= scanner->context.depth > 0;
		if (scanner->context.depth == 0) {
			scanner->context.is_tag = false;
			if (!scanner->context.was_tag)
				scanner->context.n_since = 0;
		}
		break;
	}
}

void scan_code(struct scanner *scanner)
{
	struct lexer *lexer = &scanner->lexer;
	size_t pending = NONE; /* the first attribute of lists that have just ended */
	struct token token;

	for (;;) {
		scan_next(scanner, &token);
		if (token.kind == TOKEN_END || token.kind == TOKEN_LINE_END)
			break;
		if (!scan_is_compiled(scanner))
			continue;
		if (token_is(&token, '[') ||
		    (token.kind == TOKEN_IDENTIFIER && lexer->text[token.start] == 'C' &&
		     lex_is(lexer, &token, "CELL"))) {
			size_t n = scanner->attributes.n;

			if (scan_list(scanner, &token, !token_is(&token, '['))) {
				if (pending == NONE)
					pending = n;
				continue;
			}
		}
		if (pending != NONE) {
			lists_end(scanner, pending, &token);
			pending = NONE;
		}
		if (token.punctuator == PUNCTUATOR_SCOPE)
			scan_stray_scope(scanner);
		track(scanner, &token);
		scanner->context.before = token;
	}
	if (pending != NONE)
		lists_end(scanner, pending, &token);
}

static int scan_run(struct scan *ret, const char *text, size_t len, const char *main_file, bool is_cxx,
	      struct cell_arena *arena, struct diag *diag)
{
	struct scanner scanner = { .scan = ret, .arena = arena, .diag = diag, .is_cxx = is_cxx };

	*ret = (struct scan){ 0 };
	if (!is_cxx && !scan_may_find(text, len))
		return 0;
	lex_init(&scanner.lexer, text, len, 0);
	scanner.lexer.comments = &ret->comments;
	scanner.lexer.arena = arena;
	*VECTOR_ADD(arena, &scanner.markers) =
		(struct line_marker){ .file = main_file, .line = 1 };
	scan_code(&scanner);
	if (scanner.attributes.n || scanner.has_failed)
		scan_refresh_lines(&scanner);
	ret->attributes = scanner.attributes.items;
	ret->n_attributes = scanner.attributes.n;
	return scanner.has_failed ? -EINVAL : 0;
}

int scan_text(struct scan *ret, const char *text, size_t len, const char *main_file,
	      struct cell_arena *arena, struct diag *diag)
{
	return scan_run(ret, text, len, main_file, false, arena, diag);
}

int scan_cxx_text(struct scan *ret, const char *text, size_t len, const char *main_file,
	      struct cell_arena *arena, struct diag *diag)
{
	return scan_run(ret, text, len, main_file, true, arena, diag);
}
