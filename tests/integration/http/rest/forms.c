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
