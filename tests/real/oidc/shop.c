/* Routes that say who calls. */
#include <cell/auth.h>
#include <cell/cell.h>

[[cell::service("shop")]];
[[auth::role("admin", may = ["orders:write"])]];

struct [[cell::message]] who {
	const char *user;
};

[[cell::handler, http::get("/who"), auth::protected]] static int who(struct cell_call *call,
								     struct who *out)
{
	out->user = auth_user(call);
	return 0;
}

[[cell::handler, http::get("/admin"), auth::require("orders:write")]] static int admin(
	struct cell_call *call, struct who *out)
{
	out->user = auth_user(call);
	return 0;
}
