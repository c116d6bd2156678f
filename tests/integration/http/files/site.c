/* A cell with two folders of static files, and a route among them. */
#include <cell/cell.h>

struct [[cell::message]] word { const char *text; };
struct [[cell::service("site")]] site { int unused; };

[[http::files("/", dir = "web", fallback = "index.html")]];
[[http::files("/plain", dir = "web/docs")]];

[[cell::handler, http::get("/word", public = true),
  http::post("/posted", public = true)]] static int
word(struct cell_call *call, struct word *out)
{
	(void)call;
	out->text = "route";
	return 0;
}
