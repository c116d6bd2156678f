#include "typo.h"

#include "words.h"

#include <cell/internal/text.h>

/* From index 1 on. ENDS gets the offset behind each letter. */
static size_t letters_of(const char *word, uint32_t letters[static WORD_MAX + 1],
			 size_t ends[static WORD_MAX + 1])
{
	size_t n = 0, len = strlen(word);

	for (size_t at = 0; at < len && n < WORD_MAX; ends[n] = at) {
		letters[++n] = 0;
		at += utf8_read(word + at, len - at, &letters[n]) ?: 1;
	}
	return n;
}

unsigned typos_allowed(const char *word)
{
	size_t n =
		letters_of(word, (uint32_t[WORD_MAX + 1]){ 0 }, (size_t[WORD_MAX + 1]){ 0 });

	return n >= 8 ? 2 : n >= 4;
}

static unsigned least(unsigned a, unsigned b)
{
	return a < b ? a : b;
}

unsigned typos_count(const char *typed, const char *word, unsigned max, size_t *ret_hopeless)
{
	uint32_t a[WORD_MAX + 1], b[WORD_MAX + 1];
	size_t ends[WORD_MAX + 1];
	size_t n_a = letters_of(typed, a, ends), n_b = letters_of(word, b, ends);
	/* The typos between the first I letters of WORD and the first K of TYPED. */
	unsigned char cost[WORD_MAX + 1][WORD_MAX + 1];

	for (size_t k = 0; k <= n_a; k++)
		cost[0][k] = (unsigned char)k;
	for (size_t i = 1; i <= n_b; i++) {
		unsigned best = cost[i][0] = (unsigned char)i;

		for (size_t k = 1; k <= n_a; k++) {
			unsigned here = least(least(cost[i - 1][k], cost[i][k - 1]) + 1,
					      cost[i - 1][k - 1] + (a[k] != b[i]));

			if (i > 1 && k > 1 && a[k] == b[i - 1] && a[k - 1] == b[i])
				here = least(here, cost[i - 2][k - 2] + 1u);
			cost[i][k] = (unsigned char)here;
			best = least(best, here);
		}
		if (best > max) {
			*ret_hopeless = ends[i];
			return max + 1;
		}
	}
	*ret_hopeless = 0;
	return least(cost[n_b][n_a], max + 1);
}
