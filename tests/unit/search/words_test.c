#include "search/words.h"

#include <string.h>

#include "test.h"

static bool has_term(const struct token *token, const char *term)
{
	return *term &&
	       (strcmp(token->term, term) == 0 || strcmp(token->variant, term) == 0 ||
		strcmp(token->compound, term) == 0);
}

/* Whether the word TYPED shares a term with TEXT. */
static bool finds(const char *language, const char *typed, const char *text)
{
	struct sb_stemmer *stemmer = stemmer_new(language);
	struct words query = { .stemmer = stemmer, .text = typed, .len = strlen(typed) };
	struct words row = { .stemmer = stemmer, .text = text, .len = strlen(text) };
	struct token word, token;
	bool is_found = false;

	ck_assert(words_next(&query, &word));
	while (words_next(&row, &token))
		is_found |= has_term(&token, word.term) || has_term(&token, word.variant);
	stemmer_free(stemmer);
	return is_found;
}

TEST(forms_with_accents_find_each_other)
{
	ck_assert(finds("spanish", "habitación", "habitaciones"));
	ck_assert(finds("spanish", "HABITACIONES", "habitacio\xcc\x81n"));
	ck_assert(finds("portuguese", "informação", "informações"));
	ck_assert(finds("french", "fermé", "fermée"));
	ck_assert(finds("turkish", "gözlük", "gözlükler"));
}

TEST(accents_may_be_missing_on_either_side)
{
	ck_assert(finds("spanish", "habitacion", "habitación"));
	ck_assert(finds("portuguese", "informações", "informacoes"));
}

TEST(a_hyphen_joins_words_but_not_numbers)
{
	ck_assert(finds("none", "wifi", "Wi-Fi-ready"));
	ck_assert(finds("none", "wifi", "Wi\u2011Fi"));
	ck_assert(finds("none", "fi", "Wi-Fi"));
	ck_assert(finds("english", "email", "two e-mails"));
	ck_assert(finds("english", "f150", "F-150"));
	ck_assert(!finds("none", "wifi", "wi - fi, wi fi"));
	ck_assert(!finds("none", "12", "1-2"));
}

TEST(names_keep_their_ending)
{
	ck_assert(finds("english", "c++", "C/C++17"));
	ck_assert(finds("english", "c#", "(C♯)"));
	ck_assert(!finds("english", "C++", "C# and C"));
	ck_assert(!finds("english", "C", "C# and C++"));
	ck_assert(finds("english", "notepad", "Notepad++"));
	ck_assert(finds("english", "order", "Order#5"));
	ck_assert(finds("english", "x", "x++y"));
}
