#include "lexer.h"

#include "limit.h"
#include "quoted.h"

#include <cell/error.h>
#include <cell/internal/text.h>
#include <errno.h>

#define BYTE_ORDER_MARK "\xef\xbb\xbf"
#define BLOCK_QUOTE     "\"\"\""

void gql_lexer_fail(struct gql_lexer *lexer, int status, struct gql_location location,
		    const char *format, ...)
{
	struct cell_error error;
	va_list args;

	if (lexer->status)
		return;
	va_start(args, format);
	lexer->status = cell_failv(&error, status, format, args);
	va_end(args);
	(void)gql_errors_add(lexer->errors, location, "%s", error.text);
	lexer->at = lexer->end;
	lexer->token.kind = GQL_TOKEN_END;
}

void *gql_lexer_alloc(struct gql_lexer *lexer, size_t size)
{
	void *memory = cell_arena_calloc(lexer->arena, 1, size);

	if (!memory)
		gql_lexer_fail(lexer, -ENOMEM, lexer->location,
			       "The server is out of memory.");
	return memory;
}

/* ---- characters ---- */

static bool is_digit(char c)
{
	return c >= '0' && c <= '9';
}

static bool is_name_start(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
}

size_t gql_name_len(const char *text, size_t len)
{
	size_t n = 0;

	while (n < len && (is_name_start(text[n]) || (n && is_digit(text[n]))))
		n++;
	return n;
}

static size_t bytes_left(const struct gql_lexer *lexer)
{
	return (size_t)(lexer->end - lexer->at);
}

/* The next byte, or NUL at the end. */
static char peek(const struct gql_lexer *lexer)
{
	if (!bytes_left(lexer))
		return '\0';
	return *lexer->at;
}

static bool is_at(const struct gql_lexer *lexer, const char *text)
{
	return bytes_left(lexer) >= strlen(text) &&
	       memcmp(lexer->at, text, strlen(text)) == 0;
}

static bool is_at_one_of(const struct gql_lexer *lexer, const char *set)
{
	return peek(lexer) && strchr(set, peek(lexer));
}

static bool is_at_line_end(const struct gql_lexer *lexer)
{
	return !bytes_left(lexer) || peek(lexer) == '\n' || peek(lexer) == '\r';
}

static void skip_ascii(struct gql_lexer *lexer, size_t n)
{
	lexer->at += n;
	lexer->location.column += (uint32_t)n;
}

/* Skip TEXT if it is next. It is ASCII, and ends no line. */
static bool skip(struct gql_lexer *lexer, const char *text)
{
	if (!is_at(lexer, text))
		return false;
	skip_ascii(lexer, strlen(text));
	return true;
}

/* Skip any one character, and return it. */
static uint32_t skip_character(struct gql_lexer *lexer)
{
	uint32_t code;
	size_t n = utf8_read(lexer->at, bytes_left(lexer), &code);

	if (!n) {
		gql_syntax_error(lexer, lexer->location, "the text is not UTF-8.");
		return 0;
	}
	lexer->at += n;
	lexer->location.column += code > UINT16_MAX ? 2 : 1;
	if (code == '\n' || (code == '\r' && peek(lexer) != '\n')) {
		lexer->location.line++;
		lexer->location.column = 1;
	}
	return code;
}

static void skip_ignored(struct gql_lexer *lexer)
{
	for (;;) {
		if (is_at_one_of(lexer, " \n\t\r,") || is_at(lexer, BYTE_ORDER_MARK)) {
			skip_character(lexer);
		} else if (peek(lexer) == '#') {
			while (!is_at_line_end(lexer))
				skip_character(lexer);
		} else {
			return;
		}
	}
}

/* ---- tokens ---- */

/* End the token here, and return a copy of its text. NULL if the lexer has failed. */
static char *token_finish(struct gql_lexer *lexer, enum gql_token_kind kind)
{
	struct gql_token *token = &lexer->token;
	char *text;

	if (lexer->status)
		return NULL;
	token->kind = kind;
	token->len = (size_t)(lexer->at - token->start);
	text = gql_lexer_alloc(lexer, token->len + 1);
	if (text)
		token->text = memcpy(text, token->start, token->len);
	return text;
}

static void skip_digits(struct gql_lexer *lexer)
{
	if (!is_digit(peek(lexer)))
		gql_syntax_error(lexer, lexer->location, "the number lacks a digit.");
	while (is_digit(peek(lexer)))
		skip_ascii(lexer, 1);
}

static void read_number(struct gql_lexer *lexer)
{
	enum gql_token_kind kind = GQL_TOKEN_INT;

	skip(lexer, "-");
	if (!skip(lexer, "0"))
		skip_digits(lexer);
	if (skip(lexer, ".")) {
		kind = GQL_TOKEN_FLOAT;
		skip_digits(lexer);
	}
	if (skip(lexer, "e") || skip(lexer, "E")) {
		kind = GQL_TOKEN_FLOAT;
		if (is_at_one_of(lexer, "+-"))
			skip_ascii(lexer, 1);
		skip_digits(lexer);
	}
	if (is_digit(peek(lexer)) || is_name_start(peek(lexer)) || peek(lexer) == '.')
		gql_syntax_error(lexer, lexer->location,
				 "the number cannot go on with \"%c\".", peek(lexer));
	token_finish(lexer, kind);
}

static void fail_at_escape(struct gql_lexer *lexer, const char *escape)
{
	lexer->at = lexer->token.start;
	lexer->location = lexer->token.location;
	while (lexer->at < escape)
		skip_character(lexer);
	gql_syntax_error(lexer, lexer->location, "the escape sequence is invalid.");
}

static void read_string(struct gql_lexer *lexer)
{
	struct gql_token *token = &lexer->token;
	const char *escape;
	char *text;

	while (!skip(lexer, "\"")) {
		skip(lexer, "\\");
		if (is_at_line_end(lexer)) {
			gql_syntax_error(lexer, lexer->location, "the string has no end.");
			return;
		}
		skip_character(lexer);
	}
	text = token_finish(lexer, GQL_TOKEN_STRING);
	if (!text)
		return;
	escape = gql_string_decode(token->start + 1, token->len - 2, text, &token->len);
	if (escape)
		fail_at_escape(lexer, escape);
	text[token->len] = '\0';
}

static void read_block_string(struct gql_lexer *lexer)
{
	struct gql_token *token = &lexer->token;
	char *text;

	while (!skip(lexer, BLOCK_QUOTE)) {
		if (!bytes_left(lexer)) {
			gql_syntax_error(lexer, lexer->location,
					 "the block string has no end.");
			return;
		}
		if (!skip(lexer, "\\" BLOCK_QUOTE))
			skip_character(lexer);
	}
	text = token_finish(lexer, GQL_TOKEN_STRING);
	if (!text)
		return;
	token->len = gql_block_string_decode(token->start + 3, token->len - 6, text);
	text[token->len] = '\0';
}

static void fail_at_character(struct gql_lexer *lexer)
{
	struct gql_location location = lexer->location;
	uint32_t code = skip_character(lexer);

	if (code == '\'')
		gql_syntax_error(lexer, location, "a string needs double quotes.");
	else if (code > ' ' && code <= '~')
		gql_syntax_error(lexer, location, "no token begins with \"%c\".", (char)code);
	else
		gql_syntax_error(lexer, location, "no token begins with U+%04X.", code);
}

void gql_lexer_next(struct gql_lexer *lexer)
{
	lexer->previous_end = lexer->at;
	skip_ignored(lexer);
	lexer->token = (struct gql_token){ .kind = GQL_TOKEN_END,
					   .location = lexer->location,
					   .start = lexer->at };
	if (!bytes_left(lexer))
		return;
	if (++lexer->n_tokens > GQL_TOKENS_MAX) {
		gql_lexer_fail(
			lexer, CELL_RESOURCE_EXHAUSTED, lexer->location,
			"The document passes the limit of %d tokens. Put large values into variables.",
			GQL_TOKENS_MAX);
	} else if (is_name_start(peek(lexer))) {
		skip_ascii(lexer, gql_name_len(lexer->at, bytes_left(lexer)));
		token_finish(lexer, GQL_TOKEN_NAME);
	} else if (is_at_one_of(lexer, "{}():$!@[]=&|")) {
		lexer->token.kind = (int)skip_character(lexer);
	} else if (skip(lexer, "...")) {
		token_finish(lexer, GQL_TOKEN_SPREAD);
	} else if (is_digit(peek(lexer)) || peek(lexer) == '-') {
		read_number(lexer);
	} else if (skip(lexer, BLOCK_QUOTE)) {
		read_block_string(lexer);
	} else if (skip(lexer, "\"")) {
		read_string(lexer);
	} else {
		fail_at_character(lexer);
	}
}
