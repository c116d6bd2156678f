#include <cell/internal/table/token.h>

#include <cell/internal/array.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <strings.h>

static const char *behind(const char *at, const char *mark)
{
	const char *found = strstr(at, mark);

	return found ? found + strlen(mark) : at + strlen(at);
}

/* PostgreSQL's comments may have others in them. */
static const char *nested_comment_skip(const char *at)
{
	size_t depth = 0;

	do {
		if (starts_with(at, "/*")) {
			depth++;
			at++;
		} else if (starts_with(at, "*/")) {
			depth--;
			at++;
		}
		at++;
	} while (depth && *at);
	return at;
}

const char *sql_space_skip(enum sql_syntax syntax, const char *at)
{
	for (;;) {
		at += strspn(at, " \t\r\n\f\v;");
		if (syntax == SQL_SYNTAX_POSTGRES && starts_with(at, "--"))
			at += strcspn(at, "\r\n");
		else if (syntax == SQL_SYNTAX_POSTGRES && starts_with(at, "/*"))
			at = nested_comment_skip(at);
		else if (starts_with(at, "--"))
			at = behind(at, "\n");
		else if (starts_with(at, "/*"))
			at = behind(at + 2, "*/");
		else
			return at;
	}
}

static const char *quote_skip(const char *at)
{
	const char quote[] = { *at, '\0' };

	if (*at == '[')
		return behind(at, "]");
	while (*at == *quote)
		at = behind(at + 1, quote);
	return at;
}

static const char *word_skip(const char *at)
{
	while (isalnum((unsigned char)*at) || *at == '_' || *at == '$' || *at & 0x80)
		at++;
	return at;
}

static struct sql_token token_read(const char *at)
{
	if (!*at)
		return (struct sql_token){ SQL_END, .end = at };
	if (*at == '\'')
		return (struct sql_token){ SQL_STRING, .end = quote_skip(at) };
	if (strchr("\"`[", *at))
		return (struct sql_token){ SQL_QUOTED_NAME, .end = quote_skip(at) };
	if (strncasecmp(at, "x'", 2) == 0)
		return (struct sql_token){ SQL_CONSTANT, .end = quote_skip(at + 1) };
	if (isdigit((unsigned char)at[*at == '.'])) {
		char *end;

		(void)strtod(at, &end);
		return (struct sql_token){ SQL_CONSTANT, .end = word_skip(end) };
	}
	if (*at == '$')
		return (struct sql_token){ SQL_PARAMETER, .end = word_skip(at) };
	if (word_skip(at) > at)
		return (struct sql_token){ SQL_WORD, .end = word_skip(at) };
	if (strchr("<>=!|-", *at))
		at += strspn(at + 1, "<>=|");
	return (struct sql_token){ SQL_SIGN, .end = at + 1 };
}

/* Behind E'it\'s', from its first quote. */
static const char *escaped_skip(const char *at)
{
	for (at++; *at; at++) {
		if ((*at == '\\' && at[1]) || starts_with(at, "''"))
			at++;
		else if (*at == '\'')
			return at + 1;
	}
	return at;
}

/* Behind $tag$text$tag$. */
static const char *dollar_quote_skip(const char *at)
{
	const char *text = behind(at + 1, "$");
	const size_t len = (size_t)(text - at);
	const char *close = memmem(text, strlen(text), at, len);

	return close ? close + len : text + strlen(text);
}

static struct sql_token postgres_token_read(const char *at)
{
	if (*at == '[' || *at == '`')
		return (struct sql_token){ SQL_SIGN, .end = at + 1 };
	if (strncasecmp(at, "e'", 2) == 0)
		return (struct sql_token){ SQL_CONSTANT, .end = escaped_skip(at + 1) };
	if (*at == '$' && !isdigit((unsigned char)at[1]))
		return (struct sql_token){ SQL_CONSTANT, .end = dollar_quote_skip(at) };
	return token_read(at);
}

static void tokens_link(struct sql_token *tokens, size_t n)
{
	struct sql_token *end = &tokens[n - 1];

	end->next = end;
	for (size_t i = n - 1; i-- > 0;) {
		tokens[i].next = &tokens[i + 1];
		if (sql_token_is(&tokens[i], "("))
			tokens[i].next = sql_token_find(&tokens[i + 1], end, ")")->next;
		else if (sql_token_is(&tokens[i], "["))
			tokens[i].next = sql_token_find(&tokens[i + 1], end, "]")->next;
	}
}

const struct sql_token *sql_tokens_in(enum sql_syntax syntax, const char *text,
				      struct cell_arena *arena)
{
	struct sql_token *tokens = NULL, *token;
	size_t n = 0;

	do {
		const char *at = sql_space_skip(syntax, text);
		size_t quotes;

		token = array_push(arena, tokens, n);
		if (!token)
			return NULL;
		*token = syntax == SQL_SYNTAX_POSTGRES ? postgres_token_read(at)
						       : token_read(at);
		token->start = at;
		text = token->end;
		quotes = (token->kind == SQL_STRING || token->kind == SQL_QUOTED_NAME) &&
			 text - at > 1;
		token->text = cell_arena_strndup(arena, at + quotes,
						 (size_t)(text - at) - 2 * quotes);
		if (!token->text)
			return NULL;
	} while (token->kind != SQL_END);
	tokens_link(tokens, n);
	return tokens;
}

const struct sql_token *sql_tokens(const char *text, struct cell_arena *arena)
{
	return sql_tokens_in(SQL_SYNTAX_SQLITE, text, arena);
}

bool sql_token_is(const struct sql_token *token, const char *words)
{
	if (token->kind != SQL_WORD && token->kind != SQL_SIGN)
		return false;
	while (*words) {
		const char *end = strchrnul(words, ' ');

		if (end - words == token->end - token->start &&
		    strncasecmp(words, token->text, (size_t)(end - words)) == 0)
			return true;
		words = end + (*end == ' ');
	}
	return false;
}

const struct sql_token *sql_token_find(const struct sql_token *at,
				       const struct sql_token *end, const char *words)
{
	for (; at < end; at = at->next)
		if (sql_token_is(at, words))
			return at;
	return end;
}
