#include "words.h"

#include <cell/internal/text.h>
#include <libstemmer.h>
#include <stdio.h>
#include <utf8proc.h>

/* Code points of a word while it is folded. Unicode turns one into at most 18. */
#define CODES_MAX (WORD_MAX + 18)

enum role { ROLE_SPACE, ROLE_LETTER, ROLE_DIGIT, ROLE_SIGN, ROLE_MARK };

/* Scripts that are written without spaces, or that join particles to their words. */
static bool is_sign(uint32_t code)
{
	static const uint32_t ranges[][2] = {
		{ 0x0e00, 0x0eff },   /* Thai, Lao */
		{ 0x1000, 0x109f },   /* Myanmar */
		{ 0x1100, 0x11ff },   /* Hangul letters */
		{ 0x1780, 0x17ff },   /* Khmer */
		{ 0x2e80, 0x9fff },   /* kana, Han */
		{ 0xac00, 0xd7ff },   /* Hangul syllables */
		{ 0xf900, 0xfaff },   /* Han */
		{ 0xff66, 0xffdc },   /* half-width forms */
		{ 0x20000, 0x3ffff }, /* Han */
	};

	for (size_t i = 0; i < sizeof ranges / sizeof *ranges && code >= ranges[i][0]; i++)
		if (code <= ranges[i][1])
			return true;
	return false;
}

static enum role role_of(uint32_t code)
{
	utf8proc_category_t is = utf8proc_category((utf8proc_int32_t)code);

	/* Also the soft hyphen, the rest of a Hangul syllable, and half-width voice marks. */
	if ((is >= UTF8PROC_CATEGORY_MN && is <= UTF8PROC_CATEGORY_ME) || code == 0xad ||
	    (code >= 0x1160 && code <= 0x11ff) || code == 0xff9e || code == 0xff9f)
		return ROLE_MARK;
	if (is < UTF8PROC_CATEGORY_LU || is > UTF8PROC_CATEGORY_NO)
		return ROLE_SPACE;
	if (is_sign(code))
		return ROLE_SIGN;
	return is >= UTF8PROC_CATEGORY_ND ? ROLE_DIGIT : ROLE_LETTER;
}

/* Of the character at the cursor. */
static enum role role_next(const struct words *words, size_t *ret_len)
{
	uint32_t code = 0;
	size_t len = words->at < words->len ? utf8_read(words->text + words->at,
							words->len - words->at, &code)
					    : 0;

	*ret_len = len ?: 1;
	return len ? role_of(code) : ROLE_SPACE;
}

/* ---- folding ---- */

/* Accents, and the vowel points of Hebrew and Arabic. The Cyrillic short i is a letter. */
static bool is_accent(int32_t before, int32_t code)
{
	if (code >= 0x300 && code <= 0x36f)
		return before != 0x438 || code != 0x306;
	return code >= 0x591 && code <= 0x65f && role_of((uint32_t)code) == ROLE_MARK;
}

/* Latin letters whose stroke or ligature Unicode does not take apart. */
static const char *plain_of(int32_t code)
{
	switch (code) {
	case 0xe6: return "ae";
	case 0xf0:
	case 0x111: return "d";
	case 0xf8: return "o";
	case 0x131: return "i";
	case 0x142: return "l";
	case 0x153: return "oe";
	default: return NULL;
	}
}

enum accents { ACCENTS_GO, ACCENTS_STAY };

static size_t codes_fold(const char *text, size_t len, enum accents accents,
			 int32_t codes[static CODES_MAX])
{
	size_t n = 0;

	for (size_t at = 0; at < len && n < WORD_MAX;) {
		int32_t parts[18];
		uint32_t code = 0;
		utf8proc_ssize_t n_parts;

		at += utf8_read(text + at, len - at, &code) ?: 1;
		n_parts = utf8proc_decompose_char((utf8proc_int32_t)code, parts, 18,
						  UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT |
							  UTF8PROC_CASEFOLD | UTF8PROC_IGNORE,
						  &(int){ 0 });
		for (utf8proc_ssize_t i = 0; i < n_parts && i < 18; i++)
			if (role_of((uint32_t)parts[i]) != ROLE_SPACE &&
			    (accents == ACCENTS_STAY ||
			     !is_accent(n ? codes[n - 1] : 0, parts[i])))
				codes[n++] = parts[i];
	}
	return (size_t)utf8proc_normalize_utf32(codes, (utf8proc_ssize_t)n, UTF8PROC_COMPOSE);
}

/* At most ROOM bytes, and a NUL. */
static void fold(const char *text, size_t len, enum accents accents, char *out, size_t room)
{
	int32_t codes[CODES_MAX];
	size_t n = 0, n_codes;

	for (; n < len && n < room && !(text[n] & 0x80); n++)
		out[n] = (char)(text[n] | 0x20); /* digits have that bit */
	out[n] = '\0';
	if (n == len)
		return;
	n_codes = codes_fold(text, len, accents, codes);
	n = 0;
	for (size_t i = 0; i < n_codes; i++) {
		const char *plain = accents == ACCENTS_GO ? plain_of(codes[i]) : NULL;
		char bytes[4];
		size_t size = plain ? strlen(plain) : utf8_put(bytes, (uint32_t)codes[i]);

		if (n + size > room)
			break;
		memcpy(out + n, plain ?: bytes, size);
		n += size;
	}
	out[n] = '\0';
}

void word_stem(struct sb_stemmer *stemmer, const char *word, char ret[static WORD_MAX + 1])
{
	const char *stem =
		stemmer ? (const char *)sb_stemmer_stem(stemmer, (const sb_symbol *)word,
							(int)strlen(word))
			: NULL;
	size_t len = stem ? (size_t)sb_stemmer_length(stemmer) : 0;

	if (len == 0 || len > WORD_MAX) {
		stem = word;
		len = strlen(word);
	}
	memcpy(ret, stem, len);
	ret[len] = '\0';
}

/* ---- cutting ---- */

/* The next word or sign. Its word may be empty. */
static bool piece_next(struct words *words, struct token *ret)
{
	enum role role;
	size_t len;

	while ((role = role_next(words, &len)) == ROLE_SPACE || role == ROLE_MARK) {
		if (words->at >= words->len)
			return false;
		words->at += len;
	}
	ret->start = words->at;
	ret->kind = role == ROLE_SIGN ? TOKEN_SIGN : TOKEN_WORD;
	do {
		if (role == ROLE_DIGIT)
			ret->kind = TOKEN_CODE;
		words->at += len;
		role = role_next(words, &len);
	} while (role == ROLE_MARK ||
		 (ret->kind != TOKEN_SIGN && role != ROLE_SPACE && role != ROLE_SIGN));
	ret->end = words->at;
	fold(words->text + ret->start, ret->end - ret->start, ACCENTS_GO, ret->word,
	     ret->kind == TOKEN_SIGN ? WORD_MAX / 2 : WORD_MAX);
	return true;
}

/* Whether the text has MARK at the offset AT. */
static bool has_at(const struct words *words, size_t at, const char *mark)
{
	return strlen(mark) <= words->len - at &&
	       memcmp(words->text + at, mark, strlen(mark)) == 0;
}

/* "Order#" is no name, and neither are "a#b" and "a++b". */
static void ending_take(struct words *words, struct token *token)
{
	static const struct {
		const char *typed, *stored;
		size_t word_max;
	} endings[] = {
		{ .typed = "++", .stored = "⧺", .word_max = WORD_MAX - 3 },
		{ .typed = "#", .stored = "♯", .word_max = 1 },
		{ .typed = "♯", .stored = "♯", .word_max = 1 },
	};
	const size_t len = strlen(token->word);

	for (size_t i = 0; i < sizeof endings / sizeof *endings; i++) {
		if (len > endings[i].word_max || !has_at(words, token->end, endings[i].typed))
			continue;
		words->at += strlen(endings[i].typed);
		if (role_next(words, &(size_t){ 0 }) == ROLE_LETTER) {
			words->at = token->end;
			return;
		}
		if (len > 1)
			word_stem(words->stemmer, token->word, token->variant);
		memcpy(token->word + len, endings[i].stored, strlen(endings[i].stored) + 1);
		token->end = words->at;
		token->kind = TOKEN_CODE;
		return;
	}
}

/* The next piece that has a word, with its ending. */
static bool word_next(struct words *words, struct token *ret)
{
	do {
		if (!piece_next(words, ret))
			return false;
	} while (!*ret->word);
	*ret->variant = *ret->compound = '\0';
	if (ret->kind == TOKEN_WORD)
		ending_take(words, ret);
	return true;
}

/* ---- accents ---- */

/*
 * WORD has no accents. Give its ending those that the stemmer needs. Portuguese plurals in
 * -ões and -ães become singulars, since Snowball often leaves them apart.
 */
static bool ending_restore(const char *language, const char *word,
			   char ret[static WORD_MAX + 1])
{
	static const struct {
		const char *language, *plain, *accented;
	} endings[] = {
		{ "french", "ee", "ée" },        { "french", "ees", "ées" },
		{ "portuguese", "cao", "ção" },  { "portuguese", "coes", "ção" },
		{ "portuguese", "oes", "ão" },   { "portuguese", "aes", "ão" },
		{ "spanish", "acion", "ación" }, { "spanish", "ucion", "ución" },
	};

	for (size_t i = 0; i < sizeof endings / sizeof *endings; i++) {
		int kept;

		if (strcmp(language, endings[i].language) != 0)
			continue;
		kept = (int)strlen(word) - (int)strlen(endings[i].plain);
		if (kept >= 0 && strcmp(word + kept, endings[i].plain) == 0)
			return snprintf(ret, WORD_MAX + 1, "%.*s%s", kept, word,
					endings[i].accented) <= WORD_MAX;
	}
	return false;
}

/* Snowball knows endings such as -ación only with their accents. */
static void accented_stem(const struct words *words, struct token *token)
{
	char word[WORD_MAX + 1], stem[WORD_MAX + 1];

	if (!ending_restore(words->language, token->word, word))
		fold(words->text + token->start, token->end - token->start, ACCENTS_STAY,
		     word, WORD_MAX);
	if (strcmp(word, token->word) == 0)
		return;
	word_stem(words->stemmer, word, stem);
	fold(stem, strlen(stem), ACCENTS_GO, token->variant, WORD_MAX);
	if (strcmp(token->variant, token->term) == 0)
		*token->variant = '\0';
}

/* ---- joined words ---- */

/* Numbers with hyphens count as one from this length on: 555-1234 does, and 10-20 does not.
 */
#define SERIAL_MIN 7

static bool is_hyphen(uint32_t code)
{
	return code == '-' || code == 0x2010 || code == 0x2011;
}

/* Whether CODE stands between thousands. In German, 1,000 is a fraction. */
static bool is_separator(const char *language, uint32_t code)
{
	static const char with_comma[] =
		" arabic english hindi irish nepali none porter tamil ";
	static const char with_point[] =
		" basque catalan danish dutch german greek indonesian"
		" italian portuguese romanian serbian spanish turkish ";

	if (code == ',')
		return strstr(with_comma, language);
	if (code == '.')
		return strstr(with_point, language);
	return code == '\'' || code == 0x2019 || code == 0xa0 || code == 0x202f;
}

/* The character between LAST and NEXT, or 0 unless there is just one. */
static uint32_t joint_of(const struct words *words, const struct token *last,
			 const struct token *next)
{
	const size_t len = next->start - last->end;
	uint32_t code = 0;

	if (!*last->word || last->kind == TOKEN_SIGN || next->kind == TOKEN_SIGN || !len ||
	    utf8_read(words->text + last->end, len, &code) != len)
		return 0;
	return code;
}

static bool are_codes(const struct token *a, const struct token *b)
{
	return a->kind == TOKEN_CODE && b->kind == TOKEN_CODE;
}

/* The number of TOKEN's digits, or 0 if it has anything else. */
static size_t digits_count(const struct token *token)
{
	const size_t n = strspn(token->word, "0123456789");

	return token->word[n] ? 0 : n;
}

/* 3.14 is not 314. */
static bool is_joined(const struct words *words, const struct token *last,
		      const struct token *next, bool is_number)
{
	const uint32_t joint = joint_of(words, last, next);

	if (is_number)
		return digits_count(next) == 3 && is_separator(words->language, joint);
	return is_hyphen(joint) || (joint == '.' && !are_codes(last, next));
}

/* 1-2 is not 12, and U.S.A. has no "sa". */
static void compound_make(const struct words *words, struct token *token)
{
	const struct token *last = &words->last;
	const bool has_code = last->kind == TOKEN_CODE || token->kind == TOKEN_CODE;
	char word[WORD_MAX + 1];

	if (!is_joined(words, last, token, false) || are_codes(last, token))
		return;
	if (words->text[last->end] == '.' && !last->word[1] && !token->word[1])
		return;
	if (snprintf(word, sizeof word, "%s%s", last->word, token->word) > WORD_MAX)
		return;
	word_stem(has_code ? NULL : words->stemmer, word, token->compound);
	token->compound_start = last->start;
}

/* Whether it is worth reading ahead. Most words are followed by a space. */
static bool may_be_joined(const struct words *words)
{
	return words->len - words->at >= 2 && words->text[words->at] != ' ' &&
	       words->text[words->at + 1] != ' ';
}

/* Give FIRST the chain that begins with it, if there is one. WORDS is just behind FIRST. */
static bool chain_read(const struct words *words, struct token *first, bool is_number)
{
	struct words ahead = *words;
	struct token last = *first, next;
	bool has_code = first->kind == TOKEN_CODE, is_serial = false;
	char word[WORD_MAX + 1];
	size_t len = strlen(first->word);

	memcpy(word, first->word, len + 1);
	while (word_next(&ahead, &next) && is_joined(words, &last, &next, is_number)) {
		if (len + strlen(next.word) <= WORD_MAX)
			memcpy(word + len, next.word, strlen(next.word) + 1);
		len += strlen(next.word);
		has_code |= next.kind == TOKEN_CODE;
		is_serial |= !is_number && are_codes(&last, &next);
		last = next;
	}
	if (last.end == first->end)
		return false;
	first->chain = (struct chain){ .start = first->start,
				       .end = last.end,
				       .is_number = is_number };
	if (len <= WORD_MAX && (!is_serial || len >= SERIAL_MIN))
		word_stem(has_code ? NULL : words->stemmer, word, first->chain.term);
	return true;
}

/* A number such as 1,000 ends the chain before it, as in 500-1,000. */
static void chain_find(const struct words *words, struct token *token)
{
	const bool goes_on = token->start < words->last.chain.end;
	const size_t n_digits = digits_count(token);

	token->chain = goes_on ? words->last.chain : (struct chain){ 0 };
	if (token->kind == TOKEN_SIGN || token->chain.is_number || !may_be_joined(words))
		return;
	if (n_digits >= 1 && n_digits <= 3 && *token->word != '0' &&
	    chain_read(words, token, true))
		return;
	if (!goes_on)
		(void)chain_read(words, token, false);
}

/* ---- tokens ---- */

bool words_next(struct words *words, struct token *ret)
{
	if (!word_next(words, ret))
		return false;
	compound_make(words, ret);
	chain_find(words, ret);
	if (ret->kind == TOKEN_SIGN && !words->has_paired && words->last.kind == TOKEN_SIGN &&
	    words->last.end == ret->start) {
		size_t len = strlen(words->last.word);

		words->at = ret->start; /* the sign comes again, behind its pair */
		memmove(ret->word + len, ret->word, strlen(ret->word) + 1);
		memcpy(ret->word, words->last.word, len);
		ret->start = words->last.start;
		ret->kind = TOKEN_PAIR;
	}
	words->has_paired = ret->kind == TOKEN_PAIR;
	word_stem(ret->kind == TOKEN_WORD ? words->stemmer : NULL, ret->word, ret->term);
	if (ret->kind == TOKEN_WORD && words->stemmer)
		accented_stem(words, ret);
	if (ret->kind != TOKEN_PAIR)
		words->last = *ret;
	return true;
}

/* ---- languages ---- */

/* Without accents. So "una" is missing: it is also uña. */
static const struct {
	const char *language, *words;
} common[] = {
	{ "dutch", " de een en het in met of op van voor " },
	{ "english",
	  " a about an and any are as at be been but by can could do does for from had has"
	  " have how i if in into is it its of on or s should so such than that the their"
	  " them then there these they this those to was were what when where which while"
	  " who why will with would " },
	{ "french", " a au aux avec d dans de des du en et l la le les ou par pour un une " },
	{ "german",
	  " am an das dem den der des die ein eine fur im in mit oder und von zu " },
	{ "italian", " a al con da del della di e gli i il in l la le lo o per un una " },
	{ "portuguese", " a ao as com da das de do dos e em na o os ou para um uma " },
	{ "spanish", " a al con de del el en la las los o para por que un y " },
};

bool word_is_common(const char *language, const char *word)
{
	char spaced[WORD_MAX + 3];

	(void)snprintf(spaced, sizeof spaced, " %s ", word);
	for (size_t i = 0; i < sizeof common / sizeof *common; i++)
		if (strcmp(common[i].language, language) == 0)
			return strstr(common[i].words, spaced);
	return false;
}

const char *language_name(size_t i)
{
	return i ? sb_stemmer_list()[i - 1] : "none";
}

bool language_is_known(const char *language)
{
	for (size_t i = 0; language_name(i); i++)
		if (strcmp(language_name(i), language) == 0)
			return true;
	return false;
}

struct sb_stemmer *stemmer_new(const char *language)
{
	return sb_stemmer_new(language, "UTF_8");
}

void stemmer_free(struct sb_stemmer *stemmer)
{
	if (stemmer)
		sb_stemmer_delete(stemmer);
}

const char *words_version(void)
{
	return utf8proc_unicode_version();
}
