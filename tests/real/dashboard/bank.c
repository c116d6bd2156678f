/* A cell with a route and a table, so that the dashboard has something to show. */
#include <cell/cell.h>

struct [[db::table]] account {
	[[db::key]] uint64_t id;
	const char *owner;
};

struct [[cell::message]] number { uint64_t id; };
struct [[cell::message]] holder { const char *owner; };
struct [[cell::service("bank")]] bank { int unused; };

[[cell::handler, http::get("/accounts/{id}", public = true)]]
static int find(struct cell_call *call, const struct number *in, struct holder *out)
{
	struct account account;
	int err = account_get(call, in->id, &account);

	if (!err)
		out->owner = account.owner;
	return err;
}
