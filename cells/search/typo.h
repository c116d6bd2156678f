/* Typos: a letter too many, too few or wrong, or two neighbours that are swapped. Pure. */
#pragma once

#include <stddef.h>

/* How many typos a word may have: one from four letters on, and two from eight. */
unsigned typos_allowed(const char *word);

/*
 * The typos that make TYPED of WORD, or MAX + 1 if there are more. Both are words of tokens.
 * If *ret_hopeless is not 0, every word that begins with so many bytes of WORD has more.
 */
unsigned typos_count(const char *typed, const char *word, unsigned max, size_t *ret_hopeless);
