/* A cell with a guarded route, a guarded stream, and a route that reads a secret. */
#include <cell/cell.h>

[[cell::service("till")]];
[[auth::role("teller")]];
[[secret::value(till_key = "till-key")]];

struct [[cell::message]] word {
	const char *text;
};

[[cell::handler, http::get("/pay"), auth::require("teller")]] static int pay(
	struct cell_call *)
{
	return 0;
}

[[cell::handler, http::get("/key", public = true)]] static int key(struct cell_call *call,
								   struct word *out)
{
	if (till_key(call, &out->text) < 0)
		out->text = "refused";
	return 0;
}

[[cell::handler, auth::require("teller")]] static int echo(struct cell_call *,
							   struct word_source *in,
							   struct word_sink *out)
{
	const struct word *word;
	int err = 0;

	while (!err && (word = word_recv(in)))
		err = word_send(out, word);
	return err;
}
