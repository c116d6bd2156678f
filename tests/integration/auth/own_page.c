/* An application that serves one page of sign-up itself. */
#include <cell/cell.h>
#include <string.h>

[[cell::service("own")]];

struct [[cell::message]] page {
	size_t n_body;
	[[http::raw]] const uint8_t *body;
};

[[cell::handler, http::get("/auth/pages/reset", public = true)]]
static int reset(struct cell_call *, struct page *out)
{
	static const char text[] = "our own page";

	*out = (struct page){ .n_body = strlen(text), .body = (const uint8_t *)text };
	return 0;
}
