#include "names.h"

#include "../util/writer.h"
#include "lex.h"

#include <cell/internal/text.h>

/* Reads the text that the I-th marker of LINES holds for. False for the compiler's own. */
static bool part_open(struct lexer *lexer, const struct lines *lines, size_t i)
{
	const struct line_marker *marker = &lines->markers[i];
	size_t end = lines->len;

	if (marker->is_system || !marker->file || strcmp(marker->file, "<built-in>") == 0 ||
	    strcmp(marker->file, "<command-line>") == 0)
		return false;
	if (i + 1 < lines->n_markers)
		end = lines->markers[i + 1].at;
	lex_init(lexer, lines->text, end, marker->at);
	lexer->at_line_start = true;
	return true;
}

/* lex_next(), which also notices where a directive begins. */
static bool token_next(struct lexer *lexer, struct token *ret)
{
	if (lex_next(lexer, ret) == TOKEN_END)
		return false;
	if (ret->is_first && token_is(ret, '#'))
		lexer->in_directive = true;
	return true;
}

/* ---- undeclared names ---- */

struct reader {
	struct lexer lexer;
	struct cell_arena *arena;
	size_t depth; /* of braces */
	const char **used, **declared;
	size_t n_used, n_declared;
};

static bool is_word(const struct lexer *lexer, const struct token *token, const char *word)
{
	return token->kind == TOKEN_IDENTIFIER && lex_is(lexer, token, word);
}

static void name_note(struct reader *r, const struct token *before, const struct token *name,
		      const struct token *after)
{
	const struct lexer *lexer = &r->lexer;
	bool is_used = token_is(after, '(');
	bool is_declared = r->depth == 0 && !lexer->in_directive;
	const char *text;

	if (!memchr(lexer->text + name->start, '_', name->end - name->start))
		return;
	if (token_is(before, '.') || before->punctuator == PUNCTUATOR_2('-', '>'))
		return;
	if (is_word(lexer, before, "struct")) {
		is_used = true;
		is_declared = token_is(after, '{') || token_is(after, ';');
	}
	if (is_word(lexer, before, "define"))
		is_declared = true;
	if (!is_used && !is_declared)
		return;
	text = lex_text(lexer, name, r->arena);
	if (is_declared)
		*must_add(r->arena, r->declared, r->n_declared) = text;
	else
		*must_add(r->arena, r->used, r->n_used) = text;
}

static void part_read(struct reader *r)
{
	struct token before = { 0 }, token = { 0 }, after;

	while (token_next(&r->lexer, &after)) {
		if (token.kind == TOKEN_IDENTIFIER)
			name_note(r, &before, &token, &after);
		if (token_is(&after, '{') && !r->lexer.in_directive)
			r->depth++;
		if (token_is(&after, '}') && !r->lexer.in_directive && r->depth > 0)
			r->depth--;
		before = token;
		token = after;
	}
}

struct names names_undeclared(const struct lines *lines, struct cell_arena *arena)
{
	struct reader r = { .arena = arena };
	struct names names = { 0 };

	for (size_t i = 0; i < lines->n_markers; i++)
		if (part_open(&r.lexer, lines, i))
			part_read(&r);
	strings_sort(r.used, r.n_used);
	strings_sort(r.declared, r.n_declared);
	for (size_t i = 0; i < r.n_used; i++) {
		if (i > 0 && strcmp(r.used[i], r.used[i - 1]) == 0)
			continue;
		if (r.n_declared && bsearch(&r.used[i], r.declared, r.n_declared,
					    sizeof *r.declared, strings_compare))
			continue;
		*must_add(arena, names.used, names.n_used) = r.used[i];
	}
	return names;
}

bool names_text_has(const char *text, size_t len, const char *name)
{
	struct lexer lexer;
	struct token token;

	lex_init(&lexer, text, len, 0);
	while (token_next(&lexer, &token))
		if (is_word(&lexer, &token, name))
			return true;
	return false;
}

bool names_text_declares(const char *text, size_t len, const char *name)
{
	struct token before = { 0 }, token = { 0 }, after;
	struct lexer lexer;

	lex_init(&lexer, text, len, 0);
	while (token_next(&lexer, &after)) {
		bool has_type = before.kind == TOKEN_IDENTIFIER || token_is(&before, '*');

		if (is_word(&lexer, &token, name) && token_is(&after, '(') && has_type &&
		    !is_word(&lexer, &before, "return") && !lexer.in_directive)
			return true;
		before = token;
		token = after;
	}
	return false;
}

/* ---- feature test macros ---- */

/* LEXER stands behind `#define`. Returns the option for a feature test macro, else NULL. */
static const char *feature_read(struct lexer *lexer, struct cell_arena *arena)
{
	const char *name, *value = "";
	struct token token;

	if (lex_next(lexer, &token) != TOKEN_IDENTIFIER)
		return NULL;
	name = lex_text(lexer, &token, arena);
	if (*name != '_' || !(len_before(name, "_SOURCE") || len_before(name, "_BITS")))
		return NULL;
	if (lex_next(lexer, &token) == TOKEN_NUMBER)
		value = lex_text(lexer, &token, arena);
	return must_printf(arena, "-D%s=%s", name, value);
}

const char *const *names_features(const struct lines *lines, struct cell_arena *arena)
{
	const char **options = NULL;
	size_t n = 0;

	for (size_t i = 0; i < lines->n_markers; i++) {
		const char *file = lines->markers[i].file;
		struct lexer lexer;
		struct token token;

		if (file && len_before(file, "/features.h"))
			break;
		if (!part_open(&lexer, lines, i))
			continue;
		while (token_next(&lexer, &token)) {
			const char *option = NULL;

			if (lexer.in_directive && is_word(&lexer, &token, "define"))
				option = feature_read(&lexer, arena);
			if (option)
				*must_add(arena, options, n) = option;
		}
	}
	*must_add(arena, options, n) = NULL;
	return options;
}
