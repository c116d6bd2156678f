/*
 * From words to terms. A word stands for its stem. If no row has that, it stands for the
 * nearest words that rows do have. A prefix also stands for all that begin so. Rows that
 * fail the filters do not count for that.
 *
 * Of ASCII, tokens have only letters and digits. So none can end its quotes in an expression.
 */
#include "query.h"
#include "typo.h"
#include "words.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <math.h>
#include <stdio.h>

/* The share of a term that is not what was typed. */
#define GUESS_WEIGHT 0.8
/* Words of one text that are looked up for typos, and the guesses for one word. */
#define TYPO_WORDS_MAX 8
#define GUESSES_MAX    12
/* Terms of one statement. Each repeats the filters, and SQLite takes 32,766 values. */
#define COUNTS_MAX 128
/* Behind all text in the order of bytes. */
#define LAST_CHARACTER "\xf4\x8f\xbf\xbf"

struct expanding {
	struct query *query;
	struct copy *copy;
	struct cell_call *call;
	size_t n_counted; /* terms that know their rows */
};

static void term_put(struct strbuf *to, const struct engine *engine, const struct term *term)
{
	strbuf_put(to, "%s%s%s%s", engine->quote, term->text, engine->quote,
		   term->is_prefix ? engine->prefix : "");
}

/* A column with the number of TERM's rows. It is 0 unless one of them passes the filters.
 */
static void count_put(struct expanding *e, struct sql *sql, const struct term *term)
{
	const struct engine *engine = e->copy->engine;
	struct strbuf expression = strbuf_new(cell_arena(e->call));

	term_put(&expression, engine, term);
	sql_put(sql, "coalesce((SELECT (SELECT CAST(count(*) AS text)");
	engine->put_match(sql, strbuf_text(&expression), false);
	if (query_has_filters(e->query)) {
		sql_put(sql, ") WHERE EXISTS (SELECT 1");
		engine->put_match(sql, strbuf_text(&expression), true);
		query_put_filters(e->query, sql);
	}
	sql_put(sql, ")), '0')");
}

/* Count the rows of the new terms, and drop those that have none. */
static int terms_count(struct expanding *e)
{
	struct query *query = e->query;
	const size_t first = e->n_counted, n = query->n_terms - first;
	struct sql sql = sql_new(e->copy, e->call);
	struct answer counts = { 0 };
	int r;

	for (size_t i = 0; i < n; i++) {
		sql_put(&sql, i ? ", " : "SELECT ");
		count_put(e, &sql, &query->terms[first + i]);
	}
	r = n ? sql_ask(&sql, e->copy, e->call, n, &counts) : 0;
	for (size_t i = 0; r == 0 && i < n && i < counts.n_texts; i++) {
		struct term *term = &query->terms[first + i];

		term->n_rows = strtoull(counts.texts[i], NULL, 10);
		if (term->n_rows)
			query->terms[e->n_counted++] = *term;
	}
	query->n_terms = e->n_counted;
	return r;
}

/* An empty term is left out. */
static int term_add(struct expanding *e, struct term term)
{
	struct query *query = e->query;
	size_t n_own = 0;

	for (size_t i = 0; i < query->n_terms; i++) {
		const struct term *other = &query->terms[i];

		if (other->word == term.word && other->is_prefix == term.is_prefix &&
		    strcmp(other->text, term.text) == 0)
			return 0;
		n_own += other->word == term.word;
	}
	if (!*term.text || n_own > GUESSES_MAX || query->n_terms == QUERY_TERMS_MAX)
		return 0;
	term.text = cell_arena_strdup(cell_arena(e->call), term.text);
	if (!term.text)
		return no_memory(cell_error_slot(e->call), "a search");
	query->terms[query->n_terms++] = term;
	/* Guesses without a row must not take the place of later ones. */
	if (n_own == GUESSES_MAX || query->n_terms - e->n_counted == COUNTS_MAX)
		return terms_count(e);
	return 0;
}

/* "wifi" stands for both words of Wi-Fi, and "usa" for each letter of U.S.A. */
static int extras_add(struct expanding *e, size_t word)
{
	const struct token *token = &e->query->words[word];
	struct term term = { .text = token->variant, .word = word, .weight = 1 };
	int r = term_add(e, term);

	if (r < 0)
		return r;
	term.text = token->chain.term;
	r = term_add(e, term);
	if (r < 0 || !*token->compound)
		return r;
	term.text = token->compound;
	r = term_add(e, term);
	if (r < 0 || word == 0 || token[-1].start != token->compound_start)
		return r;
	term.word--;
	return term_add(e, term);
}

/* Of the most frequent term of WORD; 0 if it has none. */
static uint64_t word_rows(const struct query *query, size_t word)
{
	uint64_t most = 0;

	for (size_t i = 0; i < query->n_terms; i++)
		if (query->terms[i].word == word && query->terms[i].n_rows > most)
			most = query->terms[i].n_rows;
	return most;
}

/* The first words that begin with START and go on. */
static int words_list(struct expanding *e, const char *start, struct answer *ret)
{
	struct sql sql = sql_new(e->copy, e->call);

	sql_put(&sql,
		"SELECT word FROM @words WHERE word > ? AND word < ? ORDER BY 1 LIMIT 200",
		start, cell_arena_printf(cell_arena(e->call), "%s" LAST_CHARACTER, start));
	return sql_ask(&sql, e->copy, e->call, 1, ret);
}

/* A word that was typed without its accents gets the variants that it has in rows. */
static int variants_add(struct expanding *e, size_t word)
{
	const struct token *token = &e->query->words[word];
	char start[WORD_MAX + 3];
	struct answer entries;
	int r;

	if (token->kind != TOKEN_WORD || *token->variant || !word_rows(e->query, word))
		return 0;
	(void)snprintf(start, sizeof start, VARIANT_MARK "%s" VARIANT_MARK, token->word);
	r = words_list(e, start, &entries);
	for (size_t i = 0; r == 0 && i < entries.n_texts; i++)
		r = term_add(e, (struct term){ .text = entries.texts[i] + strlen(start),
					       .word = word,
					       .weight = 1 });
	return r ?: terms_count(e);
}

/* No English ending has an accent. */
static bool has_accented_endings(const struct layout *layout)
{
	return layout->stemmer && strcmp(layout->declaration.language, "english") != 0;
}

/* "runn" begins no stem. But it begins the word "running", whose stem is "run". */
static int prefix_add(struct expanding *e, size_t word)
{
	const char *typed = e->query->words[word].word;
	struct answer words = { 0 };
	char stem[WORD_MAX + 1];
	int r = term_add(e, (struct term){ typed, word, true, .weight = GUESS_WEIGHT });

	if (r == 0 && e->copy->layout->stemmer)
		r = words_list(e, typed, &words);
	for (size_t i = 0; r == 0 && i < words.n_texts; i++) {
		word_stem(e->copy->layout->stemmer, words.texts[i], stem);
		if (!starts_with(stem, typed))
			r = term_add(e, (struct term){ stem, word, false,
						       .weight = GUESS_WEIGHT });
	}
	return r;
}

static int typos_add(struct expanding *e, size_t word, unsigned typos)
{
	const char *typed = e->query->words[word].word;
	struct answer words = { 0 };
	char stem[WORD_MAX + 1];
	int r = e->copy->engine->near(e->copy, e->call, typed, typos, &words);

	for (size_t i = 0; r == 0 && i < words.n_texts; i++)
		if (!starts_with(words.texts[i], VARIANT_MARK) &&
		    typos_count(typed, words.texts[i], typos, &(size_t){ 0 }) == typos) {
			word_stem(e->copy->layout->stemmer, words.texts[i], stem);
			r = term_add(e, (struct term){ stem, word, false,
						       .weight = pow(GUESS_WEIGHT, typos) });
		}
	return r ?: terms_count(e);
}

static int typos_mend(struct expanding *e)
{
	const struct query *query = e->query;
	size_t n_mended = 0;
	int r = 0;

	for (size_t i = 0; r == 0 && i < query->n_words && n_mended < TYPO_WORDS_MAX; i++) {
		const struct token *word = &query->words[i];
		unsigned allowed = word->kind == TOKEN_WORD ? typos_allowed(word->word) : 0;

		n_mended += allowed && !word_rows(query, i);
		for (unsigned typos = 1; r == 0 && typos <= allowed && !word_rows(query, i);
		     typos++)
			r = typos_add(e, i, typos);
	}
	return r;
}

static int by_word(const void *a, const void *b)
{
	const struct term *left = a, *right = b;

	return (left->word > right->word) - (left->word < right->word)
		       ?: strcmp(left->text, right->text) ?: left->is_prefix - right->is_prefix;
}

/* All terms of a word get the rarity of the most frequent. Else a rare guess would win. */
static void terms_weigh(struct query *query, const struct copy *copy)
{
	qsort(query->terms, query->n_terms, sizeof *query->terms, by_word);
	for (size_t i = 0; i < query->n_terms; i++)
		query->terms[i].weight *=
			log(((double)copy->n_rows + 1) /
			    ((double)word_rows(query, query->terms[i].word) + 0.5));
	query->mean_terms = copy->n_terms ? (double)copy->n_terms / (double)copy->n_rows : 1;
}

static const char *expression_of(const struct query *query, const struct engine *engine,
				 struct cell_arena *arena)
{
	const enum search_match match = query->in->match;
	struct strbuf text = strbuf_new(arena);

	strbuf_put(&text, "(");
	for (size_t i = 0; i < query->n_terms; i++) {
		const struct term *term = &query->terms[i];

		if (i && match == SEARCH_MATCH_ALL && term->word != term[-1].word)
			strbuf_put(&text, ")%s(", engine->all);
		else if (i)
			strbuf_put(&text, "%s",
				   match == SEARCH_MATCH_PHRASE ? engine->next : engine->any);
		term_put(&text, engine, term);
	}
	strbuf_put(&text, ")");
	return strbuf_text(&text);
}

int query_expand(struct query *query, struct copy *copy, struct cell_call *call)
{
	const struct search_request *in = query->in;
	struct expanding e = { query, copy, .call = call };
	int r = 0;

	query->terms =
		cell_arena_alloc(cell_arena(call), QUERY_TERMS_MAX * sizeof *query->terms);
	if (!query->terms)
		return no_memory(cell_error_slot(call), "a search");
	for (size_t i = 0; r == 0 && i < query->n_words; i++)
		r = term_add(&e,
			     (struct term){ query->words[i].term, i, false, .weight = 1 });
	for (size_t i = 0; r == 0 && in->match != SEARCH_MATCH_PHRASE && i < query->n_words;
	     i++)
		r = extras_add(&e, i);
	if (r == 0 && in->prefix && query->n_words)
		r = prefix_add(&e, query->n_words - 1);
	r = r ?: terms_count(&e);
	if (in->match != SEARCH_MATCH_PHRASE && has_accented_endings(copy->layout))
		for (size_t i = 0; r == 0 && i < query->n_words; i++)
			r = variants_add(&e, i);
	if (r == 0 && !in->no_typos && in->match != SEARCH_MATCH_PHRASE)
		r = typos_mend(&e);
	for (size_t i = 0; in->match != SEARCH_MATCH_ANY && i < query->n_words; i++)
		if (!word_rows(query, i))
			query->n_terms = 0;
	terms_weigh(query, copy);
	query->expression = expression_of(query, copy->engine, cell_arena(call));
	return r;
}

int query_count(const struct query *query, struct copy *copy, struct cell_call *call,
		uint64_t *ret)
{
	struct sql sql = sql_new(copy, call);
	struct answer total;
	int r;

	sql_put(&sql, "SELECT CAST(count(*) AS text)");
	query_put_rows(query, &sql, false);
	r = sql_ask(&sql, copy, call, 1, &total);
	if (r == 0 && total.n_texts)
		*ret = strtoull(total.texts[0], NULL, 10);
	return r;
}
