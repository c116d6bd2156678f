/* Queries: what they read, refuse and check. QUERY_ARTICLES sets the size of the feed's
 * table. */
#include "asked.h"
#include "celldb/query/statement.h"

#include "test.h"

#include <cell/internal/clock.h>
#include <dlfcn.h>
#include <sched.h>
#include <unistd.h>

static const struct table_column article_columns[] = {
	COLUMN(1, "id", UINT64),
	COLUMN(2, "author", UINT64),
	COLUMN(3, "created", INT64),
	COLUMN(4, "title", TEXT, .nullable = true),
	COLUMN(5, "score", DOUBLE, .nullable = true),
	COLUMN(6, "tags", INT32, .repeated = true),
	COLUMN(7, "note", TEXT, .nullable = true, .encrypted = true),
	COLUMN(8, "added", INT32, .nullable = true),
};
static const struct table_column follow_columns[] = { COLUMN(1, "follower", UINT64),
						      COLUMN(2, "followee", UINT64) };
static const struct table_index article_indexes[] = { { "created", NUMBERS(3) },
						      { "score", NUMBERS(5) },
						      { "author", NUMBERS(2, 3) },
						      { "title", NUMBERS(4) } };
static const struct table_table tables[] = {
	{ "blog", "article", 7, article_columns, KEY(1), .n_indexes = 3, article_indexes },
	{ "blog", "follow", 2, follow_columns, .key = KEY(1, 2) },
};
#define article (&tables[0])
#define follow  (&tables[1])

#define FEED                                                                                 \
	"SELECT a.* FROM article a JOIN follow f ON f.followee = a.author "                  \
	"WHERE f.follower = $1 ORDER BY a.created DESC LIMIT $2 OFFSET $3"
#define FOREVER "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) "

static struct asked asked;

static void setup(void)
{
	asked_setup();
	asked = (struct asked){ 0 };
	BASE_OK(&base, base_alter(&base, article, false, NULL));
	BASE_OK(&base, base_alter(&base, follow, false, NULL));
}

#define PUT(table, ...)                                                                      \
	BASE_OK(&base, BASE_COMMIT(&base, { table, TABLE_WRITE_KIND_PUT,                     \
					    base_row(&base, table, __VA_ARGS__, NULL) }))
#define ARTICLE(id, ...) PUT(article, "id", id, "author", "1", "created", id, __VA_ARGS__)

/* Its rows, or its error. */
static const char *ask_of(const struct table_table *of, size_t n, const char *text)
{
	int r = asked_run(&asked, context.call, of, n, text);

	return r == 0 ? asked.text.text
		      : cell_arena_printf(&base.arena, "%s: %s", cell_status_name(r),
					  cell_error(context.call)->text);
}

static const char *ask(const char *text)
{
	return ask_of(tables, 2, text);
}

#define ck_assert_starts(text, with)                                                         \
	do {                                                                                 \
		const char *got = (text);                                                    \
		ck_assert_msg(strncmp(got, with, strlen(with)) == 0, "\"%s\" is not \"%s\"", \
			      got, with);                                                    \
	} while (0)

static void parameters_set(const struct table_column *types, size_t n, const char *bytes,
			   size_t len)
{
	asked.in.parameter_types = types;
	asked.in.n_parameter_types = n;
	asked.in.parameters = (const uint8_t *)bytes;
	asked.in.n_parameters = len;
}

static struct query_description describe(const struct table_table *of, const char *text)
{
	const struct cell_bytes declared[] = {
		message_encode(&base.arena, &table_table_type, of),
		message_encode(&base.arena, &table_table_type, follow)
	};
	struct query_description out;

	ck_assert_int_eq(query_describe(&context, context.call,
					&(struct query_describe_request){ text, 2, declared },
					&out),
			 0);
	return out;
}

/* N rows of TOLD, whose first three columns are what NUMBERS gives. */
static void fill(const struct table_table *declaration, uint64_t n,
		 void (*numbers)(uint64_t i, uint64_t *ret))
{
	for (uint64_t i = 0; i < n;) {
		struct cell_arena_mark mark = cell_arena_mark(&base.arena);
		struct table_write *writes =
			cell_arena_calloc(&base.arena, 5000, sizeof *writes);
		uint8_t id[16] = { ++base.next_id };
		struct table_table_ref ref = base_ref(declaration);
		struct table_commit_request request = { 16, id, 1, &ref, .writes = writes };

		for (; i < n && request.n_writes < 5000; i++) {
			uint8_t *row = cell_arena_alloc(&base.arena, 40), *end = row;
			uint64_t values[3];

			numbers(i, values);
			for (size_t j = 0; j < 3 && j < declaration->n_columns; j++)
				end = cell_encode_varint(cell_encode_varint(end,
									    (j + 1) << 3),
							 values[j]);
			writes[request.n_writes++] =
				(struct table_write){ .n_row = (size_t)(end - row),
						      .row = row };
		}
		base_begin(&base);
		BASE_OK(&base, engine_commit(base.engine, &base_owner, &request,
					     &(struct table_committed){ 0 }, &base.arena,
					     &base.err));
		base_end(&base);
		cell_arena_rewind(&base.arena, mark);
	}
}

static void of_1000_authors(uint64_t i, uint64_t *ret)
{
	ret[0] = ret[2] = i;
	ret[1] = i % 1000;
}

static void of_50_each(uint64_t i, uint64_t *ret)
{
	ret[0] = i / 50;
	ret[1] = i % 50 * 20 + i / 50;
}

TEST_DEFAULTS(.before = setup, .after = asked_teardown, .timeout_s = 240);

TEST(nothing_is_loaded_before_the_first_query)
{
	ck_assert_ptr_null(context.queries);
	ck_assert_ptr_null(dlopen("libsqlite3.so.0", RTLD_NOW | RTLD_NOLOAD));
	ck_assert_str_eq(ask("SELECT 1 -- one"), "1\n");
	ck_assert_ptr_nonnull(dlopen("libsqlite3.so.0", RTLD_NOW | RTLD_NOLOAD));
}

TEST(the_feed_reads_only_the_follows_and_their_articles)
{
	static const struct table_column types[] = { COLUMN(1, "viewer", UINT64),
						     COLUMN(2, "limit", INT64),
						     COLUMN(3, "offset", INT64) };
	uint64_t n = strtoull(getenv("QUERY_ARTICLES") ?: "5000", NULL, 10);

	base.max_bytes = (64u << 20) + n * 3000;
	base.log_max = 10000;
	reader_close(db.reader);
	base_reopen(&base);
	BASE_OK(&base,
		reader_open(&db.reader, base.stored.store, &base.pulse, db.keys, &base.err));
	fill(article, n, of_1000_authors);
	fill(follow, 1000, of_50_each);
	parameters_set(types, 3, "\x08\x07\x10\x02\x18\x01", 6);
	ck_assert_str_eq(
		ask(FEED),
		cell_arena_printf(&base.arena,
				  "%d|967|%d|NULL|NULL|x|NULL\n%d|947|%d|NULL|NULL|x|NULL\n",
				  (int)n - 33, (int)n - 33, (int)n - 53, (int)n - 53));
	/* Of each author, only as many as might get past the LIMIT. */
	ck_assert_uint_ge(asked.rows_read, 50 + 50);
	ck_assert_uint_le(asked.rows_read, 50 + 50 * 4);
}

TEST(lists_and_optional_filters_use_indexes)
{
	static const struct table_column types[] = {
		COLUMN(1, "authors", UINT64, .repeated = true),
		COLUMN(2, "created", INT64, .nullable = true),
		COLUMN(3, "id", TEXT),
	};
	static const struct {
		const char *parameters;
		size_t len;
		const char *count;
		uint64_t rows_read;
	} cases[] = {
		{ "\x1a\x00", 2, "2000\n", 2000 },
		{ "\x0a\x03\x05\x07\x05\x1a\x00", 7, "4\n", 4 },
		{ "\x10\x09\x1a\x00", 4, "1\n", 1 },
		{ "\x1a\x01\x37", 3, "1\n", 1 },
		{ "\x0a\x01\x05\x1a\x01\x37", 6, "0\n", 1 },
	};

	fill(article, 2000, of_1000_authors);
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		parameters_set(types, 3, cases[i].parameters, cases[i].len);
		ck_assert_str_eq(
			ask("SELECT count(*) FROM article WHERE ($1 IS NULL OR author IN ($1)) "
			    "AND (created = $2 OR $2 IS NULL) AND ($3 = '' OR id = $3)"),
			cases[i].count);
		ck_assert_uint_eq(asked.rows_read, cases[i].rows_read);
	}
}

TEST(keys_and_indexes_bound_what_is_read)
{
	static const struct {
		const char *text;
		uint64_t rows_read;
	} cases[] = {
		{ "SELECT * FROM article WHERE id = 7", 1 },
		{ "SELECT * FROM article WHERE id = '7'", 1 },
		{ "SELECT * FROM article WHERE id = NULL", 0 },
		{ "SELECT * FROM article WHERE id > 7 AND id < 10", 2 },
		{ "SELECT * FROM article WHERE author IN (1, 2, 3)", 6 },
		{ "SELECT * FROM article WHERE author = 1 OR created = 5", 3 },
		{ "SELECT * FROM article WHERE author = 1 AND created >= 1000", 1 },
		{ "SELECT * FROM article ORDER BY created DESC, id DESC LIMIT 3", 3 },
		{ "SELECT * FROM article WHERE created < 500 ORDER BY created DESC LIMIT 3",
		  3 },
		{ "SELECT max(created) FROM article", 1 },
	};

	fill(article, 2000, of_1000_authors);
	for (size_t i = 0; i < N_OF(cases); i++) {
		ck_assert_int_eq(asked_run(&asked, context.call, tables, 2, cases[i].text),
				 0);
		ck_assert_msg(asked.rows_read == cases[i].rows_read, "%s reads %d",
			      cases[i].text, (int)asked.rows_read);
	}
	/* Several items. */
	ck_assert_int_eq(asked_run(&asked, context.call, tables, 2, "SELECT * FROM article"),
			 0);
	ck_assert_uint_eq(asked.n_rows, 2000);
}

TEST(all_but_reading_is_refused_by_name)
{
	static const char *const cases[][2] = {
		{ "ATTACH 'other.db' AS other", "ATTACH" },
		{ "PRAGMA temp_store = FILE", "PRAGMA" },
		{ "/* */ pragma table_list", "this statement" },
		{ "SELECT * FROM pragma_database_list", "pragma_database_list" },
		{ "VACUUM INTO 'other.db'", "VACUUM" },
		{ "INSERT INTO follow VALUES (1, 2)", "INSERT" },
		{ "UPDATE follow SET followee = 2", "UPDATE" },
		{ "WITH x AS (SELECT 1) DELETE FROM follow", "DELETE" },
		{ "CREATE TEMP TABLE x(a)", "CREATE" },
		{ "DROP TABLE follow", "DROP" },
		{ "BEGIN", "BEGIN" },
		{ "EXPLAIN SELECT 1", "EXPLAIN" },
		{ "SELECT load_extension('other')", "load_extension" },
		{ "SELECT 1; SELECT 2", "a second statement" },
		{ "SELECT 1;; PRAGMA temp_store = FILE", "a second statement" },
	};

	ck_assert_int_eq(chdir(base.stored.root), 0);
	for (size_t i = 0; i < N_OF(cases); i++)
		ck_assert_starts(ask(cases[i][0]),
				 cell_arena_printf(&base.arena,
						   "PERMISSION_DENIED: %s is not allowed",
						   cases[i][1]));
	ck_assert_int_eq(access("other.db", F_OK), -1);
	ck_assert_str_eq(ask("SELECT * FROM dbstat"),
			 "INVALID_ARGUMENT: no such table: dbstat");
	ck_assert_str_eq(ask(" "), "INVALID_ARGUMENT: the query is empty");
	ck_assert_str_eq(ask("SELECT sum(value) FROM json_each('[1, 2]'); -- fine"), "3\n");
}

TEST(a_cached_statement_gives_no_rights)
{
	ARTICLE("1", "note", "\"sealed\"");
	asked.cell = "blog";
	ck_assert_str_eq(ask("SELECT note FROM article"), "'sealed'\n");
	asked.cell = "shop";
	ck_assert_str_eq(
		ask("SELECT note FROM article"),
		"PERMISSION_DENIED: table 'article' belongs to store 'blog', and 'shop' may not use it");
	ck_assert_str_eq(ask_of(NULL, 0, "SELECT note FROM article"),
			 "INVALID_ARGUMENT: no such table: article");
}

TEST(a_statement_follows_a_migration_and_keeps_its_columns)
{
	struct table_table newer = *article;
	const char *text = "SELECT * FROM article WHERE title = 'b'";

	ARTICLE("1", "title", "\"a\"");
	ARTICLE("2", "title", "\"b\"");
	ck_assert_str_eq(ask(text), "2|1|2|'b'|NULL|x|NULL\n");
	ck_assert_uint_eq(asked.rows_read, 2);
	newer.n_columns++;
	newer.n_indexes++;
	BASE_OK(&base, base_alter(&base, &newer, false, NULL));
	ck_assert_str_eq(ask(text), "2|1|2|'b'|NULL|x|NULL\n");
	ck_assert_uint_eq(asked.rows_read, 1);
	ck_assert_str_eq(ask_of(&newer, 1, text), "2|1|2|'b'|NULL|x|NULL|NULL\n");
}

TEST(a_parameter_has_its_number_and_is_never_sql)
{
	static const struct table_column types[] = { COLUMN(1, "a", TEXT),
						     COLUMN(2, "b", UINT64) };

	parameters_set(types, 2, "\x0a\x08' OR 1--\x10\x07", 12);
	ck_assert_str_eq(ask("SELECT $2, $1, $2"), "7|'' OR 1--'|7\n");
	ck_assert_str_eq(ask("SELECT $1"),
			 "INVALID_ARGUMENT: the statement has 1 parameters, not 2");
	ck_assert_starts(ask("SELECT $1::text, $2"),
			 "INVALID_ARGUMENT: '$1::text' is no parameter");
	ck_assert_starts(ask("SELECT ?, ?"), "INVALID_ARGUMENT: '?' is no parameter");
	parameters_set(types, 2, "\x08\x01", 2);
	ck_assert_str_eq(ask("SELECT $2, $1"),
			 "INVALID_ARGUMENT: parameter.a: of another type");
	parameters_set(types, 2, "\x10\x80\x80\x80\x80\x80\x80\x80\x80\x80\x01", 11);
	ck_assert_str_eq(ask("SELECT $2, $1"),
			 "OUT_OF_RANGE: $2 is above 2^63 - 1, which SQL cannot hold");
	parameters_set(types + 1, 1, "", 0);
	ck_assert_starts(ask("SELECT $1"),
			 "INVALID_ARGUMENT: parameter 2 of 1 has a wrong number");
}

TEST(no_value_is_changed_on_its_way)
{
	ARTICLE("1", "score", "-0.0");
	PUT(article, "id", "9223372036854775808", "author", "2", "created", "0");
	ck_assert_str_eq(ask("SELECT score FROM article WHERE score = 0"), "-0r\n");
	ck_assert_str_eq(ask("SELECT created FROM article WHERE author = 2"), "0\n");
	ck_assert_starts(ask("SELECT id FROM article WHERE author = 2"),
			 "OUT_OF_RANGE: article.id has a value above 2^63 - 1");
	ck_assert_starts(ask("SELECT 1 FROM article WHERE id > 5"),
			 "OUT_OF_RANGE: article.id");
	ck_assert_starts(ask("SELECT 1 FROM article WHERE id < 1e30"), "OUT_OF_RANGE");
	ck_assert_starts(ask("SELECT sum(9223372036854775807) FROM article"), "OUT_OF_RANGE");
}

TEST(results_are_checked_against_their_types)
{
	static const struct {
		struct table_column type;
		const char *value, *result; /* the error, or the row */
	} cases[] = {
		{ COLUMN(1, "x", INT32), "2147483648",
		  "OUT_OF_RANGE: column 'x' is an integer, which does not fit int32" },
		{ COLUMN(1, "x", UINT64), "-1", "OUT_OF_RANGE" },
		{ COLUMN(1, "x", BOOL), "2", "OUT_OF_RANGE" },
		{ COLUMN(1, "x", INT64), "9223372036854775807 + 1", "OUT_OF_RANGE" },
		{ COLUMN(1, "x", INT64), "-9223372036854775807 - 2", "OUT_OF_RANGE" },
		{ COLUMN(1, "x", INT64), "1.5", "OUT_OF_RANGE" },
		{ COLUMN(1, "x", FLOAT), "1e300", "OUT_OF_RANGE" },
		{ COLUMN(1, "x", INT64), "'1'", "FAILED_PRECONDITION: column 'x' is text" },
		{ COLUMN(1, "x", INT64), "NULL", "FAILED_PRECONDITION: column 'x' is NULL" },
		{ COLUMN(1, "x", TEXT), "1", "FAILED_PRECONDITION" },
		{ COLUMN(1, "x", INT32, .repeated = true), "x'80'", "FAILED_PRECONDITION" },
		{ COLUMN(1, "x", INT64), "1 AS x, 2",
		  "FAILED_PRECONDITION: the statement gives 2 columns" },
		{ COLUMN(1, "x", INT64), "1 UNION SELECT 2",
		  "FAILED_PRECONDITION: the statement gives more than 1 row" },
		{ COLUMN(1, "x", BYTES), "zeroblob(20000000)",
		  "RESOURCE_EXHAUSTED: a row of the result is too large" },
		{ COLUMN(1, "x", INT64), "3.0", "\x08\x03" },
		{ COLUMN(1, "x", BOOL), "1 < 2", "\x08\x01" },
		{ COLUMN(1, "x", TEXT), "'a' || 1",
		  "\x0a\x02"
		  "a1" },
		{ COLUMN(1, "x", INT32, .repeated = true), "(SELECT tags FROM article)",
		  "\x0a\x02\x04\x05" },
	};

	BASE_OK(&base,
		BASE_COMMIT(
			&base,
			{ article,
			  TABLE_WRITE_KIND_PUT,
			  { .len = 10,
			    .at = (const uint8_t
					   *)"\x08\x01\x10\x01\x18\x01\x32\x02\x04\x05" } }));
	asked.in.n_column_types = asked.in.limit = 1;
	for (size_t i = 0; i < N_OF(cases); i++) {
		const char *error;

		asked.in.column_types = &cases[i].type;
		error = ask(cell_arena_printf(&base.arena, "SELECT %s AS x", cases[i].value));
		ck_assert_starts(*error ? error : (const char *)asked.last_row.at,
				 cases[i].result);
	}
}

TEST(an_index_of_text_does_not_change_a_comparison_with_a_number)
{
	struct table_table titled = *article;

	titled.n_indexes++;
	BASE_OK(&base, base_alter(&base, &titled, false, NULL));
	ARTICLE("1", "title", "\"1\"");
	ARTICLE("2", "title", "\"01\"");
	ck_assert_str_eq(
		ask("SELECT count(*) FROM article WHERE title IN (SELECT author FROM article)"),
		"2\n");
	ck_assert_str_eq(
		ask("SELECT id FROM article WHERE title = CAST(1 AS INTEGER) ORDER BY id"),
		"1\n2\n");
}

TEST(an_index_of_text_does_not_drop_a_collation)
{
	static const char *const cases[][2] = {
		{ "title = 'b' COLLATE NOCASE OR title = 'x'", "1\n2\n3\n" },
		{ "title = 'x' OR 'b' COLLATE NOCASE = title", "1\n2\n3\n" },
		{ "title = 'b ' COLLATE RTRIM OR title = 'x'", "1\n3\n" },
		{ "title = lower('B' COLLATE NOCASE) OR title = 'x'", "1\n2\n3\n" },
		{ "title COLLATE NOCASE = 'b' OR title = 'x'", "1\n2\n3\n" },
		{ "title = wanted OR title = 'x'", "1\n2\n3\n" },
		{ "title IN (SELECT 'b' COLLATE NOCASE)", "1\n2\n" },
		{ "title IN (SELECT lower('B' COLLATE NOCASE))", "1\n2\n" },
		{ "title IN (SELECT 'x' UNION ALL SELECT 'b' COLLATE NOCASE)", "1\n2\n3\n" },
		{ "(title, author) IN (SELECT 'b' COLLATE NOCASE, 1)", "1\n2\n" },
		{ "title = 'b' OR title = 'x'", "1\n3\n" },
	};
	struct table_table titled = *article;

	titled.n_indexes++;
	BASE_OK(&base, base_alter(&base, &titled, false, NULL));
	ARTICLE("1", "title", "\"b\"");
	ARTICLE("2", "title", "\"B\"");
	ARTICLE("3", "title", "\"x\"");
	ARTICLE("4", "title", "\"y\"");
	for (size_t i = 0; i < N_OF(cases); i++) {
		const char *rows = ask(cell_arena_printf(
			&base.arena,
			"SELECT id FROM (SELECT id, 'b' COLLATE NOCASE AS wanted FROM article "
			"WHERE %s) ORDER BY +id",
			cases[i][0]));

		ck_assert_msg(strcmp(rows, cases[i][1]) == 0, "%s: %s", cases[i][0], rows);
	}
	/* Another column's collation, or that of the order, leaves the index in use. */
	ck_assert_str_eq(ask("SELECT id FROM article WHERE title IN ('b', 'x') AND "
			     "(note = 'a' COLLATE NOCASE OR note IS NULL) "
			     "ORDER BY title COLLATE NOCASE"),
			 "1\n3\n");
	ck_assert_uint_eq(asked.rows_read, 2);
}

/* ---- runaways ---- */

static unsigned n_running;
static struct cell_event ended;

static void runaway(struct cell_call *call, void *is_greedy)
{
	struct asked own = { 0 };

	if (is_greedy)
		ck_assert_int_eq(asked_run(&own, call, tables, 2,
					   FOREVER
					   "SELECT i, zeroblob(50000) FROM n ORDER BY -i"),
				 CELL_RESOURCE_EXHAUSTED);
	else
		ck_assert_int_eq(
			asked_run(
				&own, cell_within_ms(call, 300), tables, 2,
				"SELECT count(*) FROM article a, article b, article c, article d"),
			CELL_DEADLINE_EXCEEDED);
	n_running--;
	cell_event_set(&ended);
}

TEST(runaways_end_while_writers_go_on)
{
	fill(article, 2000, of_1000_authors);
	/* More than there are workers. */
	for (; n_running < 20; n_running++)
		ck_assert_int_eq(cell_spawn_task(context.call, runaway,
						 n_running < 5 ? &ended : NULL),
				 0);
	ck_assert_int_eq(cell_sleep_ms(context.call, 1), 0);
	ARTICLE("5000", "title", "\"meanwhile\"");
	while (n_running)
		ck_assert_int_eq(cell_event_wait(context.call, &ended), 0);
	ck_assert_str_eq(ask("SELECT title FROM article WHERE id = 5000"), "'meanwhile'\n");
}

TEST(a_runaway_without_a_deadline_ends)
{
	ck_assert_uint_eq(cell_call_left_ns(context.call), UINT64_MAX);
	queries_of(&context)->workers.timeout_ms = 50;
	ck_assert_starts(ask(FOREVER "SELECT count(*) FROM n"), "DEADLINE_EXCEEDED");
}

/* ---- Describe ---- */

static int cpus_count(void *, struct cell_error *)
{
	cpu_set_t cpus;

	return sched_getaffinity(0, sizeof cpus, &cpus) ?: CPU_COUNT(&cpus);
}

static int cpus_count_later(void *, struct cell_error *)
{
	(void)usleep(2000);
	return worker_is_cancelled() ? 0 : cpus_count(NULL, NULL);
}

TEST(only_a_short_query_shares_the_cpu_of_the_loop)
{
	struct workers *workers = &queries_of(&context)->workers;

	ck_assert_int_eq(workers_run(workers, context.call, cpus_count, NULL), 1);
	ck_assert_int_eq(workers_run(workers, context.call, cpus_count_later, NULL),
			 cpus_count(NULL, NULL));
}

TEST(a_description_has_parameters_columns_tables_and_plan)
{
	struct query_description out = describe(article, FEED);

	ck_assert_str_eq(out.error, "");
	ck_assert_uint_eq(out.parameters, 3);
	ck_assert_uint_eq(out.n_tables, 2);
	ck_assert_uint_eq(out.n_whole_reads, 0);
	ck_assert_str_eq(out.plan[0], "SEARCH follow by key (follower = ?, followee)");
	ck_assert_str_eq(out.plan[1],
			 "SEARCH article by index (author = ?, created) backwards");
	out = describe(
		article,
		"SELECT title AS t, id + 1 FROM article WHERE created > 1 ORDER BY created DESC");
	ck_assert_uint_eq(out.n_tables, 1);
	ck_assert_str_eq(out.columns[0].name, "t");
	ck_assert_str_eq(out.columns[0].table, "article");
	ck_assert(out.columns[0].origin->nullable);
	ck_assert_ptr_null(out.columns[1].origin);
	ck_assert_str_eq(out.plan[0],
			 "SEARCH article by index (created in a range) backwards");
	out = describe(article, "SELECT id, titel FROM article");
	ck_assert_str_eq(out.error, "no such column: titel");
	ck_assert_int_eq(out.offset, 11);
}

TEST(a_whole_read_names_the_index_that_avoids_it)
{
	static const char *const cases[][2] = {
		{ FEED, "author" },
		{ "SELECT 1 FROM article a JOIN follow f ON f.follower = a.author WHERE title = $1",
		  "title" },
		{ "SELECT id FROM article ORDER BY score DESC LIMIT 5", "score" },
		{ "SELECT id FROM article ORDER BY score DESC", "" },
		{ "SELECT id FROM article WHERE note = $1", "" },
		{ "SELECT id FROM article WHERE title = $1 COLLATE NOCASE", "" },
		{ "SELECT count(*) FROM article", "" },
		{ "SELECT title FROM article WHERE title = 'a' AND id > 1 UNION ALL SELECT title FROM article ORDER BY title, title",
		  "" },
	};
	struct table_table bare = *article;

	bare.n_indexes = 0;
	for (size_t i = 0; i < N_OF(cases); i++) {
		struct query_description out = describe(&bare, cases[i][0]);

		ck_assert_msg(out.n_whole_reads == 1, "%s", cases[i][0]);
		ck_assert_str_eq(out.whole_reads[0].table, "article");
		ck_assert_str_eq(out.whole_reads[0].n_index ? out.whole_reads[0].index[0]
							    : "",
				 cases[i][1]);
	}
}
