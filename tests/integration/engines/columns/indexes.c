/* Ranges and pages of descending and long indexes, compared with a sorted array. */
#include "check.h"

struct [[db::table, db::index(feed, score, descending = score),
	 db::index(score, feed, descending = true), db::unique(url, feed, long = true),
	 db::index(url, descending = [url], long = true)]] entry
{
	[[db::key]] int64_t id;
	[[db::key]] int64_t feed;
	bool has_score;
	int32_t score;
	const char *url;
};

enum { FEED_SCORE = 1, SCORE_FEED, URL_FEED, URL, N_ROWS = 30 };

static struct entry rows[N_ROWS];
static unsigned key;

/* URLs share up to 9,000 bytes that do not compress. Some end around celldb's limits. */
static struct entry entry_of(int i)
{
	static const size_t shared[] = { 3, 440, 449, 458, 468, 471, 490, 500, 3000, 9000 };
	size_t len = shared[i % 10];
	char *url = calloc(1, len + 2);
	unsigned seed = 1;

	for (size_t at = 0; at < len; at++) {
		seed = seed * 1103515245 + 12345;
		url[at] = (char)('0' + (seed >> 16) % 64);
	}
	url[len] = i < 10 ? '~' : '!';
	return (struct entry){ .id = i * 7 % N_ROWS,
			       .feed = i % 3,
			       .has_score = i % 5 != 1,
			       .score = i % 4 - 1,
			       .url = url };
}

/* The order of two rows by the first N columns of the index. */
static int compare(const struct entry *a, const struct entry *b, unsigned n)
{
	int feed = (int)(a->feed - b->feed), url = strcmp(a->url, b->url);
	int score = (a->has_score ? a->score : -9) - (b->has_score ? b->score : -9);
	const int orders[][2] = { [FEED_SCORE] = { feed, -score },
				  [SCORE_FEED] = { -score, -feed },
				  [URL_FEED] = { url, feed },
				  [URL] = { -url } };

	for (unsigned i = 0; i < n; i++)
		if (orders[key][i])
			return orders[key][i];
	return 0;
}

static int order(const void *left, const void *right)
{
	const struct entry *a = left, *b = right;

	return compare(a, b, 2) ? compare(a, b, 2) : (int)(a->id - b->id);
}

static bool is_within(const struct cell_scan *scan, const struct entry *row)
{
	const struct entry *from = scan->from;

	if (scan->is_prefix)
		return strncmp(row->url, from->url, strlen(from->url)) == 0;
	return compare(row, from, scan->n_from) >= 0 &&
	       compare(row, scan->to, scan->n_to) <= 0;
}

static void scan_check(const struct cell_scan *scan, bool backwards)
{
	struct cell_call *by = backwards ? cell_backwards(call) : call;
	struct cell_cursor cursor = cell_table_scan(call, &cell_entry_table, scan);
	const char *token = "";
	int64_t ids[N_ROWS];
	uint64_t n = 0, at = 0, counted;

	for (int i = 0; i < N_ROWS; i++)
		if (is_within(scan, &rows[i]))
			ids[n++] = rows[i].id;
	CHECK(cell_cursor_count(&cursor, &counted) == 0 && counted == n);
	do {
		cursor = cell_table_scan(cell_page(by, 4, token, &token), &cell_entry_table,
					 scan);
		for (struct entry *row; (row = cell_cursor_next(&cursor)); at++)
			CHECK(at < n && row->id == ids[backwards ? n - 1 - at : at]);
		CHECK(cell_cursor_end(&cursor) == 0);
	} while (*token);
	CHECK(at == n);
}

static void ranges_check(void)
{
	unsigned n = cell_entry_table.keys[key].n + 1u;

	for (unsigned i = 0; i < 18; i++) {
		struct entry from = rows[i], to = rows[i + 10];
		struct cell_scan scan = { .key = key,
					  .from = &from,
					  .n_from = i % n,
					  .to = &to,
					  .n_to = i / n % n };

		from.has_score = to.has_score = true;
		scan_check(&scan, i >= 9);
		if (key < URL_FEED)
			continue;
		from.url = cell_arena_strndup(cell_arena(call), to.url, strlen(to.url) - 1);
		scan_check(&(struct cell_scan){ .key = key,
						.from = &from,
						.n_from = 1,
						.is_prefix = true },
			   i % 2);
	}
}

#ifdef QUERIES
struct hit {
	int64_t id;
};

[[db::query("SELECT id FROM entry WHERE feed = 1 AND score < $1 ORDER BY score DESC, id",
	    atomic = true)]]
int below(struct cell_call *call, int32_t score, size_t *ret_n, struct hit **ret_rows);
[[db::query("SELECT id FROM entry WHERE url > $1 ORDER BY url DESC, id", atomic = true)]]
int behind(struct cell_call *call, const char *url, size_t *ret_n, struct hit **ret_rows);
[[db::query("SELECT url FROM entry WHERE url = $1 AND feed = $2", atomic = true)]]
int url_of(struct cell_call *call, const char *url, int64_t feed, const char **ret);

static void queries_check(const struct entry *bound)
{
	struct hit *hits;
	size_t n, at = 0;
	const char *url;

	CHECK(url_of(call, bound->url, bound->feed, &url) == 0 && !strcmp(url, bound->url));
	CHECK((key == URL ? behind(call, url, &n, &hits)
			  : below(call, bound->score, &n, &hits)) == 0);
	for (const struct entry *row = rows; row < rows + N_ROWS; row++)
		if (key == URL
			    ? strcmp(row->url, url) > 0
			    : row->feed == 1 && row->has_score && row->score < bound->score)
			CHECK(at < n && hits[at++].id == row->id);
	CHECK(at == n);
}
#endif

static void indexes_check(void)
{
	for (key = FEED_SCORE; key <= URL; key++) {
		qsort(rows, N_ROWS, sizeof *rows, order);
		ranges_check();
#ifdef QUERIES
		for (int i = 0; i < N_ROWS && (key == URL || key == FEED_SCORE); i += 3)
			queries_check(&rows[i]);
#endif
	}
}

int main(void)
{
	struct entry twin;

	call = cell_open("columns");
	for (int i = 0; i < N_ROWS; i++)
		rows[i] = entry_of(i);
	CHECK(entry_put_all(call, rows, 17) == 0);
	CHECK(cell_txn_begin(call) == 0 && entry_put_all(call, rows + 17, N_ROWS - 17) == 0);
	indexes_check();
	/* A commit would read those hundreds of ranges again. */
	CHECK(cell_txn_end(call, CELL_ABORTED) == CELL_ABORTED);
	CHECK(entry_put_all(call, rows, N_ROWS) == 0);
	indexes_check();
	for (struct entry *row = rows; row < rows + N_ROWS; row++) {
		CHECK(entry_by_url_feed(call, row->url, row->feed, &twin) == 0 &&
		      twin.id == row->id);
		twin.id += N_ROWS;
		CHECK(entry_insert(call, &twin) == CELL_ALREADY_EXISTS);
		CHECK(cell_error_violates(call, "entry", "url, feed"));
		CHECK(entry_delete(call, row->id, row->feed) == 0 &&
		      entry_insert(call, &twin) == 0);
	}
	cell_close(call);
	return 0;
}
