/* The shop's notice board is a live document, which users read by GraphQL. */
#include <cell/cell.h>
#include <cell/collab.h>

[[cell::service("front")]];
[[auth::role("staff")]];

struct [[cell::message, collab::live("notice", write = "staff")]] notice {
	[[collab::text]] const char *text;
};

[[cell::handler, http::post("/notice", public = true)]]
static int notice_add(struct cell_call *call, const struct notice *in)
{
	return notice_text_append(call, "today", in->text);
}

[[cell::handler, auth::protected, graphql::query]]
static int notice(struct cell_call *call, struct notice *out)
{
	return notice_read(call, "today", out);
}
