/* A route of each kind, with comments and rules, in three styles. Most handlers echo. */
#include <cell/cell.h>

/* clang-format off */
/** Takes orders. */
struct [[cell::service("shop"), http::files("/web", dir = "web")]] shop { int unused; };

struct [[cell::service("conduit"), http::error_status(INVALID_ARGUMENT, 422),
	 http::style(prefix = "/api", names_as_written = true, defaults = true, nulls = true,
		     numbers = true, skip_unknown = true,
		     errors = "{\"errors\":\"$fields\",\"all\":[\"$code\",\"$status\"],\"v\":2}")]]
conduit { int unused; };

enum size { SIZE_ANY, SIZE_SMALL, SIZE_LARGE };

struct [[cell::message]] line {
	[[validate::length(1, 20)]] const char *item;
	[[validate::range(1, 99)]] uint32_t count;
	double unit_price;
	enum size size;
};

/** What a customer has bought. */
struct [[cell::message]] order {
	int64_t id;
	/** Gets the receipt. */
	[[validate::email]] const char *email;
	[[validate::one_of("", "post", "van")]] const char *delivery;
	size_t n_lines;
	[[validate::length(0, 5)]] const struct line *lines;
	bool has_note;
	const char *note;
	[[http::time("ms")]] int64_t placed_at;
	size_t n_logo;
	const uint8_t *logo;
};

struct [[cell::message]] page { uint32_t size; };
struct [[cell::message]] search {
	const char *text;
	size_t n_tags;
	const char *const *tags;
	const struct page *page;
	[[http::header("X-Shop")]] const char *shop;
	[[http::header("Authorization")]] const char *token;
};

struct [[cell::message]] visit {
	const char *text;
	[[http::cookie("session")]] const char *session;
	[[http::status, validate::one_of(0, 202, 404, 418)]] uint32_t status;
};

struct [[cell::message]] piece {
	size_t n_file;
	const uint8_t *file;
	[[http::filename]] const char *name;
	const char *title;
};
struct [[cell::message]] chunk { size_t n_bytes; [[http::raw]] const uint8_t *bytes; };
struct [[cell::message]] note { const char *text; };
struct [[cell::message]] count { [[validate::range(1, 5)]] uint32_t n; bool fails; };

#define ECHO { (void)call; (void)self; *out = *in; return 0; }

/** Places an order. */
[[cell::handler, validate::checked, http::post("/orders", status = 201, public = true),
  http::put("/orders/{id}", public = true),
  http::patch("/orders/{id}/lines", body = "lines", response_body = "lines", public = true)]]
static int place(struct cell_call *call, struct shop *self, const struct order *in,
		 struct order *out) ECHO

[[cell::handler, validate::checked, http::post("/orders", envelope = "order", public = true)]]
static int copy(struct cell_call *call, struct conduit *self, const struct order *in,
		struct order *out) ECHO

[[cell::handler, validate::checked, http::post("/visit", public = true)]]
static int come(struct cell_call *call, struct shop *self, const struct visit *in,
		 struct visit *out) ECHO

[[cell::handler, http::put("/raw", public = true)]]
static int mirror(struct cell_call *call, struct shop *self, const struct chunk *in,
		  struct chunk *out) ECHO

[[cell::handler, http::get("/notes/{text=**}", public = true)]]
static int say(struct cell_call *call, struct shop *self, const struct note *in,
	       struct note *out) ECHO

[[cell::handler, http::get("/orders", public = true), http::cache(max_age = "5m")]]
static int find(struct cell_call *call, struct shop *, const struct search *in, struct note *out)
{
	out->text = cell_arena_printf(cell_arena(call), "%s %zu %u %s %s", in->text, in->n_tags,
				      in->page ? in->page->size : 0, in->shop, in->token);
	return 0;
}

[[cell::handler, http::delete("/orders/{size}", public = true)]]
static int cancel(struct cell_call *call, struct shop *, const struct page *in)
{
	return in->size % 2 ? 0 : cell_refuse(call, CELL_NOT_FOUND, "no order %u", in->size);
}

[[cell::handler, http::post("/files", public = true)]]
static int upload(struct cell_call *call, struct shop *, struct piece_source *pieces,
		  struct note *out)
{
	const char *head = NULL;
	size_t len = 0;

	for (const struct piece *it; (it = piece_recv(pieces)); len += it->n_file)
		head = head ?: cell_arena_printf(cell_arena(call), "%s %s", it->title, it->name);
	out->text = cell_arena_printf(cell_arena(call), "%s %zu", head ?: "", len);
	return 0;
}

[[cell::handler, validate::checked, http::get("/files", public = true)]]
static int download(struct cell_call *, struct shop *, const struct count *in,
		    struct chunk_sink *out)
{
	for (uint32_t i = 0; i < in->n; i++)
		(void)chunk_send(out, &(struct chunk){ 3, (const uint8_t *)"abc" });
	return 0;
}

[[cell::handler, validate::checked, http::get("/events", public = true)]]
static int follow(struct cell_call *call, struct shop *, const struct count *in,
		  struct note_sink *out)
{
	for (uint32_t i = 0; i < in->n; i++)
		(void)note_send(out, &(struct note){ "a\n\nb" });
	return in->fails ? cell_refuse(call, CELL_ABORTED, "closed for lunch") : 0;
}

[[cell::handler, http::get("/talk", public = true)]]
static int talk(struct cell_call *call, struct shop *, struct note_source *in,
		struct note_sink *out)
{
	for (const struct note *it; (it = note_recv(in));)
		if (!*it->text || note_send(out, it) < 0)
			return cell_refuse(call, CELL_PERMISSION_DENIED, "say something");
	return 0;
}
