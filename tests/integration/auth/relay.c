/* One of a chain of cells. It asks the cell $NEXT, and the last one names the user. */
#include <cell/auth.h>
#include <cell/cell.h>
#include <stdlib.h>

[[cell::service("relay")]];

struct [[cell::message]] word {
	const char *text;
};

static int pass_on(struct cell_call *call, struct word *out)
{
	static struct cell_ref next;
	const uint8_t *reply;
	size_t len;
	int err;

	out->text = auth_user(call);
	if (!(next.cell = getenv("NEXT")))
		return 0;
	err = cell_invoke_bytes(call, &next, CELL_CHANNEL_APP, "cell.relay.v1.Relay/Who",
				NULL, 0, &reply, &len);
	/* Behind the tag and the length of a short text. */
	if (!err)
		out->text = cell_arena_printf(cell_arena(call), "%s>%.*s", next.cell,
					      (int)len - 2, reply + 2);
	return err;
}

[[cell::handler, auth::protected]] static int who(struct cell_call *call, struct word *out)
{
	return pass_on(call, out);
}

#ifdef FRONT
[[cell::handler, http::get("/chat"), auth::protected]] static int chat(struct cell_call *call,
								       struct word_source *in,
								       struct word_sink *out)
{
	struct word answer;
	int err = 0;

	while (!err && word_recv(in))
		err = pass_on(call, &answer) ?: word_send(out, &answer);
	return err;
}
#endif
