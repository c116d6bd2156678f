#include "calls.h"

/* Leave out the directive behind a '#'. Returns whether it begins a condition. */
static bool directive_skip(struct lexer *lexer)
{
	struct token name;

	lexer->in_directive = true;
	if (lex_next(lexer, &name) == TOKEN_LINE_END)
		return false;
	lex_skip_line(lexer);
	return lex_is(lexer, &name, "if") || lex_is(lexer, &name, "ifdef") ||
	       lex_is(lexer, &name, "ifndef");
}

/* A name before a '(' is a call within braces. Outside, the last one names the function. */
struct calls calls_of_all(const char *text, size_t len, struct cell_arena *arena)
{
	struct token token, last = { 0 }, before = { 0 };
	int braces = 0, parentheses = 0;
	struct calls calls = { 0 };
	const char *caller = NULL;
	struct lexer lexer;

	lex_init(&lexer, text, len, 0);
	while (lex_next(&lexer, &token) != TOKEN_END) {
		bool is_member =
			token_is(&before, '.') || before.punctuator == PUNCTUATOR_2('-', '>');
		bool is_call =
			token_is(&token, '(') && last.kind == TOKEN_IDENTIFIER && !is_member;

		if (token.is_first && token_is(&token, '#')) {
			if (directive_skip(&lexer))
				caller = NULL;
			continue;
		}
		if (is_call && !braces && !parentheses)
			caller = lex_text(&lexer, &last, arena);
		if (is_call && braces && caller)
			*VECTOR_ADD(arena, &calls.all) = (struct call){
				.caller = caller,
				.callee = lex_text(&lexer, &last, arena),
				.name = { last.start, last.end },
			};
		braces += token_is(&token, '{') - token_is(&token, '}');
		parentheses += token_is(&token, '(') - token_is(&token, ')');
		if (!braces && (token_is(&token, ';') || token_is(&token, '}')))
			caller = NULL;
		before = last;
		last = token;
	}
	return calls;
}

/* Each call moves only once, so recursion ends. */
static void calls_move(struct calls *from, struct calls *to, const char *caller,
		       struct cell_arena *arena)
{
	for (size_t i = 0; i < from->all.n; i++) {
		struct call *call = &from->all.items[i];

		if (call->caller && strcmp(call->caller, caller) == 0) {
			*VECTOR_ADD(arena, &to->all) = *call;
			call->caller = NULL;
		}
	}
}

struct calls calls_from(const char *text, size_t len, const char *function,
			struct cell_arena *arena)
{
	struct calls rest = calls_of_all(text, len, arena), found = { 0 };

	calls_move(&rest, &found, function, arena);
	for (size_t i = 0; i < found.all.n; i++)
		calls_move(&rest, &found, found.all.items[i].callee, arena);
	return found;
}
