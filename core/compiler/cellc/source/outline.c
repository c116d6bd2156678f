/*
 * Macros are not expanded here, so a body is only a guess: braces behind ')' at file scope.
 * outline_fits() checks the guesses against libclang's result.
 */
#include "outline.h"

#include "lex.h"

/* Stands for a body. C has no use for this byte outside literals. */
#define BODY '\1'

/* With more macros than this that lead to __LINE__, the search for them gives up. */
#define PLACED_MAX 256

/* A #define, #undef, #ifdef or #ifndef: it names macros without expanding them. */
struct mention {
	size_t start, end;   /* in the outline */
	const char *defined; /* NULL if it is no #define */
	size_t defined_len;
};

struct maker {
	struct outline *outline;
	struct cell_arena *arena;
	struct lexer lexer;
	size_t done; /* bytes of the text that are copied or left out */
	VECTOR(struct mention) mentions;
	struct token before;
	long depth;         /* of braces, brackets and parentheses */
	bool is_value;      /* behind '=' */
	bool is_before_tag; /* behind struct, union or enum, and what may be attributes */
};

/* ---- writing ---- */

static void copy_to(struct maker *maker, size_t end)
{
	struct outline *outline = maker->outline;

	memcpy(outline->text + outline->len, maker->lexer.text + maker->done,
	       end - maker->done);
	outline->len += end - maker->done;
	maker->done = end;
}

static void gap_add(struct maker *maker, size_t start, size_t end, char byte)
{
	struct outline *outline = maker->outline;

	if (start == end || (end - start == 1 && maker->lexer.text[start] == byte))
		return;
	copy_to(maker, start);
	*VECTOR_ADD(maker->arena, &outline->gaps) =
		(struct outline_gap){ start, end, outline->len, byte == BODY };
	outline->text[outline->len++] = byte;
	maker->done = end;
}

/* ---- reading ---- */

static bool is_directive(const struct token *token)
{
	return token_is(token, '#') && token->is_first;
}

/* The next token that is no part of a line marker. */
static void token_next(struct lexer *lexer, struct token *ret)
{
	for (lex_next(lexer, ret); is_directive(ret); lex_next(lexer, ret)) {
		struct lexer ahead = *lexer;
		struct token word;

		ahead.in_directive = true;
		if (lex_next(&ahead, &word) != TOKEN_NUMBER)
			return;
		lex_skip_line(&ahead);
		*lexer = ahead;
	}
}

/* Read the directive that begins with HASH, and keep it whole. */
static void directive_keep(struct maker *maker, const struct token *hash)
{
	struct lexer *lexer = &maker->lexer;
	struct mention mention = { 0 };
	struct token word, name;
	bool is_mention;

	lexer->in_directive = true;
	lex_next(lexer, &word);
	is_mention = lex_is(lexer, &word, "undef") || lex_is(lexer, &word, "ifdef") ||
		     lex_is(lexer, &word, "ifndef");
	if (lex_is(lexer, &word, "define") && lex_next(lexer, &name) == TOKEN_IDENTIFIER) {
		is_mention = true;
		mention.defined = lexer->text + name.start;
		mention.defined_len = name.end - name.start;
	}
	lex_skip_line(lexer);
	/* The line's end belongs to the next gap. */
	lexer->at -= lexer->at_line_start;
	mention.start = maker->outline->len + hash->start - maker->done;
	mention.end = mention.start + lexer->at - hash->start;
	if (is_mention)
		*VECTOR_ADD(maker->arena, &maker->mentions) = mention;
}

/* Leave out the body that begins with OPEN. Returns false if it has to stay. */
static bool body_drop(struct maker *maker, const struct token *open)
{
	struct lexer lexer = maker->lexer, ahead;
	struct token token;

	for (size_t depth = 1; depth > 0;) {
		token_next(&lexer, &token);
		if (token.kind == TOKEN_END || is_directive(&token))
			return false;
		depth += token_is(&token, '{');
		depth -= token_is(&token, '}');
	}
	/* TABLE(name) { 1, 2 }; */
	ahead = lexer;
	token_next(&ahead, &token);
	if (token_is(&token, ';'))
		return false;
	gap_add(maker, open->start, lexer.at, BODY);
	maker->lexer = lexer;
	return true;
}

/* Follow TOKEN at file scope, to tell the braces of functions from the others. */
static void declaration_track(struct maker *maker, const struct token *token)
{
	const struct lexer *lexer = &maker->lexer;
	bool follows_word = maker->before.kind == TOKEN_IDENTIFIER;

	if (token->kind == TOKEN_IDENTIFIER && strchr("sue", lexer->text[token->start]) &&
	    (lex_is(lexer, token, "struct") || lex_is(lexer, token, "union") ||
	     lex_is(lexer, token, "enum"))) {
		maker->is_before_tag = true;
		maker->before.kind = TOKEN_END;
		return;
	}
	if ((follows_word && !token_is(token, '(')) || token_is(token, '{'))
		maker->is_before_tag = false;
	if (token_is(token, '=') || token_is(token, ';'))
		maker->is_value = token_is(token, '=');
	maker->before = *token;
}

static void code_read(struct maker *maker, const struct token *token)
{
	if (maker->depth == 0 && token_is(token, '{') && token_is(&maker->before, ')') &&
	    !maker->is_value && !maker->is_before_tag && body_drop(maker, token)) {
		maker->before = *token;
		return;
	}
	maker->depth -= token_is(token, ')') || token_is(token, ']') || token_is(token, '}');
	if (maker->depth == 0)
		declaration_track(maker, token);
	maker->depth += token_is(token, '(') || token_is(token, '[') || token_is(token, '{');
}

/* ---- words that depend on their place ---- */

struct word {
	const char *text;
	size_t len;
};

static bool is_word_byte(char byte)
{
	return byte == '_' || (byte >= '0' && byte <= '9') || (byte >= 'a' && byte <= 'z') ||
	       (byte >= 'A' && byte <= 'Z');
}

static int mention_order(const void *offset, const void *item)
{
	const struct mention *mention = item;
	size_t at = *(const size_t *)offset;

	return at < mention->start ? -1 : at >= mention->end;
}

/* Add the macro that MENTION defines to the *N WORDS. Returns false if they are too many. */
static bool word_add(struct word *words, size_t *n, const struct mention *mention)
{
	for (size_t i = 0; i < *n; i++)
		if (words[i].len == mention->defined_len &&
		    memcmp(words[i].text, mention->defined, words[i].len) == 0)
			return true;
	if (*n == PLACED_MAX)
		return false;
	words[(*n)++] = (struct word){ mention->defined, mention->defined_len };
	return true;
}

#define WORD(text)                                                                           \
	{                                                                                    \
		text, sizeof text - 1                                                        \
	}

/* Whether the outline uses a word whose value depends on what the outline lacks. */
static bool depends_on_place(const struct maker *maker)
{
	struct word words[PLACED_MAX] = { WORD("__LINE__"),          WORD("__COUNTER__"),
					  WORD("__FILE__"),          WORD("__FILE_NAME__"),
					  WORD("__INCLUDE_LEVEL__"), WORD("__builtin_LINE"),
					  WORD("__builtin_COLUMN"),  WORD("__builtin_FILE"),
					  WORD("__BASE_FILE__") };
	const char *text = maker->outline->text, *end = text + maker->outline->len;
	size_t n = 0;

	while (words[n].text)
		n++;
	for (size_t i = 0; i < n; i++)
		for (const char *at = text;
		     (at = memmem(at, (size_t)(end - at), words[i].text, words[i].len));
		     at += words[i].len) {
			size_t offset = (size_t)(at - text);
			const struct mention *mention = NULL;

			if ((at > text && is_word_byte(at[-1])) ||
			    is_word_byte(at[words[i].len]))
				continue;
			if (maker->mentions.n)
				mention = bsearch(&offset, maker->mentions.items,
						  maker->mentions.n, sizeof *mention,
						  mention_order);
			if (!mention || (mention->defined && !word_add(words, &n, mention)))
				return true;
		}
	return false;
}

/* ---- main ---- */

bool outline_make(struct outline *ret, const char *text, size_t len, struct cell_arena *arena)
{
	struct maker maker = { .outline = ret, .arena = arena };
	struct token token;

	*ret = (struct outline){ .text = must(cell_arena_alloc(arena, len + 1)) };
	lex_init(&maker.lexer, text, len, 0);
	do {
		size_t end = maker.lexer.at;

		token_next(&maker.lexer, &token);
		gap_add(&maker, end, token.start, token.is_first ? '\n' : ' ');
		if (is_directive(&token))
			directive_keep(&maker, &token);
		else
			code_read(&maker, &token);
	} while (token.kind != TOKEN_END);
	copy_to(&maker, len);
	ret->text[ret->len] = '\0';
	return !depends_on_place(&maker);
}

/* The last gap that starts before OFFSET, which is in the outline or the text; or NULL. */
static const struct outline_gap *gap_before(const struct outline *outline, size_t offset,
					    bool is_in_text)
{
	size_t low = 0, high = outline->gaps.n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		const struct outline_gap *gap = &outline->gaps.items[middle];

		if ((is_in_text ? gap->start : gap->at) < offset)
			low = middle + 1;
		else
			high = middle;
	}
	return low ? &outline->gaps.items[low - 1] : NULL;
}

/* libclang ends a function before its body, so no declaration may reach over one. */
bool outline_fits(const struct outline *outline, const struct clang_tree *tree)
{
	for (size_t i = 0; i < tree->n_declarations; i++) {
		const struct clang_declaration *one = &tree->declarations[i];
		const struct outline_gap *last = gap_before(outline, one->end, true);

		for (size_t n = last ? (size_t)(last - outline->gaps.items) + 1 : 0;
		     n > 0 && outline->gaps.items[n - 1].end > one->start; n--)
			if (outline->gaps.items[n - 1].is_body)
				return false;
	}
	return true;
}

bool outline_from_text(const struct outline *outline, size_t offset, size_t *ret)
{
	const struct outline_gap *gap = gap_before(outline, offset, true);

	if (gap && offset < gap->end)
		return false;
	*ret = gap ? gap->at + 1 + offset - gap->end : offset;
	return true;
}

size_t outline_to_text(const struct outline *outline, size_t offset)
{
	const struct outline_gap *gap = gap_before(outline, offset, false);

	return gap ? gap->end + offset - gap->at - 1 : offset;
}
