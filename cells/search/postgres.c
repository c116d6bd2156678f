/*
 * The back end for tables of PostgreSQL: three tables in the schema cell_search, reached
 * through the cell postgres. GIN finds the rows by our terms, SQL computes BM25 from their
 * positions, and pg_trgm finds the words that are near a typo.
 */
#include "query.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/part.h>
#include <cell/internal/table/json_text.h>
#include <stdlib.h>

/* A tsvector has 16,383 positions. A few part the classes. */
#define TERMS_MAX 16000
/* Hosted servers keep extensions in a schema that is not on the search path. */
#define TRGM_SCHEMA                                                                          \
	"SELECT extnamespace::regnamespace::text FROM pg_extension WHERE extname = 'pg_trgm'"
/* The weights of a tsvector. */
static const char classes[CLASSES_MAX + 1] = "ABCD";

/* ---- statements ---- */

/* N columns of text. NULL without memory. */
static const struct table_column *columns_of(struct cell_arena *arena, size_t n)
{
	struct table_column *columns = cell_arena_calloc(arena, n + 1, sizeof *columns);

	for (size_t i = 0; columns && i < n; i++)
		columns[i] = (struct table_column){ .number = (uint32_t)i + 1,
						    .type = TABLE_COLUMN_TYPE_TEXT };
	return columns;
}

static void varint_put(struct strbuf *to, uint64_t number)
{
	for (; number > 0x7f; number >>= 7)
		strbuf_add(to, &(char){ (char)(number | 0x80) }, 1);
	strbuf_add(to, &(char){ (char)number }, 1);
}

static bool rows_take(struct answer *to, const struct table_query_rows *item,
		      size_t n_columns, struct cell_arena *arena)
{
	for (size_t i = 0; i < item->n_rows; i++) {
		const struct part row = { .at = item->rows[i].at,
					  .end = item->rows[i].at + item->rows[i].len };

		for (size_t k = 1; k <= n_columns; k++) {
			const struct part text = part_find(&row, (uint32_t)k);

			if (!answer_add(to, arena, text.at, part_len(&text)))
				return false;
		}
	}
	return true;
}

static int ask(struct copy *, struct cell_call *call, const struct sql *sql, size_t n_columns,
	       struct answer *ret)
{
	struct cell_arena *arena = cell_arena(call);
	struct strbuf row = strbuf_new(arena);
	struct table_query_request in = {
		.text = sql->text.text,
		.parameter_types = columns_of(arena, sql->n_values),
		.n_parameter_types = sql->n_values,
		.column_types = columns_of(arena, n_columns),
		.n_column_types = n_columns,
	};
	const struct table_query_rows *item;
	struct cell_stream *stream;
	bool has_room = true;

	for (size_t i = 0; i < sql->n_values; i++) {
		varint_put(&row, (i + 1) << 3 | 2);
		varint_put(&row, strlen(sql->values[i]));
		strbuf_add(&row, sql->values[i], strlen(sql->values[i]));
	}
	if (row.failed || !in.parameter_types || !in.column_types)
		return no_memory(cell_error_slot(call), "a statement");
	in.parameters = (const uint8_t *)row.text;
	in.n_parameters = row.len;
	stream = table_tables_query(cell_to(call, "postgres", 0), &in).stream;
	while (has_room && (item = cell_stream_recv(stream)))
		has_room = rows_take(ret, item, n_columns, arena);
	return cell_stream_end(stream, NULL)
		       ?: has_room ? 0
				   : no_memory(cell_error_slot(call), "an answer");
}

static void place_put(struct sql *sql)
{
	strbuf_put(&sql->text, "cell_search.i%s_", sql->copy->name);
}

static void match_put(struct sql *sql, const char *expression, bool)
{
	sql_put(sql, " FROM @docs WHERE terms ");
	strbuf_put(&sql->text, "@@");
	sql_put(sql, " ?::text::tsquery", expression);
}

/* ---- tables ---- */

static int tables_find(struct copy *copy, struct cell_call *call)
{
	struct sql sql = sql_new(copy, call);
	struct answer found;

	sql_put(&sql,
		"SELECT '' WHERE to_regclass('@state') IS NOT NULL AND "
		"to_regclass('@docs') IS NOT NULL AND to_regclass('@words') IS NOT NULL");
	return sql_ask(&sql, copy, call, 1, &found) ?: found.n_texts > 0;
}

static int tables_create(struct copy *copy, struct cell_call *call)
{
	struct sql sql = sql_new(copy, call);

	/* The lock is that of the cell postgres for all changes of tables. */
	sql_put(&sql, "DO $$ BEGIN PERFORM pg_advisory_xact_lock(1667591276); "
		      "CREATE SCHEMA IF NOT EXISTS cell_search; "
		      "CREATE EXTENSION IF NOT EXISTS pg_trgm; "
		      "PERFORM set_config('search_path', (" TRGM_SCHEMA "), true); "
		      "CREATE TABLE @docs "
		      "(key text COLLATE \"C\" PRIMARY KEY, terms tsvector, length integer");
	for (size_t i = 0; i <= copy->layout->n_filters; i++)
		strbuf_put(&sql.text, ", f%zu text COLLATE \"C\"", i);
	sql_put(&sql, "); CREATE INDEX ON @docs USING gin (terms) "
		      "WITH (gin_pending_list_limit = 256); "
		      "CREATE TABLE @words (word text COLLATE \"C\" PRIMARY KEY); "
		      "CREATE INDEX ON @words USING gist (word gist_trgm_ops); "
		      "CREATE TABLE @state (format text, declaration text, point text, "
		      "n_rows bigint, n_terms bigint, n_writes bigint NOT NULL); "
		      "ALTER TABLE @state REPLICA IDENTITY FULL; END $$");
	return sql_ask(&sql, copy, call, 0, NULL);
}

static int tables_drop(struct copy *copy, struct cell_call *call)
{
	struct sql sql = sql_new(copy, call);

	sql_put(&sql, "DROP TABLE IF EXISTS @state, @docs, @words");
	return sql_ask(&sql, copy, call, 0, NULL);
}

static void tables_close(struct copy *)
{
}

/* ---- writing ---- */

static void document_put(struct strbuf *to, const struct document *document,
			 const struct layout *layout)
{
	size_t position = 0;

	strbuf_put(to, "{\"key\":\"%s\"", document->key);
	if (!document->is_gone) {
		strbuf_put(to, ",\"length\":%u,\"terms\":\"", length_of(document->length));
		for (size_t i = 0; i < layout->n_classes; i++, position++)
			for (const char *at = document->texts[i]; *at;
			     at = strchr(at, ' ') + 1)
				strbuf_put(to, "'%.*s':%zu%c ", (int)strcspn(at, " "), at,
					   ++position, classes[i]);
		strbuf_put(to, "\"");
	}
	for (size_t i = 0; !document->is_gone && i <= layout->n_filters; i++)
		if (document->filters[i]) {
			strbuf_put(to, ",\"f%zu\":", i);
			json_text_put(to, document->filters[i], strlen(document->filters[i]));
		}
	strbuf_put(to, "}");
}

static const char *batch_json(const struct copy *copy, struct cell_arena *arena)
{
	struct strbuf json = strbuf_new(arena);

	strbuf_put(&json, "[");
	for (size_t i = 0; i < copy->batch.n; i++)
		if (copy->batch.documents[i].key) {
			strbuf_put(&json, "%s", json.len > 1 ? "," : "");
			document_put(&json, &copy->batch.documents[i], copy->layout);
		}
	strbuf_put(&json, "]");
	return strbuf_text(&json);
}

/*
 * One statement, so all or nothing. A write of a killed process may still be on its way. The
 * one that comes second finds another n_writes, and fails on its NOT NULL.
 */
static int batch_write(struct copy *copy, struct cell_call *call, const char *position)
{
	struct sql sql = sql_new(copy, call);
	struct answer state;
	int r;

	sql_put(&sql,
		"WITH new AS (SELECT * FROM json_populate_recordset(NULL::@docs, ?::text::json)), "
		"old AS (SELECT count(*) AS n, coalesce(sum(length), 0) AS length FROM @docs "
		"WHERE key = ANY (ARRAY(SELECT key FROM new))), "
		"gone AS (DELETE FROM @docs "
		"WHERE key = ANY (ARRAY(SELECT key FROM new WHERE terms IS NULL))), "
		"put AS (INSERT INTO @docs SELECT * FROM new WHERE terms IS NOT NULL "
		"ON CONFLICT (key) DO UPDATE SET terms = excluded.terms, length = excluded.length",
		batch_json(copy, cell_arena(call)));
	for (size_t i = 0; i <= copy->layout->n_filters; i++)
		strbuf_put(&sql.text, ", f%zu = excluded.f%zu", i, i);
	sql_put(&sql,
		"), seen AS (INSERT INTO @words SELECT unnest(string_to_array(rtrim(?), ' ')) "
		"ON CONFLICT DO NOTHING) UPDATE @state SET point = ?, "
		"n_rows = n_rows - old.n + (SELECT count(terms) FROM new), "
		"n_terms = n_terms - old.length + (SELECT coalesce(sum(length), 0) FROM new), "
		"n_writes = CASE WHEN n_writes::text = ? THEN n_writes + 1 END "
		"FROM old RETURNING n_rows::text, n_terms::text",
		copy->batch.words.text ?: "", position,
		cell_arena_printf(cell_arena(call), "%" PRIu64, copy->n_writes));
	r = sql_ask(&sql, copy, call, 2, &state);
	if (r < 0 || state.n_texts != 2)
		return r ?: cell_refuse(call, CELL_DATA_LOSS, "the index has lost its state");
	copy->n_rows = strtoull(state.texts[0], NULL, 10);
	copy->n_terms = strtoull(state.texts[1], NULL, 10);
	return 0;
}

/* ---- reading ---- */

static int near(struct copy *copy, struct cell_call *call, const char *word, unsigned typos,
		struct answer *ret)
{
	struct sql sql = sql_new(copy, call);
	struct answer schema;
	int r;

	sql_put(&sql, TRGM_SCHEMA);
	r = sql_ask(&sql, copy, call, 1, &schema);
	if (r < 0)
		return r;
	if (!schema.n_texts)
		return cell_refuse(call, CELL_DATA_LOSS, "the extension pg_trgm is gone");
	sql = sql_new(copy, call);
	sql_put(&sql,
		"SELECT word FROM @words WHERE abs(length(word) - length(?)) <= ?::text::int",
		word, typos > 1 ? "2" : "1");
	strbuf_put(&sql.text, " ORDER BY word OPERATOR(%s.<->) ", schema.texts[0]);
	sql_put(&sql, "? LIMIT 200", word);
	return sql_ask(&sql, copy, call, 1, ret);
}

static const char *terms_json(const struct query *query, struct cell_arena *arena)
{
	struct strbuf json = strbuf_new(arena);

	for (const struct term *t = query->terms; t < query->terms + query->n_terms; t++)
		strbuf_put(
			&json,
			"%c{\"term\":\"%s\",\"word\":%zu,\"is_prefix\":%s,\"weight\":%.17g}",
			json.len ? ',' : '[', t->text, t->word,
			t->is_prefix ? "true" : "false", t->weight);
	strbuf_put(&json, "]");
	return strbuf_text(&json);
}

/*
 * The score of the row `hit`: for each term how often, for each word the best, and the sum.
 */
static void score_put(struct sql *sql, const struct query *query)
{
	const struct layout *layout = sql->copy->layout;
	bool has_prefix = query->in->prefix;

	strbuf_put(
		&sql->text,
		"(SELECT sum(best ORDER BY word) FROM (SELECT word, max(weight * often * %g / "
		"(often + %g * (1 - %g + %g * hit.length / ",
		SCORE_K1 + 1, SCORE_K1, SCORE_B, SCORE_B);
	sql_put(sql, "?::text::float8))) AS best FROM (SELECT word, weight, sum(CASE class",
		cell_arena_printf(sql->text.arena, "%.17g", query->mean_terms));
	for (size_t i = 0; i < layout->n_classes; i++)
		strbuf_put(&sql->text, " WHEN '%c' THEN %u", classes[i], layout->weights[i]);
	/* Deleting all but our terms is much faster than a join with all. */
	sql_put(sql,
		has_prefix
			? " END) AS often FROM unnest(hit.terms) JOIN asked "
			  "ON lexeme = term OR is_prefix AND starts_with(lexeme, term)"
			: " END) AS often FROM unnest(ts_delete(hit.terms, tsvector_to_array("
			  "ts_delete(hit.terms, ARRAY(SELECT term FROM asked))))) "
			  "JOIN asked ON lexeme = term");
	sql_put(sql,
		", unnest(weights) AS class GROUP BY word, term, is_prefix, weight) AS terms "
		"GROUP BY word) AS words)");
}

static int rank(struct copy *copy, struct cell_call *call, const struct query *query,
		struct answer *ret, uint64_t *ret_total)
{
	struct sql sql = sql_new(copy, call);

	sql_put(&sql,
		"WITH asked AS MATERIALIZED (SELECT * FROM json_to_recordset(?::text::json) AS "
		"(term text, word int, is_prefix bool, weight float8)), "
		"scored AS MATERIALIZED (SELECT key, ",
		terms_json(query, cell_arena(call)));
	for (size_t i = 0; i < query->in->n_sort; i++)
		strbuf_put(&sql.text, "f%zu, ", query->sort[i].filter);
	score_put(&sql, query);
	sql_put(&sql, " AS score FROM (SELECT *");
	query_put_rows(query, &sql, true);
	sql_put(&sql, ") AS hit) SELECT key, score::text FROM scored");
	query_put_page(query, &sql, "scored.score DESC, key");
	return sql_ask(&sql, copy, call, 2, ret) ?: query_count(query, copy, call, ret_total);
}

const struct engine postgres_engine = {
	.max_terms = TERMS_MAX,
	.value_mark = '$',
	.quote = "'",
	.prefix = ":*",
	.any = " | ",
	.all = " & ",
	.next = " <-> ",
	.items_open = "json_array_elements_text(",
	.items_close = "::json)",
	.item = "value COLLATE \"C\"",
	.put_place = place_put,
	.put_match = match_put,
	.open = tables_find,
	.create = tables_create,
	.drop = tables_drop,
	.close = tables_close,
	.ask = ask,
	.write = batch_write,
	.near = near,
	.rank = rank,
};
