/*
 * People like articles. A like is a row of the table favorite, and counts in article.fans.
 *
 * The two transactions here read nothing, and the database adds to the counter at the commit.
 * So many people can like one article at once, and none of them has to try again.
 */
#include "articles.h"
#include "caller.h"
#include "conduit.h"

/* Returns CELL_ALREADY_EXISTS, and changes nothing, if the person is a fan already. */
[[db::atomic]]
static int fan_add(struct cell_call *call, int64_t person_id, int64_t article_id)
{
	struct favorite row = { .fan = person_id, .article = article_id };
	int err;

	err = favorite_insert(call, &row);
	if (err)
		return err;
	return article_increment_fans(call, article_id, 1);
}

/* Returns CELL_NOT_FOUND, and changes nothing, if the person is not a fan. */
[[db::atomic]]
static int fan_remove(struct cell_call *call, int64_t person_id, int64_t article_id)
{
	int err;

	err = favorite_delete(call, person_id, article_id);
	if (err)
		return err;
	return article_increment_fans(call, article_id, -1);
}

/* Like an article. Doing it again changes nothing. */
[[cell::handler, auth::protected,
  http::post("/articles/{slug}/favorite", envelope = "article", body = "-")]]
static int favorite(struct cell_call *call, const struct article_request *in,
		    struct article_reply *out)
{
	struct article article;
	int err;

	err = article_find(call, in->slug, &article);
	if (err)
		return err;
	err = fan_add(call, caller_id(call), article.id);
	if (err && err != CELL_ALREADY_EXISTS)
		return err;

	/* Read it again, for the new number of fans. */
	err = article_get(call, article.id, &article);
	if (err)
		return err;
	return article_reply_make(call, &article, out);
}

/* Stop liking an article. Doing it again changes nothing. */
[[cell::handler, auth::protected,
  http::delete("/articles/{slug}/favorite", envelope = "article")]]
static int unfavorite(struct cell_call *call, const struct article_request *in,
		      struct article_reply *out)
{
	struct article article;
	int err;

	err = article_find(call, in->slug, &article);
	if (err)
		return err;
	err = fan_remove(call, caller_id(call), article.id);
	if (err && err != CELL_NOT_FOUND)
		return err;

	/* Read it again, for the new number of fans. */
	err = article_get(call, article.id, &article);
	if (err)
		return err;
	return article_reply_make(call, &article, out);
}
