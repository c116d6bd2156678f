/* Queries in common SQL. celldb/query.bats builds this file under db:: and under postgres::. */
#include <cell/cell.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct [[db::table]] article {
	[[db::key]] uint64_t id;
	[[db::index]] uint64_t author;
	int64_t created;
	const char *title;
	bool has_note;
	const char *note;
};

struct [[db::table]] follow {
	[[db::key]] uint64_t follower;
	[[db::key]] uint64_t followee;
};

struct tally {
	uint64_t author;
	int64_t n;
};

[[db::query("SELECT a.* FROM article a JOIN follow f ON f.followee = a.author "
	    "WHERE f.follower = $1 ORDER BY a.created DESC LIMIT $2 OFFSET $3")]] int
feed(struct cell_call *call, uint64_t viewer, int64_t limit, int64_t offset, size_t *ret_n,
     struct article **ret_rows);

[[db::query("SELECT * FROM article WHERE title = $1", full_scan = true)]] static int titled(
	struct cell_call *call, const char *title, struct article *ret);

[[db::query("SELECT author, count(*) AS n FROM article WHERE id > $2 AND id <= $1 "
	    "GROUP BY author ORDER BY author")]] static struct tally *
tallies(struct cell_call *call, struct cell_rows *rows, uint64_t to, uint64_t from);

[[db::query("SELECT count(*) FROM article WHERE author = $1", atomic = true)]] static int
written(struct cell_call *call, uint64_t author, int64_t *ret);

[[db::query("SELECT * FROM article WHERE author = $1 ORDER BY id", atomic = true)]] static int
works(struct cell_call *call, uint64_t author, size_t *ret_n, struct article **ret_rows);

[[db::query("SELECT count(*) FROM article WHERE author = $1")]] static int written_plain(
	struct cell_call *call, uint64_t author, int64_t *ret);

[[db::query("SELECT id FROM article WHERE author = $1", atomic = true)]] static int only(
	struct cell_call *call, uint64_t author, uint64_t *ret);

[[db::query("SELECT random()", atomic = true)]] static int dice(struct cell_call *call,
								double *ret);

#define MUST(condition)                                                                      \
	do                                                                                   \
		if (!(condition)) {                                                          \
			printf("line %d: %s\n", __LINE__, cell_error(call)->text);           \
			return CELL_DATA_LOSS;                                               \
		}                                                                            \
	while (0)

static int add(struct cell_call *call, uint64_t id, uint64_t author)
{
	return article_insert(call, &(struct article){ .id = id,
						       .author = author,
						       .created = (int64_t)id,
						       .title = id == 1 ? "it's" : "other" });
}

static int ask(struct cell_call *call)
{
	struct cell_rows rows = { 0 };
	struct article *all, one;
	size_t n;

	MUST(titled(call, "it's", &one) == CELL_NOT_FOUND);
	for (uint64_t id = 1; id <= 9; id++)
		MUST(add(call, id, id % 3) == 0);
	MUST(follow_put(call, &(struct follow){ 7, 1 }) == 0);
	MUST(follow_put(call, &(struct follow){ 7, 2 }) == 0);
	MUST(feed(call, 7, 3, 1, &n, &all) == 0);
	for (size_t i = 0; i < n; i++)
		printf("%d ", (int)all[i].id);
	MUST(feed(call, 8, 3, 0, &n, &all) == 0 && n == 0);
	MUST(titled(call, "it's", &one) == 0 && one.id == 1 && !one.has_note);
	MUST(titled(call, "' OR 1 = 1 --", &one) == CELL_NOT_FOUND);
	MUST(titled(call, "other", &one) == CELL_FAILED_PRECONDITION);
	for (struct tally *t; (t = tallies(call, &rows, 5, 1));)
		printf("%d:%d ", (int)t->author, (int)t->n);
	MUST(cell_rows_end(&rows) == 0);
	printf("%s\n", cell_status_name(feed(call, 1ull << 63, 3, 0, &n, &all)));
	return 0;
}

/* Print what a query without `atomic` counts in a transaction. */
static int join(struct cell_call *call)
{
	struct article *all;
	uint64_t id;
	int64_t n;
	size_t len;

	MUST(cell_txn_begin(call) == 0);
	for (id = 100; id < 400; id++)
		MUST(add(call, id, 50) == 0);
	MUST(works(call, 50, &len, &all) == 0 && len == 300 && all[299].id == 399);
	MUST(only(call, 50, &id) == CELL_FAILED_PRECONDITION);
	/* A query has seen a write that is then taken back. */
	MUST(cell_txn_begin(call) == 0 && article_delete(call, 100) == 0);
	MUST(written(call, 50, &n) == 0 && n == 299);
	MUST(cell_txn_end(call, CELL_CANCELLED) == CELL_CANCELLED);
	MUST(written(call, 50, &n) == 0 && n == 300);
	MUST(written_plain(call, 50, &n) == 0);
	printf("%d\n", (int)n);
	MUST(cell_txn_end(call, 0) == 0);
	MUST(written(call, 50, &n) == 0 && n == 300);
	return 0;
}

/* Author 60 may have three articles. BETWEEN is a command to run once, after the count. */
[[db::atomic]] static int publish(struct cell_call *call, uint64_t id, const char **between)
{
	int64_t n;
	int err = written(call, 60, &n);

	if (*between && system(*between) != 0)
		return CELL_INTERNAL;
	*between = NULL;
	if (err)
		return err;
	return n < 3 ? add(call, id, 60) : cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "full");
}

[[db::atomic]] static int gamble(struct cell_call *call)
{
	double value;

	return dice(call, &value) ?: add(call, 70, 70);
}

/* If the count is stale, the insert fails in the second query. That is a lost race. */
[[db::atomic]] static int append(struct cell_call *call, const char **between)
{
	int64_t n = 0;

	MUST(written(call, 80, &n) == 0 && (!*between || system(*between) == 0));
	*between = NULL;
	return add(call, 800 + (uint64_t)n, 80) ?: written(call, 80, &n);
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("blog");
	int err;

	if (strcmp(argv[1], "ask") == 0)
		err = ask(call);
	else if (strcmp(argv[1], "join") == 0)
		err = join(call);
	else if (strcmp(argv[1], "append") == 0)
		err = append(call, (const char **)&argv[2]);
	else if (strcmp(argv[1], "gamble") == 0)
		err = gamble(call);
	else
		err = publish(call, strtoul(argv[2], NULL, 10), (const char **)&argv[3]);
	if (err)
		puts(cell_error(call)->text);
	cell_close(call);
	return err != 0;
}
