/* Any bytes as a text and as a declaration. No token may hold a character of a query's
 * syntax. */
#include "search/layout.h"
#include "search/typo.h"
#include "search/words.h"

#include <cell/cell.h>
#include <ctype.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void term_check(const char *term)
{
	cell_assert(*term && cell_text_is_valid((const uint8_t *)term, strlen(term)));
	for (; *term; term++)
		cell_assert(*term & 0x80 || isdigit(*term) || islower(*term));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct words words = { stemmer_new("english"), "english", (const char *)data,
			       .len = size };
	struct token token, last = { 0 };
	struct layout *layout;

	for (; words_next(&words, &token); last = token) {
		size_t hopeless;

		cell_assert(last.start <= token.start && token.start < token.end &&
			    token.end <= size);
		term_check(token.word);
		term_check(token.term);
		if (*token.variant)
			term_check(token.variant);
		if (*token.compound)
			term_check(token.compound);
		if (*token.chain.term)
			term_check(token.chain.term);
		cell_assert(typos_count(last.word, token.word, 2, &hopeless) ==
			    typos_count(token.word, last.word, 2, &hopeless));
	}
	stemmer_free(words.stemmer);
	if (layout_new(&layout, (struct cell_bytes){ .at = data, .len = size },
		       &(struct cell_error){ 0 }) == 0)
		layout_free(layout);
	return 0;
}
