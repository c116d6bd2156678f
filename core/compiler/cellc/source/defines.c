#include "defines.h"

#include "lex.h"

bool text_defines(const char *text, size_t len, const char *name)
{
	struct token token, last = { .kind = TOKEN_END };
	struct lexer lexer;
	int depth = 0;

	lex_init(&lexer, text, len, 0);
	for (; lex_next(&lexer, &token) != TOKEN_END; last = token) {
		bool follows_name =
			last.kind == TOKEN_IDENTIFIER && lex_is(&lexer, &last, name);

		if (follows_name && token_is(&token, '{'))
			return true;
		/* The parameters of a function, or the type of an enum. */
		if (follows_name && depth == 0 &&
		    (token_is(&token, '(') || token_is(&token, ':')))
			return true;
		if (token_is(&token, '{'))
			depth++;
		if (token_is(&token, '}'))
			depth--;
	}
	return false;
}
