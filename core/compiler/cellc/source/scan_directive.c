#include "scan_internal.h"

#include <stdlib.h>

/* The string of a line marker, escapes decoded as far as they go. */
static const char *marker_file(struct scanner *scanner, const struct token *token)
{
	const char *file;
	size_t len;

	if (lex_decode(&scanner->lexer, token, scanner->arena, &file, &len) &&
	    strlen(file) == len)
		return file;
	if (token->end - token->start < 2)
		return "";
	return memory_copy(scanner->arena, scanner->lexer.text + token->start + 1,
			   token->end - token->start - 2);
}

/* # 12 "file" 1 3 and #line 12 "file". LINE is the number's token; reads to the line's end.
 */
static void read_marker(struct scanner *scanner, const struct token *line)
{
	const struct line_marker *last = &scanner->markers.items[scanner->markers.n - 1];
	struct line_marker marker = *last;
	struct lexer *lexer = &scanner->lexer;
	const char *digits = lex_text(lexer, line, scanner->arena);
	struct token token;

	marker.line = (uint32_t)strtoul(digits, NULL, 10);
	if (lex_next(lexer, &token) == TOKEN_STRING) {
		marker.file = marker_file(scanner, &token);
		marker.is_system = false;
		while (lex_next(lexer, &token) == TOKEN_NUMBER)
			switch (lexer->text[token.start]) {
			case '1': marker.depth += marker.depth < UINT32_MAX; break;
			case '2': marker.depth -= marker.depth > 0; break;
			case '3': marker.is_system = true; break;
			}
	}
	if (token.kind != TOKEN_LINE_END)
		lex_skip_line(lexer);
	marker.at = lexer->at;
	*VECTOR_ADD(scanner->arena, &scanner->markers) = marker;
}

const struct definition *scan_definition(const struct scanner *scanner, const char *name,
					 size_t len)
{
	const char *text = scanner->lexer.text;

	for (size_t i = scanner->definitions.n; i-- > 0;) {
		const struct definition *one = &scanner->definitions.items[i];

		if (one->name_end - one->name == len &&
		    memcmp(text + one->name, name, len) == 0)
			return one;
	}
	return NULL;
}

/* What #if, #ifdef or #ifndef (KIND 0, 1, 2) says; reads from behind its name. */
static enum branch condition_read(struct scanner *scanner, int kind)
{
	struct lexer *lexer = &scanner->lexer;
	const struct definition *definition;
	struct token token, next;
	enum branch branch = BRANCH_UNKNOWN;

	lex_next(lexer, &token);
	if (kind == 0 && token.kind == TOKEN_NUMBER && token.end - token.start == 1 &&
	    (lexer->text[token.start] == '0' || lexer->text[token.start] == '1')) {
		char digit = lexer->text[token.start];

		if (lex_next(lexer, &next) == TOKEN_LINE_END || next.kind == TOKEN_END)
			branch = digit == '0' ? BRANCH_INACTIVE : BRANCH_ACTIVE;
	} else if (kind == 0 && lex_is(lexer, &token, "defined")) {
		/* What clang 19 writes around an #include that it has replaced. */
		if (lex_next(lexer, &next) == TOKEN_PUNCTUATOR)
			lex_next(lexer, &next);
		if (lex_is(lexer, &next, "__CLANG_REWRITTEN_INCLUDES"))
			branch = BRANCH_INACTIVE;
	} else if (kind != 0 && token.kind == TOKEN_IDENTIFIER) {
		definition = scan_definition(scanner, lexer->text + token.start,
					     token.end - token.start);
		if (definition)
			branch = (definition->body != 0) == (kind == 1) ? BRANCH_ACTIVE
									: BRANCH_INACTIVE;
	}
	lex_skip_line(lexer);
	return branch;
}

static void conditional_open(struct scanner *scanner, int kind)
{
	struct conditional one = { .is_outer_active = scan_is_compiled(scanner) };

	one.branch = condition_read(scanner, kind);
	if (!one.is_outer_active)
		one.branch = BRANCH_INACTIVE;
	one.was_taken = one.branch == BRANCH_ACTIVE;
	*VECTOR_ADD(scanner->arena, &scanner->conditionals) = one;
}

/* #elif and its kin; KIND -1: #else. */
static void conditional_turn(struct scanner *scanner, int kind)
{
	struct conditional *one;
	enum branch branch = kind < 0 ? BRANCH_ACTIVE : condition_read(scanner, kind);

	if (!scanner->conditionals.n)
		return;
	one = &scanner->conditionals.items[scanner->conditionals.n - 1];
	if (!one->is_outer_active || one->was_taken)
		branch = BRANCH_INACTIVE;
	else if (kind < 0 && one->branch == BRANCH_UNKNOWN)
		branch = BRANCH_UNKNOWN;
	one->branch = branch;
	one->was_taken = one->was_taken || branch == BRANCH_ACTIVE;
}

/* A macro's parameters from its parenthesis on. */
static void read_parameters(struct scanner *scanner)
{
	VECTOR(struct range) parameters = { 0 };
	struct token token;

	do {
		lex_next(&scanner->lexer, &token);
		if (token.kind == TOKEN_IDENTIFIER || token.kind == TOKEN_PUNCTUATOR)
			*VECTOR_ADD(scanner->arena, &parameters) =
				(struct range){ token.start, token.end };
	} while (!token_is(&token, ')') && scanner->lexer.in_directive &&
		 token.kind != TOKEN_END);
	scanner->parameters = parameters.items;
	scanner->n_parameters = parameters.n;
}

static void read_define(struct scanner *scanner, bool is_define)
{
	struct lexer *lexer = &scanner->lexer;
	struct definition definition = { 0 };
	struct context context = scanner->context;
	const char *file;
	struct token token;

	if (lex_next(lexer, &token) != TOKEN_IDENTIFIER) {
		lex_skip_line(lexer);
		return;
	}
	scanner->scan->has_directives = true;
	file = scanner->markers.items[scanner->markers.n - 1].file;
	definition.name = token.start;
	definition.name_end = token.end;
	if (is_define) {
		definition.body = token.end;
		definition.is_function =
			token.end < lexer->len && lexer->text[token.end] == '(';
		definition.is_built_in = file && strcmp(file, "<built-in>") == 0;
	}
	*VECTOR_ADD(scanner->arena, &scanner->definitions) = definition;
	if (!is_define) {
		lex_skip_line(lexer);
		return;
	}
	/* Only the lines are of interest without somebody to talk to, and between brackets.
	 */
	if (!scanner->diag || scanner->is_in_list) {
		lex_skip_line(lexer);
		return;
	}
	scanner->n_parameters = 0;
	if (definition.is_function)
		read_parameters(scanner);
	if (!lexer->in_directive)
		return;
	scanner->macro = &definition;
	scanner->context = (struct context){ 0 };
	scan_code(scanner);
	scanner->macro = NULL;
	scanner->context = context;
}

void scan_directive(struct scanner *scanner)
{
	static const struct {
		const char *name;
		bool is_turn;
		int kind;
	} conditionals[] = {
		{ "if", false, 0 },   { "ifdef", false, 1 },  { "ifndef", false, 2 },
		{ "elif", true, 0 },  { "elifdef", true, 1 }, { "elifndef", true, 2 },
		{ "else", true, -1 },
	};
	struct lexer *lexer = &scanner->lexer;
	struct ranges *comments = lexer->comments;
	struct token token;

	lexer->in_directive = true;
	lexer->comments = NULL;
	lex_next(lexer, &token);
	if (token.kind == TOKEN_NUMBER) {
		if (scan_is_compiled(scanner))
			read_marker(scanner, &token);
	} else if (token.kind == TOKEN_IDENTIFIER) {
		for (size_t i = 0; i < sizeof conditionals / sizeof *conditionals; i++)
			if (lex_is(lexer, &token, conditionals[i].name)) {
				if (conditionals[i].is_turn)
					conditional_turn(scanner, conditionals[i].kind);
				else
					conditional_open(scanner, conditionals[i].kind);
				break;
			}
		if (lex_is(lexer, &token, "endif")) {
			scanner->conditionals.n -= scanner->conditionals.n > 0;
		} else if (scan_is_compiled(scanner)) {
			if (lex_is(lexer, &token, "define"))
				read_define(scanner, true);
			else if (lex_is(lexer, &token, "undef"))
				read_define(scanner, false);
			else if (lex_is(lexer, &token, "line") &&
				 lex_next(lexer, &token) == TOKEN_NUMBER)
				read_marker(scanner, &token);
		}
	}
	lex_skip_line(lexer);
	lexer->comments = comments;
}
