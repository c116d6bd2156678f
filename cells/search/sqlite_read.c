/* Reading an SQLite file: the best rows of a query, and the words near a typo. */
#include "query.h"
#include "sqlite.h"
#include "typo.h"
#include "words.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NEAR_MAX 200

/* SQLite's own sorter would take a third of the time of a search. */
struct ranking {
	const struct query *query;
	double norms[256]; /* what BM25 makes of each length */
	struct scored {
		double score;
		int64_t id;
	} * best; /* room for twice as many as are wanted */
	size_t n_best, n_wanted;
	double worst; /* no row with a lower score is wanted */
	uint64_t total;
};

static int by_score(const void *a, const void *b)
{
	const struct scored *left = a, *right = b;

	return (left->score < right->score) - (left->score > right->score)
		       ?: (left->id > right->id) - (left->id < right->id);
}

static void best_trim(struct ranking *ranking)
{
	qsort(ranking->best, ranking->n_best, sizeof *ranking->best, by_score);
	if (ranking->n_best < ranking->n_wanted)
		return;
	ranking->n_best = ranking->n_wanted;
	ranking->worst = ranking->best[ranking->n_best - 1].score;
}

/* How often phrase I stands in the row, by the weights of its members. */
static double frequency_of(const Fts5ExtensionApi *api, Fts5Context *row, int i,
			   const struct layout *layout)
{
	Fts5PhraseIter at;
	int class, offset;
	double sum = 0;

	if (api->xPhraseFirst(row, i, &at, &class, &offset) != SQLITE_OK)
		return 0;
	for (; class >= 0; api->xPhraseNext(row, &at, &class, &offset))
		sum += layout->weights[class % CLASSES_MAX];
	return sum;
}

/* BM25. For FTS5 each term is a phrase, but all terms of a phrase are one. Ids are rising. */
void sqlite_on_score(const Fts5ExtensionApi *api, Fts5Context *row, sqlite3_context *result,
		     int, sqlite3_value **)
{
	const struct job *job = ((struct file *)api->xUserData(row))->job;
	struct ranking *ranking = job->ranking;
	const struct query *query = ranking->query;
	const bool is_phrase = query->in->match == SEARCH_MATCH_PHRASE;
	const int64_t id = api->xRowid(row);
	double norm = ranking->norms[id & 0xff], sum = 0, best = 0;

	for (size_t i = 0; i < query->n_terms; i++) {
		const struct term *term = &query->terms[i];
		double often =
			frequency_of(api, row, is_phrase ? 0 : (int)i, job->copy->layout);
		double score =
			often > 0 ? term->weight * often * (SCORE_K1 + 1) / (often + norm)
				  : 0;

		best = score > best ? score : best;
		if (i + 1 == query->n_terms || term[1].word != term->word) {
			sum += best;
			best = 0;
		}
	}
	if (query->in->n_sort) {
		sqlite3_result_double(result, sum);
		return;
	}
	ranking->total++;
	if (sum > ranking->worst)
		ranking->best[ranking->n_best++] = (struct scored){ sum, id };
	if (ranking->n_best == 2 * ranking->n_wanted)
		best_trim(ranking);
}

static int page_take(struct job *job)
{
	const struct ranking *ranking = job->ranking;
	sqlite3_stmt *find;
	int code = sqlite3_prepare_v2(job->file->db, "SELECT key, ?2 FROM docs WHERE id = ?1",
				      -1, &find, NULL);

	for (size_t i = ranking->query->in->offset; !code && i < ranking->n_best; i++) {
		code = sqlite3_bind_int64(find, 1, ranking->best[i].id)
			       ?: sqlite3_bind_double(find, 2, ranking->best[i].score);
		if (!code && sqlite3_step(find) == SQLITE_ROW &&
		    (!job_take(job, find, 0) || !job_take(job, find, 1)))
			code = SQLITE_NOMEM;
		code = sqlite3_reset(find) ?: code;
	}
	(void)sqlite3_finalize(find);
	return code;
}

static int run_rank(struct job *job)
{
	sqlite3_stmt *rows;
	int code = job_prepare(job, &rows);

	while (!code && sqlite3_step(rows) == SQLITE_ROW)
		;
	best_trim(job->ranking);
	return sqlite3_finalize(rows) ?: code ?: page_take(job);
}

/* SQLite sorts these, since only it has the members. */
static int rank_sorted(struct copy *copy, struct cell_call *call, struct ranking *ranking,
		       struct answer *ret)
{
	struct sql sql = sql_new(copy, call);

	sql_put(&sql, "SELECT key, score(fts)");
	query_put_rows(ranking->query, &sql, true);
	query_put_page(ranking->query, &sql, "2 DESC, key");
	if (!strbuf_text(&sql.text))
		return no_memory(cell_error_slot(call), "a search");
	return job_do(&(struct job){ .run = job_run_sql,
				     .sql = &sql,
				     .ranking = ranking,
				     .answer = ret },
		      copy, call);
}

int sqlite_rank(struct copy *copy, struct cell_call *call, const struct query *query,
		struct answer *ret, uint64_t *ret_total)
{
	struct ranking ranking = { query, .n_wanted = query->limit + query->in->offset,
				   .worst = -1 };
	struct sql sql = sql_new(copy, call);
	int r;

	for (size_t i = 0; i < 256; i++)
		ranking.norms[i] =
			SCORE_K1 *
			(1 - SCORE_B + SCORE_B * length_of((uint8_t)i) / query->mean_terms);
	if (query->in->n_sort)
		return rank_sorted(copy, call, &ranking, ret)
			       ?: query_count(query, copy, call, ret_total);
	ranking.best = cell_arena_calloc(cell_arena(call), 2 * ranking.n_wanted,
					 sizeof *ranking.best);
	sql_put(&sql, "SELECT score(fts)");
	query_put_rows(query, &sql, false);
	if (!ranking.best || !strbuf_text(&sql.text))
		return no_memory(cell_error_slot(call), "a search");
	r = job_do(&(struct job){ run_rank, .sql = &sql, .ranking = &ranking, .answer = ret },
		   copy, call);
	*ret_total = ranking.total;
	return r;
}

/* Walk the sorted words, and jump over all that begin hopelessly. */
static int run_near(struct job *job)
{
	char from[WORD_MAX + 2] = "";
	sqlite3_stmt *next;
	int code = sqlite3_prepare_v2(job->file->db,
				      "SELECT word FROM words WHERE word > ?1 ORDER BY 1", -1,
				      &next, NULL)
			   ?: sqlite3_bind_text(next, 1, from, -1, SQLITE_TRANSIENT);

	while (!code && job->answer->n_texts < NEAR_MAX && sqlite3_step(next) == SQLITE_ROW) {
		const char *word = (const char *)sqlite3_column_text(next, 0) ?: "";
		size_t hopeless;

		if (typos_count(job->text, word, job->typos, &hopeless) <= job->typos)
			code = job_take(job, next, 0) ? SQLITE_OK : SQLITE_NOMEM;
		if (!hopeless || hopeless > WORD_MAX)
			continue;
		(void)snprintf(from, sizeof from, "%.*s\xff", (int)hopeless, word);
		code = sqlite3_reset(next)
			       ?: sqlite3_bind_text(next, 1, from, -1, SQLITE_TRANSIENT);
	}
	return sqlite3_finalize(next) ?: code;
}

int sqlite_near(struct copy *copy, struct cell_call *call, const char *word, unsigned typos,
		struct answer *ret)
{
	return job_do(&(struct job){ run_near, .text = word, .typos = typos, .answer = ret },
		      copy, call);
}
