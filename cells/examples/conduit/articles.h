/* How requests name an article, and how replies show it. */
#pragma once

#include "profiles.h"
#include "tables.h"

/* The slug comes from the route's path. */
struct [[cell::message]] article_request {
	const char *slug;
};

struct [[cell::message]] article_reply {
	const char *slug;
	const char *title;
	const char *description;
	const char *body;
	size_t n_tag_list;
	const char *const *tag_list;
	[[http::time("us")]] int64_t created_at;
	[[http::time("us")]] int64_t updated_at;
	/* Whether the caller likes this article. */
	bool favorited;
	int64_t favorites_count;
	struct profile author;
};

/* Read an article. Returns 0, CELL_NOT_FOUND, or another error of the database. */
int article_find(struct cell_call *call, const char *slug, struct article *ret_article);

/*
 * Make the reply for ARTICLE, as the caller sees it. The reply shares the article's texts.
 * Returns 0, or an error of the database.
 */
int article_reply_make(struct cell_call *call, const struct article *article,
		       struct article_reply *ret_reply);
