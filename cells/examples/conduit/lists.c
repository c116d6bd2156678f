/*
 * Lists of articles, the newest first: the caller's feed, and searches.
 *
 * One SQL query gets a page, with its authors and the total of all pages. The build checks
 * each query against tables.h, and writes its function's body; see db-query(7).
 */
#include "articles.h"
#include "caller.h"
#include "conduit.h"

#define DEFAULT_LIMIT 20

struct [[cell::message]] list_request {
	/* Only articles with this tag. The feed ignores this filter, and the next two. */
	const char *tag;
	/* Only articles by the person of this name. */
	const char *author;
	/* Only articles that the person of this name likes. */
	const char *favorited;
	/* The size of the page; 0 means 20. */
	[[validate::range(0, 100)]] int64_t limit;
	/* How many articles to skip. */
	[[validate::range(0, null)]] int64_t offset;
};

/* An article without its body. */
struct [[cell::message]] article_summary {
	const char *slug;
	const char *title;
	const char *description;
	size_t n_tag_list;
	const char *const *tag_list;
	[[http::time("us")]] int64_t created_at;
	[[http::time("us")]] int64_t updated_at;
	bool favorited;
	int64_t favorites_count;
	struct profile author;
};

struct [[cell::message]] article_list {
	size_t n_articles;
	const struct article_summary *articles;
	/* The total of all pages. */
	int64_t articles_count;
};

/* A row of the queries below. Their columns fill the members of the same names. */
struct list_row {
	/* The article. */
	const char *slug;
	const char *title;
	const char *description;
	size_t n_tags;
	const char *const *tags;
	int64_t created;
	int64_t updated;
	int64_t fans;
	bool favorited;

	/* Its author. */
	const char *username;
	const char *bio;
	const char *image;
	bool following;

	/* The total of all pages, which is the same in each row. */
	int64_t total;
};

/* $1 is the first parameter after the call, here READER_ID. */
[[db::query(
	"SELECT slug, title, description, tags, created, updated, fans, "
		"username, bio, image, "
		"EXISTS (SELECT 1 FROM favorite WHERE fan = $1 AND article = a.id) "
			"AS favorited, "
		"true AS following, "
		/* The authors' counters give the total, so no article is counted. */
		"(SELECT CAST(sum(written) AS bigint) "
			"FROM follow JOIN person ON id = followee "
			"WHERE follower = $1) AS total "
	/* An index gives the ids of the page. Only those articles are read. */
	"FROM (SELECT id FROM follow JOIN article ON author = followee "
		"WHERE follower = $1 "
		"ORDER BY created DESC LIMIT $2 OFFSET $3) page "
	"JOIN article a USING (id) "
	"JOIN person p ON p.id = author "
	"ORDER BY created DESC")]]
static int query_feed(struct cell_call *call, int64_t reader_id, int64_t limit, int64_t offset,
		      size_t *ret_n, struct list_row **ret_rows);

/* An empty TAG, AUTHOR or FAN lets every article pass. */
[[db::query(
	/* NOT MATERIALIZED lets each use of `found` choose its own index. */
	"WITH found AS NOT MATERIALIZED (SELECT id, created FROM article a "
		"WHERE ($4 = '' OR id IN (SELECT article FROM tag WHERE name = $4)) "
		"AND ($5 = '' OR author = (SELECT id FROM person WHERE username = $5)) "
		"AND ($6 = '' OR id IN (SELECT article FROM favorite "
			"JOIN person ON id = fan WHERE username = $6))) "
	"SELECT slug, title, description, tags, created, updated, fans, "
		"username, bio, image, "
		"EXISTS (SELECT 1 FROM favorite WHERE fan = $1 AND article = a.id) "
			"AS favorited, "
		"EXISTS (SELECT 1 FROM follow WHERE follower = $1 AND followee = p.id) "
			"AS following, "
		"(SELECT count(*) FROM found) AS total "
	"FROM (SELECT id FROM found ORDER BY created DESC LIMIT $2 OFFSET $3) page "
	"JOIN article a USING (id) "
	"JOIN person p ON p.id = author "
	"ORDER BY created DESC")]]
static int query_search(struct cell_call *call, int64_t reader_id, int64_t limit,
			int64_t offset, const char *tag, const char *author, const char *fan,
			size_t *ret_n, struct list_row **ret_rows);

static int64_t page_limit(const struct list_request *request)
{
	if (request->limit == 0)
		return DEFAULT_LIMIT;
	return request->limit;
}

static struct article_summary summary_from_row(const struct list_row *row)
{
	return (struct article_summary){
		.slug = row->slug,
		.title = row->title,
		.description = row->description,
		.n_tag_list = row->n_tags,
		.tag_list = row->tags,
		.created_at = row->created,
		.updated_at = row->updated,
		.favorited = row->favorited,
		.favorites_count = row->fans,
		.author = profile_of(row->username, row->bio, row->image, row->following),
	};
}

/* Put the rows of one page into LIST, which is empty. */
static int list_fill(struct cell_call *call, struct article_list *list, size_t n_rows,
		     const struct list_row *rows)
{
	for (size_t i = 0; i < n_rows; i++) {
		struct article_summary article = summary_from_row(&rows[i]);
		int err = cell_append(call, list->n_articles, list->articles, article);

		if (err)
			return err;
	}
	if (n_rows > 0)
		list->articles_count = rows[0].total;
	return 0;
}

/* List the articles of the people whom the caller follows. */
[[cell::handler, auth::protected, validate::checked, http::get("/articles/feed")]]
static int feed(struct cell_call *call, const struct list_request *in,
		struct article_list *out)
{
	int64_t reader_id = caller_id(call);
	struct list_row *rows;
	size_t n_rows;
	int err;

	err = query_feed(call, reader_id, page_limit(in), in->offset, &n_rows, &rows);
	if (err)
		return err;
	if (n_rows > 0 || in->offset == 0)
		return list_fill(call, out, n_rows, rows);

	/* After the last page there is no row to carry the total. Ask for the first row. */
	err = query_feed(call, reader_id, 1, 0, &n_rows, &rows);
	if (err)
		return err;
	if (n_rows > 0)
		out->articles_count = rows[0].total;
	return 0;
}

/* List the articles that pass all filters of the request. Guests may, too. */
[[cell::handler, auth::optional, validate::checked, http::get("/articles")]]
static int list_articles(struct cell_call *call, const struct list_request *in,
			 struct article_list *out)
{
	int64_t reader_id = caller_id(call);
	struct list_row *rows;
	size_t n_rows;
	int err;

	err = query_search(call, reader_id, page_limit(in), in->offset, in->tag, in->author,
			   in->favorited, &n_rows, &rows);
	if (err)
		return err;
	if (n_rows > 0 || in->offset == 0)
		return list_fill(call, out, n_rows, rows);

	/* After the last page there is no row to carry the total. Ask for the first row. */
	err = query_search(call, reader_id, 1, 0, in->tag, in->author, in->favorited, &n_rows,
			   &rows);
	if (err)
		return err;
	if (n_rows > 0)
		out->articles_count = rows[0].total;
	return 0;
}
