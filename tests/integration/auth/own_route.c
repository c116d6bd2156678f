/* An application that uses the logins of auth, and has one of its paths. */
#include <cell/cell.h>

[[cell::service("own")]];

struct [[cell::message]] note { const char *text; };

[[cell::handler, http::post("/auth/remove"), auth::protected]]
static int leave(struct cell_call *, struct note *out)
{
	out->text = "ours";
	return 0;
}

[[cell::handler, http::post("/auth/factor/begin"), auth::protected]]
static int begin(struct cell_call *call, struct note *out)
{
	return leave(call, out);
}
