/*
 * Text as tokens. Rows and queries take the same way, on both back ends. Pure.
 *
 * A word is a run of letters and digits. All else only parts words, also bytes that are not
 * UTF-8. Chinese, Japanese, Korean and Thai show no ends of words. There each sign is a
 * token, and so is each pair of neighbours: ABC gives A, AB, B, BC and C.
 * Names such as C++ and C# keep their ending, as one character that is not ASCII.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* Bytes of a token. A longer word is cut. */
#define WORD_MAX 48

struct sb_stemmer;

enum token_kind {
	TOKEN_WORD,
	TOKEN_CODE, /* a word with a digit or such an ending: no stem, no typos */
	TOKEN_SIGN,
	TOKEN_PAIR
};

struct token {
	enum token_kind kind;
	size_t start, end; /* in the text */
	char word[WORD_MAX +
		  1]; /* without case and accents; only letters, digits and marks */
	char term[WORD_MAX + 1]; /* what the index has: its stem */

	/* More terms for it, or "". They have no position, so phrases ignore them. */
	char variant[WORD_MAX +
		     1]; /* the stem of the accented word; "notepad" of Notepad++ */
	char compound[WORD_MAX + 1]; /* with the word before it: "wifi" for Fi of Wi-Fi */
	size_t compound_start;

	/* All the words that are joined with it. Each of U.S.A. has "usa". */
	struct chain {
		char term[WORD_MAX + 1];
		size_t start, end;
		bool is_number; /* such as 1,000 */
	} chain;
};

/* Set the first four, and zero the rest. */
struct words {
	struct sb_stemmer *stemmer; /* or NULL */
	const char *language;
	const char *text;
	size_t len, at;
	struct token last; /* word or sign */
	bool has_paired;   /* it with the next */
};

/* False at the end. */
bool words_next(struct words *words, struct token *ret);

/* The stem of WORD, which is that of a token. */
void word_stem(struct sb_stemmer *stemmer, const char *word, char ret[static WORD_MAX + 1]);

/* Whether WORD is too common in LANGUAGE to say anything, as "the" is. */
bool word_is_common(const char *language, const char *word);

/* The Ith language, from 0; NULL after the last. The first is "none". */
const char *language_name(size_t i);
bool language_is_known(const char *language);

/* NULL for "none", and without memory. */
struct sb_stemmer *stemmer_new(const char *language);
void stemmer_free(struct sb_stemmer *stemmer);

/* An index that was made with another version has other tokens. */
const char *words_version(void);
