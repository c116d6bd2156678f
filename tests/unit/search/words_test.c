#include "search/words.h"

#include <string.h>

#include "test.h"

static bool has_term(const struct token *token, const char *term)
{
	return *term &&
	       (strcmp(token->term, term) == 0 || strcmp(token->variant, term) == 0 ||
		strcmp(token->compound, term) == 0 ||
		(token->end == token->chain.end && strcmp(token->chain.term, term) == 0));
}

/* Whether the word TYPED shares a term with TEXT. */
static bool finds(const char *language, const char *typed, const char *text)
{
	struct sb_stemmer *stemmer = stemmer_new(language);
	struct words query = { stemmer, language, typed, .len = strlen(typed) };
	struct words row = { stemmer, language, text, .len = strlen(text) };
	struct token word, token;
	bool is_found = false;

	ck_assert(words_next(&query, &word));
	while (words_next(&row, &token))
		is_found |= has_term(&token, word.term) || has_term(&token, word.variant) ||
			    has_term(&token, word.chain.term);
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

/* Whether each finds the other. */
static bool are_alike(const char *language, const char *a, const char *b)
{
	return finds(language, a, b) && finds(language, b, a);
}

TEST(other_forms_are_found_without_accents)
{
	ck_assert(are_alike("portuguese", "informacao", "informações"));
	ck_assert(are_alike("portuguese", "informacao", "informacoes"));
	ck_assert(are_alike("portuguese", "promocao", "promoções"));
	ck_assert(are_alike("portuguese", "coracoes", "coração"));
	ck_assert(are_alike("portuguese", "aviao", "aviões"));
	ck_assert(are_alike("portuguese", "paes", "pão"));
	ck_assert(are_alike("spanish", "habitacion", "habitaciones"));
	ck_assert(are_alike("spanish", "distribucion", "distribuciones"));
	ck_assert(are_alike("french", "fermees", "fermé"));
	ck_assert(!finds("english", "shao", "shoes"));
}

TEST(a_chain_of_words_is_one_word_too)
{
	ck_assert(are_alike("english", "nodejs", "Node.js"));
	ck_assert(are_alike("english", "usa", "U.S.A."));
	ck_assert(are_alike("english", "jackolanterns", "Jack-o-lantern"));
	ck_assert(are_alike("english", "plugin", "plug-in"));
	ck_assert(finds("english", "nodejs", "a Node.js-based server"));
	ck_assert(finds("english", "us", "U.S.-based"));
	ck_assert(!finds("english", "sa", "U.S.A."));
	ck_assert(!finds("english", "nodejs", "A node. JS too."));
}

TEST(thousands_are_joined_but_fractions_are_not)
{
	ck_assert(are_alike("english", "1000", "1,000"));
	ck_assert(are_alike("german", "1000000", "1.000.000"));
	ck_assert(are_alike("french", "12500", "12\u202f500"));
	ck_assert(finds("english", "1000", "$1,000.50"));
	ck_assert(finds("english", "1000", "500-1,000"));
	ck_assert(finds("english", "1000", "1,000-2,000"));
	ck_assert(!finds("english", "1000", "1,000,000"));
	ck_assert(!finds("english", "100000", "2,100,000"));
	ck_assert(!finds("english", "314", "3.14 3,14"));
	ck_assert(!finds("german", "314", "3.14 3,14"));
	ck_assert(!finds("english", "3141", "3.141"));
	ck_assert(!finds("german", "3141", "3,141"));
}

TEST(long_numbers_may_have_hyphens)
{
	ck_assert(are_alike("english", "9780131103627", "978-0-13-110362-7"));
	ck_assert(are_alike("english", "9780131103627", "978-0131103627"));
	ck_assert(are_alike("none", "080442957x", "0-8044-2957-X"));
	ck_assert(!finds("english", "978013110362", "978-0-13-110362-7"));
	ck_assert(!finds("english", "1020", "10-20"));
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
