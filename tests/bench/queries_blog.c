/*
 * Ten queries of a blog through db::query, SQLite in this process, and PostgreSQL. queries.sh
 * builds it with cellc.
 *
 *	queries_blog CONNINFO ROUNDS CALLS ARTICLES
 */
#include <cell/cell.h>
#include <endian.h>
#include <libpq-fe.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

struct [[db::table]] person {
	[[db::key]] int64_t id;
	[[db::unique]] const char *name;
};

struct [[db::table]] article {
	[[db::key]] int64_t id;
	[[db::index("by_author")]] int64_t author;
	[[db::index("by_author"), db::index("by_time")]] int64_t created;
	[[db::unique]] const char *slug;
	const char *body;
};

struct [[db::table]] follow {
	[[db::key]] int64_t follower;
	[[db::key, db::index]] int64_t followee;
};

struct [[db::table]] favorite {
	[[db::key]] int64_t person;
	[[db::key, db::index]] int64_t article;
};

struct [[db::table]] tag {
	[[db::key]] const char *name;
	[[db::key, db::index]] int64_t article;
};

struct [[db::table]] remark {
	[[db::key]] int64_t id;
	[[db::index]] int64_t article;
	int64_t author;
	const char *body;
};

/* The same for the others. A key column at the end of an index is implied above. */
#define SCHEMA(ID, TAIL)                                                                     \
	"CREATE TABLE person(id " ID " PRIMARY KEY, name text UNIQUE);"                      \
	"CREATE TABLE article(id " ID " PRIMARY KEY, author bigint, created bigint, "        \
	"slug text UNIQUE, body text);"                                                      \
	"CREATE TABLE follow(follower bigint, followee bigint, "                             \
	"PRIMARY KEY(follower, followee))" TAIL ";"                                          \
	"CREATE TABLE favorite(person bigint, article bigint, "                              \
	"PRIMARY KEY(person, article))" TAIL ";"                                             \
	"CREATE TABLE tag(name text, article bigint, PRIMARY KEY(name, article))" TAIL ";"   \
	"CREATE TABLE remark(id " ID                                                         \
	" PRIMARY KEY, article bigint, author bigint, body text);"
#define INDEXES                                                                                \
	"CREATE INDEX i1 ON article(author, created); CREATE INDEX i2 ON article(created);"    \
	"CREATE INDEX i3 ON follow(followee, follower);"                                       \
	"CREATE INDEX i4 ON favorite(article, person); CREATE INDEX i5 ON tag(article, name);" \
	"CREATE INDEX i6 ON remark(article, id); ANALYZE;"

struct line {
	int64_t id;
	const char *name;
	const char *body;
};

struct tally {
	int64_t n;
	const char *name;
};

struct number {
	int64_t n;
};

/* Each has one parameter, and its first column is a number. */
[[db::query("SELECT a.id, p.name, a.body FROM article a JOIN person p ON p.id = a.author "
	    "WHERE a.slug = $1")]] static int
by_slug(struct cell_call *call, const char *slug, size_t *ret_n, struct line **ret_rows);

[[db::query("SELECT * FROM article ORDER BY created DESC LIMIT 20 OFFSET $1")]] static int
newest(struct cell_call *call, int64_t offset, size_t *ret_n, struct article **ret_rows);

[[db::query("SELECT a.* FROM article a JOIN follow f ON f.followee = a.author "
	    "WHERE f.follower = $1 ORDER BY a.created DESC LIMIT 20")]] static int
feed(struct cell_call *call, int64_t viewer, size_t *ret_n, struct article **ret_rows);

[[db::query("SELECT a.* FROM article a JOIN person p ON p.id = a.author WHERE p.name = $1 "
	    "ORDER BY a.created DESC LIMIT 20")]] static int
by_author(struct cell_call *call, const char *name, size_t *ret_n, struct article **ret_rows);

[[db::query("SELECT a.* FROM article a JOIN tag t ON t.article = a.id WHERE t.name = $1 "
	    "ORDER BY a.created DESC LIMIT 20")]] static int
by_tag(struct cell_call *call, const char *name, size_t *ret_n, struct article **ret_rows);

[[db::query("SELECT r.id, p.name, r.body FROM remark r JOIN person p ON p.id = r.author "
	    "WHERE r.article = $1 ORDER BY r.id")]] static int
remarks(struct cell_call *call, int64_t article, size_t *ret_n, struct line **ret_rows);

[[db::query("SELECT count(*) AS n FROM follow WHERE followee = $1")]] static int followers(
	struct cell_call *call, int64_t person, size_t *ret_n, struct number **ret_rows);

[[db::query(
	"SELECT (SELECT count(*) FROM favorite f WHERE f.article = a.id) AS n, "
	"a.slug AS name FROM article a WHERE a.author = $1 ORDER BY a.created DESC LIMIT 20")]] static int
likes(struct cell_call *call, int64_t author, size_t *ret_n, struct tally **ret_rows);

[[db::query(
	"SELECT count(*) AS n, t.name FROM article a JOIN tag t ON t.article = a.id "
	"WHERE a.author = $1 GROUP BY t.name ORDER BY n DESC, t.name LIMIT 5")]] static int
top_tags(struct cell_call *call, int64_t author, size_t *ret_n, struct tally **ret_rows);

[[db::query(
	"SELECT * FROM article WHERE id IN (SELECT article FROM favorite WHERE person = $1) "
	"ORDER BY created DESC LIMIT 20")]] static int
favorites(struct cell_call *call, int64_t person, size_t *ret_n, struct article **ret_rows);

#define N_QUERIES 10
#define N_TAGS    1000
enum { CELLDB, SQLITE, POSTGRES, N_PEERS };

static int64_t n_articles, n_people, n_tags = N_TAGS, n_pages = 100;

/* queries.sh takes them from the attributes above. */
static const char *const texts[N_QUERIES] = {
#include "texts.h"
};

static const struct {
	const char *name;
	const char *prefix; /* of a parameter that is text; NULL = it is a number */
	const int64_t *n;   /* values that the parameter can have */
} queries[N_QUERIES] = {
	{ "by-slug", "slug", &n_articles }, { "newest", NULL, &n_pages },
	{ "feed", NULL, &n_people },        { "by-author", "name", &n_people },
	{ "by-tag", "tag", &n_tags },       { "comments", NULL, &n_articles },
	{ "followers", NULL, &n_people },   { "likes", NULL, &n_people },
	{ "top-tags", NULL, &n_people },    { "favorites", NULL, &n_people },
};

static struct cell_call *root;
static sqlite3 *lite;
static sqlite3_stmt *prepared[N_QUERIES];
static PGconn *pg;

static void must(bool holds, const char *what, const char *why)
{
	if (holds)
		return;
	fprintf(stderr, "queries: %s: %s\n", what, why);
	exit(1);
}

static void cell_must(int err)
{
	must(!err, "celldb", cell_error(root)->text);
}

static void lite_do(const char *sql)
{
	int code = sqlite3_exec(lite, sql, NULL, NULL, NULL);

	must(!code, "sqlite", sqlite3_errmsg(lite));
}

static PGresult *pg_must(PGresult *result)
{
	must(!*PQresultErrorMessage(result) && result, "postgres", PQerrorMessage(pg));
	return result;
}

/* ---- data: 25 articles, 50 follows and 50 favorites a person; 2 tags and 4 comments an
 * article */

static int64_t mix(int64_t i, int64_t n)
{
	return (int64_t)(((uint64_t)i * 0x9e3779b97f4a7c15 >> 24) % (uint64_t)n);
}

#define named(prefix, i) cell_arena_printf(cell_arena(root), "%s%lld", prefix, (long long)(i))

/* All rows that belong to article I: to celldb, and as SQL to the others. */
static void rows_add(int64_t i, FILE *sql)
{
	const char *body = cell_arena_printf(cell_arena(root), "%0400lld", (long long)i);
	struct article article = { i, mix(i, n_people), i * 7919 % n_articles,
				   named("slug", i), body };

	cell_must(article_put(root, &article));
	fprintf(sql, "INSERT INTO article VALUES(%ld, %ld, %ld, '%s', '%s');", i,
		article.author, article.created, article.slug, body);
	if (i < n_people) {
		cell_must(person_put(root, &(struct person){ i, named("name", i) }));
		fprintf(sql, "INSERT INTO person VALUES(%ld, 'name%ld');", i, i);
	}
	for (int64_t j = 2 * i; j < 2 * i + 2; j++) {
		struct follow follow = {
			j / 50, (mix(j / 50, n_people) + j % 50 * (n_people / 50)) % n_people
		};
		struct favorite favorite = { j / 50, (mix(j / 50, n_articles) +
						      j % 50 * (n_articles / 50)) %
							     n_articles };
		struct tag tag = {
			named("tag", (mix(i + 1, N_TAGS) + j % 2 * (1 + i % 7)) % N_TAGS), i
		};

		cell_must(follow_put(root, &follow));
		cell_must(favorite_put(root, &favorite));
		cell_must(tag_put(root, &tag));
		fprintf(sql,
			"INSERT INTO follow VALUES(%ld, %ld); INSERT INTO favorite VALUES(%ld, %ld);"
			"INSERT INTO tag VALUES('%s', %ld);",
			follow.follower, follow.followee, favorite.person, favorite.article,
			tag.name, i);
	}
	fputs("INSERT INTO remark VALUES", sql);
	for (int64_t j = 4 * i; j < 4 * i + 4; j++) {
		struct remark remark = { j, mix(j, n_articles), mix(j + 5, n_people),
					 body + 320 };

		cell_must(remark_put(root, &remark));
		fprintf(sql, "(%ld, %ld, %ld, '%s')%c", j, remark.article, remark.author,
			remark.body, j % 4 < 3 ? ',' : ';');
	}
}

static void load(void)
{
	lite_do("PRAGMA journal_mode = WAL; PRAGMA cache_size = -500000; PRAGMA temp_store = MEMORY;" SCHEMA(
		"integer", " WITHOUT ROWID") "BEGIN");
	PQclear(pg_must(PQexec(pg, SCHEMA("bigint", ""))));
	for (int64_t i = 0; i < n_articles;) {
		struct cell_arena_mark mark = cell_mark(root);
		char *text;
		size_t len;
		FILE *sql = open_memstream(&text, &len);

		cell_must(cell_txn_begin(root));
		do
			rows_add(i++, sql);
		while (i % 250);
		cell_must(cell_txn_end(root, 0));
		fclose(sql);
		lite_do(text);
		PQclear(pg_must(PQexec(pg, text)));
		free(text);
		cell_rewind(root, mark);
	}
	lite_do(INDEXES "COMMIT; PRAGMA wal_checkpoint(TRUNCATE)");
	PQclear(pg_must(PQexec(pg, INDEXES)));
	PQclear(pg_must(PQexec(pg, "VACUUM")));
	PQclear(pg_must(PQexec(pg, "CHECKPOINT")));
}

/* ---- one query: each returns a hash of the first column ---- */

#define HASH(hash, n) ((hash)*31 + (uint64_t)(n) + 1)
#define ASK(function, type, argument)                                                        \
	{                                                                                    \
		struct type *rows;                                                           \
                                                                                             \
		cell_must(function(root, argument, &n, &rows));                              \
		for (size_t i = 0; i < n; i++)                                               \
			hash = HASH(hash, *(int64_t *)&rows[i]);                             \
		break;                                                                       \
	}

static uint64_t celldb_ask(int query, int64_t number, const char *text)
{
	struct cell_arena_mark mark = cell_mark(root);
	uint64_t hash = 0;
	size_t n;

	switch (query) {
	case 0: ASK(by_slug, line, text)
	case 1: ASK(newest, article, number)
	case 2: ASK(feed, article, number)
	case 3: ASK(by_author, article, text)
	case 4: ASK(by_tag, article, text)
	case 5: ASK(remarks, line, number)
	case 6: ASK(followers, number, number)
	case 7: ASK(likes, tally, number)
	case 8: ASK(top_tags, tally, number)
	case 9: ASK(favorites, article, number)
	}
	cell_rewind(root, mark);
	return hash;
}

static uint64_t sqlite_ask(int query, int64_t number, const char *text)
{
	sqlite3_stmt *stmt = prepared[query];
	uint64_t hash = 0;

	if (queries[query].prefix)
		sqlite3_bind_text(stmt, 1, text, -1, SQLITE_STATIC);
	else
		sqlite3_bind_int64(stmt, 1, number);
	while (sqlite3_step(stmt) == SQLITE_ROW) {
		hash = HASH(hash, sqlite3_column_int64(stmt, 0));
		for (int i = 1; i < sqlite3_column_count(stmt); i++)
			if (sqlite3_column_type(stmt, i) == SQLITE_TEXT)
				sqlite3_column_text(stmt, i);
			else
				sqlite3_column_int64(stmt, i);
	}
	must(!sqlite3_reset(stmt), "sqlite", queries[query].name);
	return hash;
}

static uint64_t postgres_ask(int query, int64_t, const char *text)
{
	PGresult *result =
		pg_must(PQexecPrepared(pg, queries[query].name, 1, &text, NULL, NULL, 1));
	uint64_t hash = 0, big;

	for (int i = 0; i < PQntuples(result); i++) {
		memcpy(&big, PQgetvalue(result, i, 0), sizeof big);
		hash = HASH(hash, be64toh(big));
	}
	PQclear(result);
	return hash;
}

/* ---- the run ---- */

static int by_size(const void *a, const void *b)
{
	return (*(const double *)a > *(const double *)b) -
	       (*(const double *)a < *(const double *)b);
}

static double median(double *values, int n)
{
	qsort(values, (size_t)n, sizeof *values, by_size);
	return values[n / 2];
}

static double now_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

/* CALLS calls with the parameters from FIRST on. Their times go to US. */
static uint64_t turn(int peer, int query, int first, int calls, double *us)
{
	static uint64_t (*const ask[])(int, int64_t, const char *) = { celldb_ask, sqlite_ask,
								       postgres_ask };
	uint64_t hash = 0;

	for (int i = first; i < first + calls; i++) {
		int64_t number = mix(i + 1, *queries[query].n);
		char text[32];

		snprintf(text, sizeof text, "%s%ld", queries[query].prefix ?: "", number);
		us[i] = now_us();
		hash = HASH(hash, ask[peer](query, number, text));
		us[i] = now_us() - us[i];
	}
	return hash;
}

static void measure(int query, int rounds, int calls)
{
	double *us[N_PEERS], p50[N_PEERS];
	uint64_t hashes[N_PEERS];

	must(!sqlite3_prepare_v2(lite, texts[query], -1, &prepared[query], NULL), "sqlite",
	     queries[query].name);
	PQclear(pg_must(PQprepare(pg, queries[query].name, texts[query], 0, NULL)));
	for (int peer = 0; peer < N_PEERS; peer++)
		us[peer] = calloc((size_t)((rounds + 1) * calls), sizeof(double));
	/* Round 0 warms the caches. */
	for (int round = 0; round <= rounds; round++) {
		for (int i = 0; i < N_PEERS; i++) {
			int peer = (round + i) % N_PEERS;

			hashes[peer] = turn(peer, query, round * calls, calls, us[peer]);
		}
		must(hashes[CELLDB] == hashes[SQLITE] && hashes[CELLDB] == hashes[POSTGRES],
		     queries[query].name, "the peers give different rows");
	}
	for (int peer = 0; peer < N_PEERS; peer++) {
		p50[peer] = median(us[peer] + calls, rounds * calls);
		free(us[peer]);
	}
	printf("%-10s %9.1f %9.1f %9.1f %9.1f  %-7s %s\n", queries[query].name, p50[CELLDB],
	       p50[SQLITE], p50[POSTGRES], 1.5 * p50[SQLITE] + 50,
	       p50[CELLDB] <= 1.5 * p50[SQLITE] + 50 ? "met" : "MISSED",
	       p50[CELLDB] < p50[POSTGRES] ? "met" : "MISSED");
}

int main(int argc, char **argv)
{
	must(argc == 5, "usage", "queries_blog CONNINFO ROUNDS CALLS ARTICLES");
	n_articles = atol(argv[4]);
	n_people = n_articles / 25;
	root = cell_open("blog");
	pg = PQconnectdb(argv[1]);
	must(PQstatus(pg) == CONNECTION_OK, "postgres", PQerrorMessage(pg));
	must(!sqlite3_open_v2("blog.db", &lite,
			      SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE |
				      SQLITE_OPEN_NOMUTEX,
			      NULL),
	     "sqlite", "blog.db");
	load();
	printf("%-10s %9s %9s %9s %9s  %-7s %s\n", "median, us", "celldb", "SQLite",
	       "postgres", "limit", "limit", "ahead of postgres");
	for (int query = 0; query < N_QUERIES; query++)
		measure(query, atoi(argv[2]), atoi(argv[3]));
	return cell_exit(root, 0);
}
