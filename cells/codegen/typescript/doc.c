/* Doc comments. */
#include "typescript.h"

#include <string.h>

/* eslint refuses these spaces, even in a comment. */
static const char *const irregular_spaces[] = {
	"\u00a0", "\u1680", "\u180e", "\u2000", "\u2001", "\u2002", "\u2003",
	"\u2004", "\u2005", "\u2006", "\u2007", "\u2008", "\u2009", "\u200a",
	"\u200b", "\u2028", "\u2029", "\u202f", "\u205f", "\u3000", "\ufeff",
};

void typescript_doc(struct code *code, const char *doc, const char *note)
{
	for (size_t i = 0; i < sizeof irregular_spaces / sizeof *irregular_spaces; i++)
		if (strstr(doc, irregular_spaces[i]))
			doc = code_replace(doc, irregular_spaces[i], " ");
	/* The compiler would obey @ts-ignore, @internal and @deprecated. */
	code_doc_block(code, code_paragraphs(code_replace(doc, "@", "\\@"), note));
}
