/* A cell with each kind of guard. Its replies say for whom a call came. */
#include <cell/auth.h>
#include <cell/cell.h>
#include <string.h>

[[auth::role("editor", may = ["notes:write"])]];
[[auth::role("admin")]];
[[cell::service("notes"), auth::protected]];

struct [[cell::message]] note {
	const char *author;
	const char *text;
};

struct [[cell::message]] seen {
	const char *who;
};

/* "USER BYTES VALUE...", with the names of the call's values. */
static int see(struct cell_call *call, const struct note *in, struct seen *out)
{
	struct cell_entries values = cell_call_values(call);

	out->who = cell_arena_printf(cell_arena(call), "%s %zu", auth_user(call) ?: "nobody",
				     strlen(in->text));
	for (size_t i = 0; i < values.n; i++)
		out->who = cell_arena_printf(cell_arena(call), "%s %s", out->who,
					     values.items[i].name);
	return 0;
}

[[cell::handler]] static int view(struct cell_call *call, const struct note *in,
				  struct seen *out)
{
	return see(call, in, out);
}

[[cell::handler, auth::optional]] static int peek(struct cell_call *call,
						  const struct note *in, struct seen *out)
{
	return see(call, in, out);
}

[[cell::handler, auth::require("notes:write")]] static int edit(struct cell_call *call,
								const struct note *in,
								struct seen *out)
{
	return see(call, in, out);
}

[[cell::handler, auth::owner(author, or = ["admin"])]] static int erase(
	struct cell_call *call, const struct note *in, struct seen *out)
{
	return see(call, in, out);
}
