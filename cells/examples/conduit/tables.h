/*
 * What conduit stores. Each struct is a table, and gets functions such as person_get() and
 * article_by_slug(); db-macros(7) lists them. Times are microseconds since 1970.
 */
#pragma once

#include <cell/cell.h>

struct [[db::table]] person {
	[[db::key, db::serial]] int64_t id;
	[[db::unique]] const char *username;
	[[db::unique]] const char *email;
	/* The hash of the password. */
	[[cell::secret]] const char *hash;
	const char *bio;
	const char *image;
	/* How many articles the person has. The feed adds these up for its total. */
	[[db::counter, db::default(0)]] int64_t written;
};

/* The follower's feed has the followee's articles. */
struct [[db::table]] follow {
	[[db::key, db::ref("person")]] int64_t follower;
	[[db::key, db::ref("person")]] int64_t followee;
};

/* An article. The index "author" has each author's in the order of time, for the feed. */
struct [[db::table, db::index(author, created, name = "author")]] article {
	[[db::key, db::serial]] int64_t id;
	/* The article's name in paths. */
	[[db::unique]] const char *slug;
	[[db::ref("person")]] int64_t author;
	[[db::index]] int64_t created;
	int64_t updated;
	const char *title;
	const char *description;
	const char *body;
	/* Replies show this list. Searches use the table tag. */
	size_t n_tags;
	const char *const *tags;
	/* How many rows of the table favorite name this article. */
	[[db::counter]] int64_t fans;
};

/* One tag of one article. With `cascade`, deleting the article deletes this row too. */
struct [[db::table]] tag {
	[[db::key]] const char *name;
	[[db::key, db::index, db::ref("article", on_delete = cascade)]] int64_t article;
};

/* A person likes an article. */
struct [[db::table]] favorite {
	[[db::key, db::ref("person")]] int64_t fan;
	[[db::key, db::index, db::ref("article", on_delete = cascade)]] int64_t article;
};

struct [[db::table]] comment {
	[[db::key, db::serial]] int64_t id;
	[[db::index, db::ref("article", on_delete = cascade)]] int64_t article;
	[[db::ref("person")]] int64_t author;
	[[db::default(now())]] int64_t created;
	const char *body;
};

/* A person has logged in. A new password finds the logins to end here. */
struct [[db::table]] login {
	[[db::key, db::ref("person")]] int64_t person;
	[[db::key]] int64_t began;
};
