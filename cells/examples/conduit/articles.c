/* People write, read, change and delete single articles. */
#include "articles.h"

#include "caller.h"
#include "checks.h"
#include "conduit.h"
#include "slug.h"
#include "tags.h"

struct [[cell::message]] article_draft {
	[[validate::characters(0, 200)]] const char *title;
	[[validate::characters(0, 1000)]] const char *description;
	[[validate::length(0, 100000)]] const char *body;
	/* At most 20 tags, each of 1 to 40 characters. */
	size_t n_tag_list;
	[[validate::length(0, 20), validate::characters(1, 40)]] const char *const *tag_list;
};

/* The parts to change. Those that the request leaves out stay as they are. */
struct [[cell::message]] article_edit {
	const char *slug;
	bool has_title;
	[[validate::characters(0, 200)]] const char *title;
	bool has_description;
	[[validate::characters(0, 1000)]] const char *description;
	bool has_body;
	[[validate::length(0, 100000)]] const char *body;
	size_t n_tag_list;
	[[validate::length(0, 20), validate::characters(1, 40)]] const char *const *tag_list;
	/* An empty list removes all tags. RealWorld forbids null. */
	[[http::sent("tag_list")]] bool tags_sent;
	[[http::sent_null("tag_list")]] bool tags_are_null;
};

int article_find(struct cell_call *call, const char *slug, struct article *ret_article)
{
	int err = article_by_slug(call, slug, ret_article);

	if (err == CELL_NOT_FOUND)
		return cell_refuse_field(call, err, "article", "not found");
	return err;
}

static int article_check_texts(struct cell_call *call, const struct article *article)
{
	int err;

	err = check_filled(call, "title", article->title);
	if (err)
		return err;
	err = check_filled(call, "description", article->description);
	if (err)
		return err;
	return check_filled(call, "body", article->body);
}

int article_reply_make(struct cell_call *call, const struct article *article,
		       struct article_reply *ret_reply)
{
	struct favorite favorite;
	struct profile author;
	int err;

	err = profile_read(call, article->author, &author);
	if (err)
		return err;
	err = favorite_get(call, caller_id(call), article->id, &favorite);
	if (err && err != CELL_NOT_FOUND)
		return err;

	*ret_reply = (struct article_reply){
		.slug = article->slug,
		.title = article->title,
		.description = article->description,
		.body = article->body,
		.n_tag_list = article->n_tags,
		.tag_list = article->tags,
		.created_at = article->created,
		.updated_at = article->updated,
		.favorited = err != CELL_NOT_FOUND,
		.favorites_count = article->fans,
		.author = author,
	};
	return 0;
}

/* Publish an article. */
[[cell::handler, auth::protected, validate::checked, db::atomic,
  http::post("/articles", envelope = "article", status = 201)]]
static int create_article(struct cell_call *call, const struct article_draft *in,
			  struct article_reply *out)
{
	cell_time now = cell_time_now();
	struct article article = {
		.author = caller_id(call),
		.created = now,
		.updated = now,
		.title = in->title,
		.description = in->description,
		.body = in->body,
		.n_tags = in->n_tag_list,
		.tags = in->tag_list,
	};
	int err;

	err = article_check_texts(call, &article);
	if (err)
		return err;
	article.slug = slug_make(cell_arena(call), article.title, article.created);
	if (!article.slug)
		return -ENOMEM;
	err = tags_normalize(call, &article);
	if (err)
		return err;

	/* db::atomic commits all of these writes when the handler returns 0, or else none. */
	err = article_insert(call, &article);
	if (err)
		return err;
	err = tags_store(call, &article);
	if (err)
		return err;
	err = person_increment_written(call, article.author, 1);
	if (err)
		return err;
	return article_reply_make(call, &article, out);
}

/* Get an article. Guests may, too. */
[[cell::handler, auth::optional, http::get("/articles/{slug}", envelope = "article")]]
static int get_article(struct cell_call *call, const struct article_request *in,
		       struct article_reply *out)
{
	struct article article;
	int err;

	err = article_find(call, in->slug, &article);
	if (err)
		return err;
	return article_reply_make(call, &article, out);
}

/* Change one of the caller's articles. A new title gives it a new slug. */
[[cell::handler, auth::protected, validate::checked, db::atomic,
  http::put("/articles/{slug}", envelope = "article")]]
static int update_article(struct cell_call *call, const struct article_edit *in,
			  struct article_reply *out)
{
	struct article article;
	int err;

	err = article_find(call, in->slug, &article);
	if (err)
		return err;
	err = caller_check_is_author(call, "article", article.author);
	if (err)
		return err;

	if (in->has_title)
		article.title = in->title;
	if (in->has_description)
		article.description = in->description;
	if (in->has_body)
		article.body = in->body;
	err = article_check_texts(call, &article);
	if (err)
		return err;

	if (in->tags_are_null)
		return cell_refuse_field(call, CELL_INVALID_ARGUMENT, "tag_list", "is invalid");
	if (in->tags_sent) {
		err = tags_replace(call, &article, in->n_tag_list, in->tag_list);
		if (err)
			return err;
	}
	article.updated = cell_time_now();
	article.slug = slug_make(cell_arena(call), article.title, article.created);
	if (!article.slug)
		return -ENOMEM;

	err = article_update(call, &article);
	if (err)
		return err;
	return article_reply_make(call, &article, out);
}

/* Delete one of the caller's articles, with its tags, favorites and comments. */
[[cell::handler, auth::protected, db::atomic, http::delete("/articles/{slug}")]]
static int delete_article(struct cell_call *call, const struct article_request *in)
{
	struct article article;
	int err;

	err = article_find(call, in->slug, &article);
	if (err)
		return err;
	err = caller_check_is_author(call, "article", article.author);
	if (err)
		return err;

	err = article_delete(call, article.id);
	if (err)
		return err;
	return person_increment_written(call, article.author, -1);
}
