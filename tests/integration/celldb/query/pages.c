/*
 * pages load | use: fill a blog; or run each query twice for each person. A count of rows
 * ends each part, for query_instructions.bats.
 */
#include <cell/cell.h>

#include <string.h>

#define PEOPLE   20
#define ARTICLES 500

struct [[db::table, db::index(author, created, name = "author")]] article
{
	[[db::key]] int64_t id;
	int64_t author;
	int64_t created;
	const char *body;
	size_t n_tags;
	const char *const *tags;
};

struct [[db::table]] follow {
	[[db::key]] int64_t follower;
	[[db::key]] int64_t followee;
};

struct tagged {
	size_t n_tags;
	const char *const *tags;
};

[[db::query("SELECT a.* FROM article a JOIN follow f ON f.followee = a.author "
	    "WHERE f.follower = $1 ORDER BY a.created DESC LIMIT 20")]] static int
feed(struct cell_call *call, int64_t reader, size_t *ret_n, struct article **ret_rows);

[[db::query("SELECT count(*) FROM follow JOIN article ON author = followee "
	    "WHERE follower = $1 AND created >= 0")]] static int
total(struct cell_call *call, int64_t reader, int64_t *ret_n);

[[db::query("SELECT tags FROM article WHERE author = $1")]] static int tags(
	struct cell_call *call, int64_t author, size_t *ret_n, struct tagged **ret_rows);

static int load(struct cell_call *call)
{
	static const char *const names[] = { "one", "two" };
	int err = cell_txn_begin(call);

	for (int i = 0; !err && i < ARTICLES; i++) {
		const char *body = cell_arena_printf(cell_arena(call), "%01000d", i);

		err = article_put(call, &(struct article){ i, i % PEOPLE, i * 7919 % ARTICLES,
							   body, 2, names });
	}
	for (int i = 0; !err && i < PEOPLE * PEOPLE; i++)
		err = follow_put(call, &(struct follow){ i / PEOPLE, i % PEOPLE });
	return cell_txn_end(call, err);
}

static int ask(struct cell_call *call, int query, int64_t person)
{
	static const size_t expected[] = { 20, ARTICLES, ARTICLES / PEOPLE };
	struct article *articles;
	struct tagged *rows;
	int64_t count = 0;
	size_t n = 0;
	int err;

	if (query == 0) {
		err = feed(call, person, &n, &articles);
	} else if (query == 1) {
		err = total(call, person, &count);
		n = (size_t)count;
	} else {
		err = tags(call, person, &n, &rows);
	}
	if (!err && n != expected[query])
		return cell_refuse(call, CELL_INTERNAL, "query %d found %zu rows", query, n);
	return err;
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("pages");
	uint64_t n;
	int err = 0;

	if (argc == 2 && strcmp(argv[1], "load") == 0)
		return cell_exit(call, load(call));
	for (int part = 0; !err && part < 6; part++) {
		for (int person = 0; !err && person < PEOPLE; person++)
			err = ask(call, part / 2, person);
		if (!err)
			err = follow_count(call, &n);
	}
	return cell_exit(call, err);
}
