#include "mentions.h"

#include "../util/writer.h"
#include "lex.h"

#include <string.h>

#define WORD "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"

enum kind { KIND_OTHER, KIND_REMOTE, KIND_TABLE };

struct reader {
	struct mentions *mentions;
	struct cell_arena *arena;
	struct lexer lexer;
	struct token token;
};

static void advance(struct reader *r)
{
	(void)lex_next(&r->lexer, &r->token);
}

static bool is_word(const struct reader *r, const char *word)
{
	return r->token.kind == TOKEN_IDENTIFIER && lex_is(&r->lexer, &r->token, word);
}

/* Add the words of TEXT. Returns the last: "config" of "global.config". NULL if it has none.
 */
static const char *words_add(struct reader *r, const char *text)
{
	struct mentions *all = r->mentions;
	const char *word = NULL;

	for (text += strcspn(text, WORD); *text; text += strcspn(text, WORD)) {
		size_t len = strspn(text, WORD);

		word = must_printf(r->arena, "%.*s", (int)len, text);
		*must_add(r->arena, all->words, all->n_words) = word;
		text += len;
	}
	return word;
}

/* The current token, if it is a string or an identifier; else NULL. */
static const char *value_of(struct reader *r)
{
	const char *text;
	size_t len;

	if (r->token.kind == TOKEN_IDENTIFIER)
		return lex_text(&r->lexer, &r->token, r->arena);
	if (r->token.kind == TOKEN_STRING && !r->token.is_unterminated &&
	    lex_decode(&r->lexer, &r->token, r->arena, &text, &len))
		return text;
	return NULL;
}

/* ARGUMENT is the name before VALUE, or "". */
static void value_add(struct reader *r, enum kind kind, const char *argument,
		      const char *value)
{
	struct mentions *all = r->mentions;
	const char *word = words_add(r, value);

	if (!word)
		return;
	if (kind == KIND_REMOTE)
		*must_add(r->arena, all->remotes, all->n_remotes) =
			must_printf(r->arena, "%.*s", (int)strspn(value, WORD), value);
	if (kind == KIND_TABLE &&
	    (!*argument || strcmp(argument, "name") == 0 || strcmp(argument, "shared") == 0))
		*must_add(r->arena, all->tables, all->n_tables) = word;
}

/* Read from an opening parenthesis to behind its closing one. */
static void arguments_read(struct reader *r, enum kind kind)
{
	const char *argument = "";
	size_t depth = 0;

	do {
		const char *value = value_of(r);

		if (token_is(&r->token, '('))
			depth++;
		if (token_is(&r->token, ')'))
			depth--;
		advance(r);
		if (value && token_is(&r->token, '='))
			argument = value;
		else if (value)
			value_add(r, kind, argument, value);
	} while (depth > 0 && r->token.kind != TOKEN_END);
}

/* Read from the name of an attribute to behind its arguments. */
static enum kind attribute_read(struct reader *r)
{
	enum kind kind = KIND_OTHER;

	if (is_word(r, "remote"))
		kind = KIND_REMOTE;
	if (is_word(r, "table") || is_word(r, "topic"))
		kind = KIND_TABLE;
	advance(r);
	if (token_is(&r->token, '('))
		arguments_read(r, kind);
	return kind;
}

void mentions_read(struct mentions *mentions, const char *text, size_t len,
		   struct cell_arena *arena)
{
	struct reader r = { .mentions = mentions, .arena = arena };
	bool wants_tag = false;

	lex_init(&r.lexer, text, len, 0);
	advance(&r);
	while (r.token.kind != TOKEN_END) {
		const struct token token = r.token;

		advance(&r);
		/* C has no other use for "::". */
		if (token.punctuator == PUNCTUATOR_SCOPE && attribute_read(&r) == KIND_TABLE)
			wants_tag = true;
		if (wants_tag && token.kind == TOKEN_IDENTIFIER && token_is(&r.token, '{')) {
			*must_add(arena, mentions->tables, mentions->n_tables) =
				lex_text(&r.lexer, &token, arena);
			wants_tag = false;
		}
	}
}
