/* conduit: the back end of RealWorld, where people write, follow, like and comment. */
#include <cell/cell.h>
#include <cell/issue.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

[[cell::service("conduit"), http::error_status(INVALID_ARGUMENT, 422),
  http::style(prefix = "/api", defaults = true, nulls = true, numbers = true, skip_unknown = true,
	      errors = "{\"errors\": \"$fields\"}")]];

/* ---- Tables ---- */
struct [[db::table]] person {
	[[db::key, db::serial]] int64_t id;
	[[db::unique]] const char *username;
	[[db::unique]] const char *email;
	[[cell::secret]] const char *hash;
	const char *bio, *image;
	[[db::counter, db::default(0)]] int64_t written; /* articles */
};
struct [[db::table]] follow {
	[[db::key, db::ref("person")]] int64_t follower;
	[[db::key, db::ref("person")]] int64_t followee;
};
struct [[db::table, db::index(author, created, name = "author")]] article {
	[[db::key, db::serial]] int64_t id;
	[[db::unique]] const char *slug;
	[[db::ref("person")]] int64_t author;
	[[db::index]] int64_t created;
	int64_t updated;
	const char *title, *description, *body;
	size_t n_tags; const char *const *tags; /* to show them; the table tag is for searches */
	[[db::counter]] int64_t fans;
};
struct [[db::table]] tag {
	[[db::key]] const char *name;
	[[db::key, db::index, db::ref("article", on_delete = cascade)]] int64_t article;
};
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

/* ---- Users ---- */
struct [[cell::message]] credentials { const char *email; [[cell::secret]] const char *password; };
struct [[cell::message]] signup {
	[[validate::characters(1, 40)]] const char *username;
	[[validate::email]] const char *email;
	[[cell::secret, validate::characters(8, 200)]] const char *password;
};
struct [[cell::message]] settings {
	bool has_username; [[validate::characters(1, 40)]] const char *username;
	bool has_email; [[validate::email]] const char *email;
	bool has_password; [[cell::secret, validate::characters(8, 200)]] const char *password;
	bool has_bio; [[validate::characters(0, 1000)]] const char *bio;
	bool has_image; [[validate::length(0, 1000)]] const char *image;
};
struct [[cell::message]] user { const char *username, *email, *bio, *image;
				[[cell::secret]] const char *token; };

/* The caller's row in person. It is 0, which no row has, for a guest or another cell's user. */
static int64_t me(struct cell_call *call)
{
	return atoll(cell_issue_subject(call, "conduit") ?: "0");
}

/* A token lasts a day. It names the person by number, since the name can change. */
static int user_show(struct cell_call *call, const struct person *p, struct user *out)
{
	const char *subject = cell_arena_printf(cell_arena(call), "%" PRId64, p->id);
	*out = (struct user){ p->username, p->email, p->bio, p->image, NULL };
	return subject ? cell_issue_token(call, subject, NULL, 24 * 3600, &out->token) : -ENOMEM;
}

/* Clients do not see a table's own error, so say which value another person has. */
static int explain(struct cell_call *call, int err)
{
	if (err != CELL_ALREADY_EXISTS)
		return err;
	return cell_refuse(call, CELL_INVALID_ARGUMENT, "that %s is taken",
			   cell_error_violates(call, "person", "email") ? "email" : "username");
}

[[cell::handler, validate::checked,
  http::post("/users", envelope = "user", status = 201, public = true)]]
static int sign_up(struct cell_call *call, const struct signup *in, struct user *out)
{
	struct person p = { .username = in->username, .email = in->email, .bio = "", .image = "" };
	return cell_issue_hash(call, in->password, &p.hash) ?:
	       explain(call, person_insert(call, &p)) ?: user_show(call, &p, out);
}

[[cell::handler, http::post("/users/login", envelope = "user", public = true)]]
static int log_in(struct cell_call *call, const struct credentials *in, struct user *out)
{
	struct person p = { .hash = "" }; /* an unknown address takes as long as a wrong password */
	int err = person_by_email(call, in->email, &p);
	if (!err || err == CELL_NOT_FOUND)
		err = cell_issue_verify(call, in->email, in->password, p.hash);
	if (err == CELL_UNAUTHENTICATED)
		return cell_refuse(call, err, "the email or the password is wrong");
	return err ?: user_show(call, &p, out);
}

[[cell::handler, auth::protected, http::get("/user", envelope = "user")]]
static int get_user(struct cell_call *call, struct user *out)
{
	struct person p;
	return person_get(call, me(call), &p) ?: user_show(call, &p, out);
}

/* A new password ends all earlier tokens. */
[[cell::handler, auth::protected, validate::checked, http::put("/user", envelope = "user")]]
static int update_user(struct cell_call *call, const struct settings *in, struct user *out)
{
	struct person p;
	int err = person_get(call, me(call), &p);
	if (err || (in->has_password && (err = cell_issue_hash(call, in->password, &p.hash))))
		return err;
	p.username = in->has_username ? in->username : p.username;
	p.email = in->has_email ? in->email : p.email;
	p.bio = in->has_bio ? in->bio : p.bio;
	p.image = in->has_image ? in->image : p.image;
	err = explain(call, person_update(call, &p));
	if (!err && in->has_password)
		err = cell_issue_revoke(call, cell_issue_subject(call, "conduit"));
	return err ?: user_show(call, &p, out);
}

/* ---- Profiles ---- */
struct [[cell::message]] who { const char *username; };
struct [[cell::message]] profile { const char *username, *bio, *image; bool following; };

static int except(int harmless, int err)
{
	return err == harmless ? 0 : err;
}

static int profile_show(struct cell_call *call, const struct person *p, struct profile *out)
{
	int err = follow_get(call, me(call), p->id, &(struct follow){ 0 });
	*out = (struct profile){ p->username, p->bio, p->image, .following = !err };
	return except(CELL_NOT_FOUND, err);
}

[[cell::handler, auth::optional, http::get("/profiles/{username}", envelope = "profile")]]
static int get_profile(struct cell_call *call, const struct who *in, struct profile *out)
{
	struct person p;
	return person_by_username(call, in->username, &p) ?: profile_show(call, &p, out);
}

[[cell::handler, auth::protected,
  http::post("/profiles/{username}/follow", envelope = "profile", body = "-")]]
static int follow(struct cell_call *call, const struct who *in, struct profile *out)
{
	struct person p;
	return person_by_username(call, in->username, &p) ?:
	       follow_put(call, &(struct follow){ me(call), p.id }) ?: profile_show(call, &p, out);
}

[[cell::handler, auth::protected, http::delete("/profiles/{username}/follow", envelope = "profile")]]
static int unfollow(struct cell_call *call, const struct who *in, struct profile *out)
{
	struct person p;
	return person_by_username(call, in->username, &p) ?:
	       except(CELL_NOT_FOUND, follow_delete(call, me(call), p.id)) ?: profile_show(call, &p, out);
}

/* ---- Articles ---- */
struct [[cell::message]] slug { const char *slug; };
struct [[cell::message]] draft {
	[[validate::characters(1, 200)]] const char *title;
	[[validate::characters(1, 1000)]] const char *description;
	[[validate::length(1, 100000)]] const char *body;
	size_t n_tag_list; [[validate::length(0, 20), validate::characters(1, 40)]]
	const char *const *tag_list;
};
struct [[cell::message]] edit {
	const char *slug;
	bool has_title; [[validate::characters(1, 200)]] const char *title;
	bool has_description; [[validate::characters(1, 1000)]] const char *description;
	bool has_body; [[validate::length(1, 100000)]] const char *body;
};
struct [[cell::message]] story {
	const char *slug, *title, *description, *body; /* lists leave the body empty */
	size_t n_tag_list; const char *const *tag_list;
	[[http::time("us")]] int64_t created_at, updated_at;
	bool favorited; int64_t favorites_count;
	struct profile author;
};

static int story_show(struct cell_call *call, const struct article *a, struct story *out)
{
	struct person p;
	int err = favorite_get(call, me(call), a->id, &(struct favorite){ 0 });
	*out = (struct story){ a->slug, a->title, a->description, a->body, a->n_tags, a->tags,
			       a->created, a->updated, .favorited = !err, .favorites_count = a->fans };
	return except(CELL_NOT_FOUND, err) ?: person_get(call, a->author, &p) ?:
	       profile_show(call, &p, &out->author);
}

/* The title's words, and the time of writing, which tells equal titles apart. */
static int slug_set(struct cell_call *call, struct article *a)
{
	char *slug = cell_arena_printf(cell_arena(call), "%s %" PRIx64, a->title, a->created);
	size_t n = 0;
	if (!slug)
		return -ENOMEM;
	for (const unsigned char *c = (const unsigned char *)slug; *c; c++)
		if (isalnum(*c) || (n && slug[n - 1] != '-'))
			slug[n++] = isalnum(*c) ? tolower(*c) : '-';
	slug[n] = '\0';
	a->slug = slug;
	return 0;
}

static int mine(struct cell_call *call, int64_t author)
{
	return author == me(call) ? 0 : cell_refuse(call, CELL_PERMISSION_DENIED, "it is not yours");
}

/* The draft's next tag in the alphabet, or NULL. */
static const char *tag_after(const struct draft *in, const char *last)
{
	const char *next = NULL;
	for (size_t i = 0; i < in->n_tag_list; i++)
		if (strcmp(in->tag_list[i], last) > 0 && (!next || strcmp(in->tag_list[i], next) < 0))
			next = in->tag_list[i];
	return next;
}

[[cell::handler, auth::protected, validate::checked, db::atomic,
  http::post("/articles", envelope = "article", status = 201)]]
static int create_article(struct cell_call *call, const struct draft *in, struct story *out)
{
	cell_time now = cell_time_now();
	struct article a = { 0, NULL, me(call), now, now, in->title, in->description, .body = in->body };
	int err = slug_set(call, &a);
	for (const char *tag = ""; !err && (tag = tag_after(in, tag)); )
		err = cell_append(call, a.n_tags, a.tags, tag);
	err = err ?: article_insert(call, &a) ?: person_increment_written(call, a.author, 1);
	for (size_t i = 0; !err && i < a.n_tags; i++)
		err = tag_put(call, &(struct tag){ a.tags[i], a.id });
	return err ?: story_show(call, &a, out);
}

[[cell::handler, auth::optional, http::get("/articles/{slug}", envelope = "article")]]
static int get_article(struct cell_call *call, const struct slug *in, struct story *out)
{
	struct article a;
	return article_by_slug(call, in->slug, &a) ?: story_show(call, &a, out);
}

[[cell::handler, auth::protected, validate::checked, db::atomic,
  http::put("/articles/{slug}", envelope = "article")]]
static int update_article(struct cell_call *call, const struct edit *in, struct story *out)
{
	struct article a;
	int err = article_by_slug(call, in->slug, &a) ?: mine(call, a.author);
	if (err)
		return err;
	a.title = in->has_title ? in->title : a.title;
	a.description = in->has_description ? in->description : a.description;
	a.body = in->has_body ? in->body : a.body;
	a.updated = cell_time_now();
	return slug_set(call, &a) ?: article_update(call, &a) ?: story_show(call, &a, out);
}

[[cell::handler, auth::protected, db::atomic, http::delete("/articles/{slug}")]]
static int delete_article(struct cell_call *call, const struct slug *in)
{
	struct article a;
	return article_by_slug(call, in->slug, &a) ?: mine(call, a.author) ?:
	       article_delete(call, a.id) ?: person_increment_written(call, a.author, -1);
}

/* This transaction reads nothing, so the fans of one article do not race. */
[[db::atomic]]
static int fans_change(struct cell_call *call, int64_t article, int by)
{
	int err = by > 0 ? favorite_insert(call, &(struct favorite){ me(call), article })
			 : favorite_delete(call, me(call), article);
	return err ?: article_increment_fans(call, article, by);
}

static int like(struct cell_call *call, const char *slug, int by, struct story *out)
{
	struct article a;
	return article_by_slug(call, slug, &a) ?:
	       except(by > 0 ? CELL_ALREADY_EXISTS : CELL_NOT_FOUND, fans_change(call, a.id, by)) ?:
	       article_get(call, a.id, &a) ?: story_show(call, &a, out);
}

[[cell::handler, auth::protected,
  http::post("/articles/{slug}/favorite", envelope = "article", body = "-")]]
static int favorite(struct cell_call *call, const struct slug *in, struct story *out)
{
	return like(call, in->slug, 1, out);
}

[[cell::handler, auth::protected, http::delete("/articles/{slug}/favorite", envelope = "article")]]
static int unfavorite(struct cell_call *call, const struct slug *in, struct story *out)
{
	return like(call, in->slug, -1, out);
}

/* ---- Lists: each is one query ---- */
struct [[cell::message]] search {
	const char *tag, *author, *favorited;
	[[validate::range(0, 100)]] int64_t limit; /* 0 = 20 */
	[[validate::range(0, null)]] int64_t offset;
};
struct [[cell::message]] stories { size_t n_articles; const struct story *articles;
				   int64_t articles_count; };
struct hit {
	const char *slug, *title, *description, *username, *bio, *image;
	size_t n_tags; const char *const *tags;
	int64_t created, updated, fans, total; bool favorited, following;
};

/* An index finds the page, and counters give the total. Only the page's articles are read. */
[[db::query("SELECT slug, title, description, tags, created, updated, fans, username, bio, image, "
	"  EXISTS (SELECT 1 FROM favorite WHERE fan = $1 AND article = a.id) AS favorited, "
	"  true AS following, (SELECT CAST(sum(written) AS bigint) FROM follow "
	"    JOIN person ON id = followee WHERE follower = $1) AS total "
	"FROM (SELECT id FROM follow JOIN article ON author = followee WHERE follower = $1 "
	"  ORDER BY created DESC LIMIT $2 OFFSET $3) page "
	"JOIN article a USING (id) JOIN person p ON p.id = author ORDER BY created DESC")]]
static int followed(struct cell_call *call, int64_t reader, int64_t limit, int64_t offset,
		    size_t *ret_n, struct hit **ret_rows);

[[db::query("WITH found AS NOT MATERIALIZED (SELECT id, created FROM article a "
	"  WHERE ($4 = '' OR id IN (SELECT article FROM tag WHERE name = $4)) "
	"  AND ($5 = '' OR author = (SELECT id FROM person WHERE username = $5)) AND ($6 = '' OR "
	"  id IN (SELECT article FROM favorite JOIN person ON id = fan WHERE username = $6))) "
	"SELECT slug, title, description, tags, created, updated, fans, username, bio, image, "
	"  EXISTS (SELECT 1 FROM favorite WHERE fan = $1 AND article = a.id) AS favorited, "
	"  EXISTS (SELECT 1 FROM follow WHERE follower = $1 AND followee = p.id) AS following, "
	"  (SELECT count(*) FROM found) AS total "
	"FROM (SELECT id FROM found ORDER BY created DESC LIMIT $2 OFFSET $3) page "
	"JOIN article a USING (id) JOIN person p ON p.id = author ORDER BY created DESC")]]
static int matching(struct cell_call *call, int64_t reader, int64_t limit, int64_t offset,
		    const char *tag, const char *author, const char *fan,
		    size_t *ret_n, struct hit **ret_rows);

static int list(struct cell_call *call, struct search s, bool is_feed, struct stories *out)
{
	struct hit *h;
	size_t n;
	int err = is_feed ? followed(call, me(call), s.limit ?: 20, s.offset, &n, &h)
			  : matching(call, me(call), s.limit ?: 20, s.offset, s.tag, s.author,
				     s.favorited, &n, &h);
	if (!err && n == 0 && s.offset) { /* behind the last page, no row has the total */
		err = list(call, (struct search){ s.tag, s.author, s.favorited, 1, 0 }, is_feed, out);
		out->n_articles = 0;
	}
	for (; !err && n--; h++) {
		out->articles_count = h->total;
		err = cell_append(call, out->n_articles, out->articles, (struct story){
			h->slug, h->title, h->description, "", h->n_tags, h->tags, h->created, h->updated,
			h->favorited, h->fans, { h->username, h->bio, h->image, h->following } });
	}
	return err;
}

[[cell::handler, auth::optional, validate::checked, http::get("/articles")]]
static int list_articles(struct cell_call *call, const struct search *in, struct stories *out)
{
	return list(call, *in, false, out);
}

[[cell::handler, auth::protected, validate::checked, http::get("/articles/feed")]]
static int feed(struct cell_call *call, const struct search *in, struct stories *out)
{
	return list(call, *in, true, out);
}

struct [[cell::message]] tags { size_t n_tags; const char *const *tags; };
struct name { const char *name; };
[[db::query("SELECT name FROM tag GROUP BY name ORDER BY count(*) DESC, name LIMIT 20")]]
static int popular(struct cell_call *call, size_t *ret_n, struct name **ret_rows);

[[cell::handler, http::get("/tags", public = true)]]
static int list_tags(struct cell_call *call, struct tags *out)
{
	struct name *rows;
	size_t n;
	int err = popular(call, &n, &rows);
	for (size_t i = 0; !err && i < n; i++)
		err = cell_append(call, out->n_tags, out->tags, rows[i].name);
	return err;
}

/* ---- Comments ---- */
struct [[cell::message]] remark { const char *slug; [[validate::length(1, 10000)]] const char *body; };
struct [[cell::message]] note_ref { const char *slug; int64_t id; };
struct [[cell::message]] note {
	int64_t id; [[http::time("us")]] int64_t created_at, updated_at;
	const char *body; struct profile author;
};
struct [[cell::message]] notes { size_t n_comments; const struct note *comments; };
struct said { int64_t id, created; const char *body, *username, *bio, *image; bool following; };
[[db::query("SELECT c.id, created, body, username, bio, image, "
	"  EXISTS (SELECT 1 FROM follow WHERE follower = $1 AND followee = p.id) AS following "
	"FROM comment c JOIN person p ON p.id = author WHERE article = $2 ORDER BY created")]]
static int thread(struct cell_call *call, int64_t reader, int64_t article,
		  size_t *ret_n, struct said **ret_rows);

[[cell::handler, auth::optional, http::get("/articles/{slug}/comments")]]
static int list_comments(struct cell_call *call, const struct slug *in, struct notes *out)
{
	struct article a;
	struct said *c;
	size_t n;
	int err = article_by_slug(call, in->slug, &a) ?: thread(call, me(call), a.id, &n, &c);
	for (; !err && n--; c++)
		err = cell_append(call, out->n_comments, out->comments, (struct note){ c->id,
			c->created, c->created, c->body, { c->username, c->bio, c->image, c->following } });
	return err;
}

[[cell::handler, auth::protected, validate::checked,
  http::post("/articles/{slug}/comments", envelope = "comment")]]
static int add_comment(struct cell_call *call, const struct remark *in, struct note *out)
{
	struct article a = { 0 };
	struct person p;
	int err = article_by_slug(call, in->slug, &a);
	struct comment c = { .article = a.id, .author = me(call), .body = in->body };
	err = err ?: comment_insert(call, &c);
	*out = (struct note){ c.id, c.created, c.created, .body = c.body };
	return err ?: person_get(call, c.author, &p) ?: profile_show(call, &p, &out->author);
}

[[cell::handler, auth::protected, http::delete("/articles/{slug}/comments/{id}")]]
static int delete_comment(struct cell_call *call, const struct note_ref *in)
{
	struct comment c;
	return comment_get(call, in->id, &c) ?: mine(call, c.author) ?: comment_delete(call, c.id);
}
