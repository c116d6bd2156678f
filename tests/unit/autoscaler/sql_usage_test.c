#include "autoscaler/sql_usage.h"

#include "test.h"

static const struct sql_token *tokens(const char *text)
{
	static struct cell_arena arena;

	return sql_tokens_in(SQL_SYNTAX_POSTGRES, text, &arena);
}

TEST(finds_a_whole_row_under_each_of_its_names)
{
	static const char *const texts[] = {
		"SELECT to_jsonb(track) FROM track",
		"SELECT row_to_json(t)::text FROM public.track t WHERE t.id = $1",
		"SELECT id, t::text FROM album, \"track\" AS t",
		"SELECT json_agg(t.*) FROM album a JOIN track t USING (id)",
		"SELECT to_jsonb(t) FROM (track t JOIN album a ON a.id = t.album)",
		"SELECT to_jsonb(x) FROM (SELECT t.* FROM track t) x",
		"WITH x AS MATERIALIZED (SELECT * FROM track) SELECT to_jsonb(x) FROM x",
		"SELECT ms FROM jsonb_populate_record(NULL::track, $1)",
		"UPDATE track SET ms = 1 RETURNING to_jsonb(track)",
		"DELETE FROM track RETURNING to_jsonb(old)",
		"INSERT INTO track (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET doc = to_jsonb(excluded)",
		"SELECT count(*) FROM album NATURAL JOIN track",
		"SELECT b FROM track t (a, b)",
	};

	for (size_t i = 0; i < COUNT(texts); i++)
		ck_assert_msg(sql_takes_whole_row(tokens(texts[i]), "track"), "%s", texts[i]);
}

TEST(columns_and_other_tables_are_no_whole_row)
{
	static const char *const texts[] = {
		"SELECT * FROM track WHERE id = 1 ORDER BY ms",
		"SELECT t.*, count(*) FROM album a, track t GROUP BY t.id FOR UPDATE OF t",
		"SELECT jsonb_build_object('track', track.id) AS track FROM public.track",
		"SELECT to_jsonb(a) FROM album a JOIN track ON track.album = a.id",
		"SELECT to_jsonb(x) FROM (SELECT id, ms FROM track) x",
		"SELECT x.id FROM (SELECT * FROM track) x",
		"WITH x AS (SELECT * FROM track) SELECT id FROM x",
		"INSERT INTO line (id, track) VALUES ($1, $2)",
		"INSERT INTO track AS t (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET ms = excluded.ms",
		"SELECT l.track FROM line l JOIN track t ON t.id = track",
		"SELECT FROM track AS",
		"track.",
	};

	for (size_t i = 0; i < COUNT(texts); i++)
		ck_assert_msg(!sql_takes_whole_row(tokens(texts[i]), "track"), "%s",
			      texts[i]);
}

static bool has_bare_year(const char *text)
{
	return sql_has_bare_name(tokens(text), "track", "year");
}

TEST(a_new_column_captures_only_a_bare_name_beside_its_table)
{
	ck_assert(has_bare_year("SELECT year FROM album JOIN track USING (id)"));
	ck_assert(has_bare_year(
		"SELECT id FROM album WHERE EXISTS (SELECT FROM track WHERE year > 2000)"));
	ck_assert(!has_bare_year("SELECT album.year FROM album JOIN track USING (id)"));
	ck_assert(!has_bare_year("SELECT extract(year FROM at) AS year FROM track"));
	ck_assert(!has_bare_year("SELECT year, track FROM line"));
}

TEST(a_star_in_parentheses_gives_no_columns)
{
	ck_assert(sql_returns_star(tokens("SELECT id, t.* FROM track t")));
	ck_assert(!sql_returns_star(tokens("SELECT count(*) FROM (SELECT * FROM track) t")));
}
