/* People comment on articles. */
#include "articles.h"
#include "caller.h"
#include "checks.h"
#include "conduit.h"

struct [[cell::message]] comment_draft {
	/* The article's slug, from the route's path. */
	const char *slug;
	[[validate::length(0, 10000)]] const char *body;
};

/* Both members come from the route's path. */
struct [[cell::message]] comment_request {
	const char *slug;
	int64_t id;
};

struct [[cell::message]] comment_reply {
	int64_t id;
	[[http::time("us")]] int64_t created_at;
	/* The same time, as a comment never changes. */
	[[http::time("us")]] int64_t updated_at;
	const char *body;
	struct profile author;
};

struct [[cell::message]] comment_list {
	size_t n_comments;
	const struct comment_reply *comments;
};

/* A row of the query below. Its columns fill the members of the same names. */
struct comment_row {
	/* The comment. */
	int64_t id;
	int64_t created;
	const char *body;

	/* Its author. */
	const char *username;
	const char *bio;
	const char *image;
	bool following;
};

[[db::query(
	"SELECT c.id, created, body, username, bio, image, "
		"EXISTS (SELECT 1 FROM follow WHERE follower = $1 AND followee = p.id) "
			"AS following "
	"FROM comment c "
	"JOIN person p ON p.id = author "
	"WHERE article = $2 "
	"ORDER BY created")]]
static int query_comments(struct cell_call *call, int64_t reader_id, int64_t article_id,
			  size_t *ret_n, struct comment_row **ret_rows);

static struct comment_reply reply_from_row(const struct comment_row *row)
{
	return (struct comment_reply){
		.id = row->id,
		.created_at = row->created,
		.updated_at = row->created,
		.body = row->body,
		.author = profile_of(row->username, row->bio, row->image, row->following),
	};
}

/* List an article's comments, the oldest first. Guests may, too. */
[[cell::handler, auth::optional, http::get("/articles/{slug}/comments")]]
static int list_comments(struct cell_call *call, const struct article_request *in,
			 struct comment_list *out)
{
	struct article article;
	struct comment_row *rows;
	size_t n_rows;
	int err;

	err = article_find(call, in->slug, &article);
	if (err)
		return err;
	err = query_comments(call, caller_id(call), article.id, &n_rows, &rows);
	if (err)
		return err;

	for (size_t i = 0; i < n_rows; i++) {
		struct comment_reply comment = reply_from_row(&rows[i]);

		err = cell_append(call, out->n_comments, out->comments, comment);
		if (err)
			return err;
	}
	return 0;
}

/* Comment on an article. */
[[cell::handler, auth::protected, validate::checked,
  http::post("/articles/{slug}/comments", envelope = "comment", status = 201)]]
static int add_comment(struct cell_call *call, const struct comment_draft *in,
		       struct comment_reply *out)
{
	struct article article;
	struct comment comment;
	int err;

	err = article_find(call, in->slug, &article);
	if (err)
		return err;
	err = check_filled(call, "body", in->body);
	if (err)
		return err;

	/* The insert sets comment.id and comment.created. */
	comment = (struct comment){
		.article = article.id,
		.author = caller_id(call),
		.body = in->body,
	};
	err = comment_insert(call, &comment);
	if (err)
		return err;

	*out = (struct comment_reply){
		.id = comment.id,
		.created_at = comment.created,
		.updated_at = comment.created,
		.body = comment.body,
	};
	return profile_read(call, comment.author, &out->author);
}

/* Delete one of the caller's comments. */
[[cell::handler, auth::protected, http::delete("/articles/{slug}/comments/{id}")]]
static int delete_comment(struct cell_call *call, const struct comment_request *in)
{
	struct article article;
	struct comment comment;
	int err;

	err = article_find(call, in->slug, &article);
	if (err)
		return err;
	err = comment_get(call, in->id, &comment);
	if (err == CELL_NOT_FOUND || (!err && comment.article != article.id))
		return cell_refuse_field(call, CELL_NOT_FOUND, "comment", "not found");
	if (err)
		return err;
	err = caller_check_is_author(call, "comment", comment.author);
	if (err)
		return err;
	return comment_delete(call, comment.id);
}
