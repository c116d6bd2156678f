/* Pages, directions and counts, compared with what a plain cursor gives. Silent if all is well. */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct [[db::table, db::index(author, score, name = "rank"), db::index(tag, id, name = "tag")]] post {
	[[db::key]] uint64_t thread;
	[[db::key]] int64_t id;
	[[db::index]] const char *author;
	bool has_score;
	int32_t score;
	bool has_tag;
	const char *tag;
};

struct [[db::table, db::unique(nick)]] user {
	[[db::key]] const char *name;
	bool has_nick;
	const char *nick;
};

struct [[db::table]] session {
	[[db::key, cell::secret]] const char *id;
};

#define N_POSTS  40
#define N_RANGES 13
#define ROWS_MAX 64

static struct cell_call *call, *other;
static int range;

#define CHECK(claim)                                                                         \
	do {                                                                                 \
		if (!(claim)) {                                                              \
			printf("line %d, range %d: %s\n", __LINE__, range, cell_error(call)->text); \
			exit(1);                                                             \
		}                                                                            \
	} while (0)

/* Many equal values, NULLs, and keys whose bytes end with 0x00 or 0xff. */
static struct post post_of(int i)
{
	static const char *const authors[] = { "", "ad", "ada", "bob" };
	static const int64_t ends[] = { INT64_MIN, -1, 0, 255, 256, INT64_MAX };

	return (struct post){ .thread = i % 3 == 2 ? UINT64_MAX : (uint64_t)i % 3,
			      .id = i < 18 ? ends[i / 3] : i,
			      .author = authors[i % 4],
			      .has_score = i % 5 != 0,
			      .score = i % 3 - 1,
			      .has_tag = i % 7 > 2,
			      .tag = authors[i % 3] };
}

static struct post_cursor range_open(struct cell_call *by)
{
	switch (range) {
	case 0: return post_each(by);
	case 1: return post_each_back(by);
	case 2: return post_each_of_thread(by, 1);
	case 3: return post_each_between(by, 0, 255, 1, 30);
	case 4: return post_by_author(by, "ada");
	case 5: return post_by_author_with_prefix(by, "ad");
	case 6: return post_by_author_from(by, "ada");
	case 7: return post_by_rank_of_author(by, "ad");
	case 8: return post_by_rank_between(by, "ad", 0, "bob", 0);
	case 9: return post_by_rank(by, "bob", 1);
	case 10: return post_by_tag_of_tag(by, "ad");
	case 11: return post_by_author(by, "nobody");
	default: /* the tags, NULL first */
		return (struct post_cursor){ cell_table_scan(by, &cell_post_table,
							     &(struct cell_scan){ .key = 3 }) };
	}
}

struct list {
	size_t n;
	struct {
		uint64_t thread;
		int64_t id;
	} keys[ROWS_MAX];
};

static int list_add(struct list *list, struct cell_call *by)
{
	struct post_cursor cursor = range_open(by);

	for (struct post *post; (post = post_next(&cursor)); list->n++) {
		CHECK(list->n < ROWS_MAX);
		list->keys[list->n].thread = post->thread;
		list->keys[list->n].id = post->id;
	}
	return post_end(&cursor);
}

static void pages_match(const struct list *all, bool backwards, size_t limit)
{
	struct cell_call *by = backwards ? cell_backwards(call) : call;
	struct list paged = { 0 };
	const char *token = NULL;

	do {
		size_t full = paged.n + limit;

		CHECK(list_add(&paged, cell_page(by, limit, token, &token)) == 0);
		CHECK(paged.n == (full < all->n ? full : all->n));
		CHECK(!*token == (paged.n == all->n));
		CHECK(!token[strspn(token, "abcdefghijklmnopqrstuvwxyz"
					   "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_")]);
	} while (*token);
	for (size_t i = 0; i < all->n; i++)
		CHECK(!memcmp(&paged.keys[i], &all->keys[backwards ? all->n - 1 - i : i],
			      sizeof *all->keys));
}

static void ranges_match(void)
{
	for (range = 0; range < N_RANGES; range++) {
		struct post_cursor cursor = range_open(cell_page(call, 1, NULL, NULL));
		struct list all = { 0 };
		uint64_t n;

		CHECK(cell_cursor_count(&cursor.cursor, &n) == 0);
		CHECK(list_add(&all, call) == 0 && all.n == n && (n || range == 11));
		pages_match(&all, false, 1);
		pages_match(&all, true, 1);
		pages_match(&all, range % 2, 5);
	}
}

static void own_writes_count(void)
{
	struct post moved = post_of(6), gone = post_of(2);

	CHECK(cell_txn_begin(call) == 0);
	ranges_match();
	for (int i = N_POSTS; i < N_POSTS + 6; i++) {
		struct post post = post_of(i);

		CHECK(post_put(call, &post) == 0);
	}
	moved.author = "bob";
	CHECK(post_put(call, &moved) == 0 && post_delete(call, gone.thread, gone.id) == 0);
	ranges_match();
	CHECK(cell_txn_end(call, 0) == 0);
}

static const char *token_after(struct cell_call *by, int of_range, size_t n)
{
	const char *token;

	range = of_range;
	CHECK(list_add(&(struct list){ 0 }, cell_page(by, n, NULL, &token)) == 0 && *token);
	return token;
}

static void refused(struct cell_call *by, int of_range, const char *token)
{
	struct list list = { 0 };

	range = of_range;
	CHECK(list_add(&list, cell_page(by, 0, token, NULL)) == CELL_INVALID_ARGUMENT);
	CHECK(!list.n && strstr(cell_error(call)->text, "page token"));
}

static void wrong_tokens_fail(void)
{
	char *token = strdup(token_after(call, 4, 2));
	struct user_cursor users = user_each(cell_page(call, 0, token, NULL));
	struct session_cursor sessions = session_each(cell_page(call, 1, "", &(const char *){ 0 }));

	/* Clients keep tokens, so these bytes must stay. */
	CHECK(!strcmp(token, "lKEPiJJfm8gaA2FkYQgAEB4"));
	CHECK(user_end(&users) == CELL_INVALID_ARGUMENT);
	CHECK(session_end(&sessions) == CELL_FAILED_PRECONDITION);
	refused(call, 0, token);
	refused(call, 7, token);
	refused(cell_backwards(call), 4, token);
	refused(call, 4, "no token");
	for (size_t i = strlen(token); --i;) {
		token[i] = token[i] == 'A' ? 'B' : 'A';
		refused(call, 4, token);
		token[i] = '\0';
		refused(call, 4, token);
	}
	free(token);
}

/* Tokens of the rows of "ad" and of "bob", for the rows of "ada". */
static void tokens_never_widen(void)
{
	for (int back = 0; back < 2; back++) {
		struct cell_call *by = back ? cell_backwards(call) : call;
		const char *before = token_after(by, 5 + back, 1);
		struct list all = { 0 }, paged = { 0 };

		range = 4;
		CHECK(list_add(&all, by) == 0);
		CHECK(list_add(&paged, cell_page(by, 0, before, NULL)) == 0);
		CHECK(!memcmp(&all, &paged, sizeof all));
	}
}

static void pages_outlive_their_rows(void)
{
	struct list all = { 0 }, rest = { 0 };
	const char *token = token_after(call, 4, 3);

	CHECK(list_add(&all, call) == 0);
	for (int i = 1; i < 3; i++)
		CHECK(post_delete(call, all.keys[i].thread, all.keys[i].id) == 0);
	CHECK(list_add(&rest, cell_page(call, 0, token, NULL)) == 0);
	CHECK(rest.n == all.n - 3 && !memcmp(rest.keys, all.keys + 3, rest.n * sizeof *all.keys));
}

/* The commit's status, if another call adds a row to what a transaction has paged or counted. */
static int race(const char *token, struct post added)
{
	struct post_cursor cursor;
	uint64_t n;

	CHECK(cell_txn_begin(call) == 0);
	cursor = post_by_author(cell_page(call, 0, token, NULL), "ada");
	while (token && post_next(&cursor))
		;
	CHECK((token ? post_end(&cursor) : cell_cursor_count(&cursor.cursor, &n)) == 0);
	CHECK(post_put(call, &(struct post){ .id = 999, .author = "zoe" }) == 0);
	CHECK(post_put(other, &added) == 0);
	return cell_txn_end(call, 0);
}

static void conflicts_are_noticed(void)
{
	const char *token = token_after(call, 4, 3);

	CHECK(race(token, (struct post){ 0, INT64_MIN + 1, "ada" }) == 0);
	CHECK(race(token, (struct post){ UINT64_MAX, 1000, "ada" }) == CELL_ABORTED);
	CHECK(race(NULL, (struct post){ 0, 1001, "bob" }) == 0);
	CHECK(race(NULL, (struct post){ 0, 1002, "ada" }) == CELL_ABORTED);
}

static void unique_indexes_page_through_nulls(void)
{
	static const struct user users[] = { { "a", true, "y" }, { "b" }, { "c", true, "x" }, { "d" } };
	const struct cell_scan by_nick = { .key = 1 };

	CHECK(user_put_all(call, users, 4) == 0);
	for (int back = 0; back < 2 && cell_user_table.n_keys > 1; back++) {
		const char *token = "";

		for (const char *name = back ? "acdb" : "bdca"; *name; name++) {
			struct user_cursor cursor = { cell_table_scan(
				cell_page(back ? cell_backwards(call) : call, 1, token, &token),
				&cell_user_table, &by_nick) };
			struct user *user = user_next(&cursor);

			CHECK(user && *user->name == *name && user_end(&cursor) == 0);
		}
	}
}

int main(void)
{
	call = cell_open("pages");
	other = cell_open("pages");
	CHECK(cell_txn_begin(call) == 0);
	for (int i = 0; i < N_POSTS; i++) {
		struct post post = post_of(i);

		CHECK(post_put(call, &post) == 0);
	}
	CHECK(cell_txn_end(call, 0) == 0);
	ranges_match();
	own_writes_count();
	wrong_tokens_fail();
	tokens_never_widen();
	pages_outlive_their_rows();
	conflicts_are_noticed();
	unique_indexes_page_through_nulls();
	cell_close(other);
	cell_close(call);
	return 0;
}
