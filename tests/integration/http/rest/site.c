/* A route of each kind, and a service in the style of somebody else's API. */
#include <cell/cell.h>
#include <string.h>

[[cell::service("site")]];

struct [[cell::message]] page {
	uint32_t size;
};
struct [[cell::message]] thing {
	uint32_t id;
	const char *full_name;
	int64_t weight;
	bool is_good;
	size_t n_tags;
	const char *const *tags;
	const struct page *page;
	char code[3];
	size_t n_photo;
	const uint8_t *photo;
};

[[cell::handler, http::get("/things/{id}", public = true), http::cache(max_age = "5m"),
  http::post("/things/{id}", status = 201, public = true)]] static int
echo(struct cell_call *call, const struct thing *in, struct thing *out)
{
	*out = *in;
	if (in->id == 403)
		return cell_fail(cell_error_slot(call), CELL_PERMISSION_DENIED,
				 "the host is not listed");
	return in->id == 404 ? cell_refuse(call, CELL_NOT_FOUND, "no thing %u", in->id) : 0;
}

[[cell::handler, http::delete ("/things/{id}", public = true)]] static int drop(
	struct cell_call *call, const struct thing *in)
{
	(void)call;
	(void)in;
	return 0;
}

struct [[cell::message]] visit {
	[[http::header("X-Note")]] const char *note;
	bool has_session;
	[[http::cookie("session")]] const char *session;
	[[http::status]] uint32_t status;
	const char *text;
	uint32_t wanted;
};

/* The text goes into the header and the cookie; what they had goes into the text. */
[[cell::handler, http::post("/visit", public = true)]] static int visit(
	struct cell_call *call, const struct visit *in, struct visit *out)
{
	*out = (struct visit){ in->text,
			       true,
			       in->text,
			       in->wanted,
			       cell_arena_printf(cell_arena(call), "%s|%s", in->note,
						 in->has_session ? in->session : "none"),
			       0 };
	return 0;
}

struct [[cell::message]] pair {
	const char *key, *value;
};
struct [[cell::message]] hook {
	size_t n_headers;
	[[cell::map, http::raw]] const struct pair *headers;
	size_t n_body;
	[[http::raw]] const uint8_t *body;
};

[[cell::handler, http::post("/hook", public = true)]] static int hook(struct cell_call *call,
								      const struct hook *in,
								      struct hook *out)
{
	(void)call;
	*out = *in;
	while (out->n_headers && strcmp(out->headers->key, "x-signature") != 0) {
		out->n_headers--;
		out->headers++;
	}
	out->n_headers = out->n_headers > 0;
	return 0;
}

/* ---- streams ---- */

struct [[cell::message]] piece {
	uint32_t id;
	const char *title;
	[[http::filename]] const char *name;
	[[http::header("Content-Type")]] const char *type;
	size_t n_file;
	const uint8_t *file;
};
struct [[cell::message]] chunk {
	[[http::filename]] const char *name;
	size_t n_bytes;
	[[http::raw]] const uint8_t *bytes;
};
struct [[cell::message]] note {
	const char *text;
};
struct [[cell::message]] count {
	uint32_t n;
	uint32_t fails_at;
	bool is_endless;
};

static struct count
	totals; /* n: uploads that came whole; fails_at: calls that were cancelled */

[[cell::handler, http::get("/totals", public = true)]] static int total(
	struct cell_call *call, struct count *out)
{
	(void)call;
	*out = totals;
	return 0;
}

static int ended(struct cell_call *call)
{
	*(cell_call_is_cancelled(call) ? &totals.fails_at : &totals.n) += 1;
	return 0;
}

[[cell::handler, http::post("/files/{id}", public = true)]] static int upload(
	struct cell_call *call, struct piece_source *pieces, struct note *out)
{
	const char *seen = "";
	size_t len = 0;

	for (const struct piece *it; (it = piece_recv(pieces)); len += it->n_file) {
		if (it->id == 403)
			return cell_refuse(call, CELL_PERMISSION_DENIED, "not here");
		if (*it->name || *it->title)
			seen = cell_arena_printf(cell_arena(call), "%s[%u %s %s %s] ", seen,
						 it->id, it->title, it->name, it->type);
	}
	out->text = cell_arena_printf(cell_arena(call), "%s%zu", seen, len);
	return ended(call);
}

[[cell::handler, http::put("/blob", public = true)]] static int put_blob(
	struct cell_call *call, struct chunk_source *chunks, struct note *out)
{
	size_t len = 0;

	for (const struct chunk *it; (it = chunk_recv(chunks));)
		len += it->n_bytes;
	out->text = cell_arena_printf(cell_arena(call), "%zu", len);
	return ended(call);
}

[[cell::handler, http::get("/blob", public = true)]] static int get_blob(
	struct cell_call *call, const struct count *in, struct chunk_sink *out)
{
	static const uint8_t zeros[65536];
	int r = 0;

	for (uint32_t i = 1; r == 0 && i <= in->n; i++)
		r = i == in->fails_at
			    ? cell_refuse(call, CELL_ABORTED, "at %u", i)
			    : chunk_send(out, &(struct chunk){ "a \"b\".bin", sizeof zeros,
							       zeros });
	return r;
}

[[cell::handler, http::get("/events", public = true)]] static int events(
	struct cell_call *call, const struct count *in, struct note_sink *out)
{
	int r = 0;

	for (uint32_t i = 1; r == 0 && i <= in->n; i++)
		r = i == in->fails_at ? cell_refuse(call, CELL_ABORTED, "at %u", i)
				      : note_send(out, &(struct note){ "a\n\nb" });
	while (in->is_endless && cell_sleep_ms(call, 60000) == 0)
		continue;
	return in->is_endless ? ended(call) : r;
}

[[cell::handler, http::get("/talk/{id}", public = true)]] static int talk(
	struct cell_call *call, struct thing_source *in, struct thing_sink *out)
{
	for (const struct thing *it; (it = thing_recv(in)) && it->weight != 1;) {
		if (it->weight == 2)
			return cell_refuse(call, CELL_PERMISSION_DENIED, "too heavy");
		(void)thing_send(out, it);
	}
	return ended(call);
}

/* ---- somebody else's API ---- */

struct [[cell::service("conduit"),
	 http::style(prefix = "/api", defaults = true, nulls = true, numbers = true,
		     skip_unknown = true, errors = "{\"errors\":\"$fields\"}"),
	 http::error_status(INVALID_ARGUMENT, 422)]] conduit
{
	int unused;
};

struct [[cell::message]] user {
	[[validate::email]] const char *email;
	[[validate::length(min = 2)]] const char *user_name;
	bool has_bio;
	const char *bio;
	int64_t followers;
	[[http::time("ms")]] int64_t created_at;
};

[[cell::handler, validate::checked,
  http::post("/users", envelope = "user", status = 201, public = true)]] static int
sign_up(struct cell_call *call, struct conduit *self, const struct user *in, struct user *out)
{
	(void)call;
	(void)self;
	*out = *in;
	return 0;
}

/* ---- a table, of which the web must learn nothing ---- */

struct [[db::table]] vault_row {
	[[db::key]] uint32_t id;
};

[[cell::handler, http::put("/rows/{id}", public = true)]] static int row_put(
	struct cell_call *call, const struct thing *in)
{
	return vault_row_insert(call, &(struct vault_row){ in->id });
}
