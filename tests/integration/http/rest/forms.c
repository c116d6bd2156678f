/* Routes that show what arrives, in the spellings of common clients. */
#include <cell/cell.h>
#include <cell/context.h>

[[cell::service("forms")]];

struct [[cell::message]] page {
	uint32_t size;
	size_t n_tags;
	const char *const *tags;
};
struct [[cell::message]] filter {
	size_t n_ids;
	const int32_t *ids;
	const struct page *page;
	size_t n_pages;
	const struct page *pages;
	cell_time since;
	const char *text;
	size_t n_photo;
	const uint8_t *photo;
};
struct [[cell::message]] note {
	const char *text;
};

[[cell::handler, http::get("/echo", public = true), http::post("/echo", public = true),
  http::delete ("/echo", public = true)]] static int
echo(struct cell_call *, const struct filter *in, struct filter *out)
{
	*out = *in;
	return 0;
}

struct [[cell::message]] upload {
	[[http::filename]] const char *name;
	size_t n_file;
	const uint8_t *file;
};

[[cell::handler, http::post("/names", public = true)]] static int names(
	struct cell_call *call, struct upload_source *in, struct note *out)
{
	out->text = "";
	for (const struct upload *it; (it = upload_recv(in));)
		out->text = cell_arena_printf(cell_arena(call), "%s%s;", out->text, it->name);
	return 0;
}

struct [[cell::message]] visit {
	[[http::header("Host")]] const char *host;
};

[[cell::handler, http::get("/site", public = true)]] static int site(struct cell_call *,
								     const struct visit *in,
								     struct note *out)
{
	out->text = in->host;
	return 0;
}

static int headers_set(struct cell_call *call)
{
	static const char *const pairs[][2] = {
		{ "x-total", "7\r\n" },    { "x-kind", "call" },
		{ "set-cookie", "a=1" },   { "content-language", "nb" },
		{ "content-length", "1" }, { "connection", "x" },
	};
	int r = 0;

	for (size_t i = 0; r == 0 && i < sizeof pairs / sizeof *pairs; i++)
		r = cell_set_header(call, pairs[i][0], pairs[i][1]);
	return r;
}

struct [[cell::message]] tagged {
	[[http::header("X-Kind")]] const char *kind;
	const char *text;
};

[[cell::handler, http::get("/headers", public = true),
  http::cache(max_age = "5m")]] static int
headers(struct cell_call *call, const struct note *in, struct tagged *out)
{
	int r = headers_set(call);

	out->kind = "member";
	if (r == 0 && *in->text)
		return cell_refuse(call, CELL_NOT_FOUND, "no %s", in->text);
	return r;
}

/* One event. With a text, the stream then stays open. */
[[cell::handler, http::get("/events", public = true), http::rpc(public = true)]] static int
events(struct cell_call *call, const struct note *in, struct note_sink *out)
{
	int r = headers_set(call) ?: note_send(out, in);

	if (r == 0 && *in->text)
		return cell_sleep_ms(call, 600000);
	return r;
}

struct [[cell::message]] chunk {
	size_t n_bytes;
	[[http::raw]] const uint8_t *bytes;
};

[[cell::handler, http::get("/sheet", public = true)]] static int sheet(struct cell_call *call,
								       const struct note *,
								       struct chunk_sink *out)
{
	const struct chunk chunk = { .n_bytes = 3, .bytes = (const uint8_t *)"a,b" };

	return cell_set_header(call, "content-type", "text/csv") ?: chunk_send(out, &chunk);
}
