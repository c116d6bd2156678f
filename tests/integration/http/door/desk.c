/* A guarded route of each kind. It issues tokens for any name. */
#include <cell/auth.h>
#include <cell/cell.h>
#include <cell/issue.h>

[[cell::service("desk"), auth::protected, http::style(errors = "{\"why\": \"$message\"}")]];
[[auth::role("clerk", may = ["files:write"])]];

struct [[cell::message]] note {
	const char *text;
};

struct [[cell::message]] pair {
	const char *key, *value;
};

struct [[cell::message]] heads {
	size_t n_headers;
	[[cell::map, http::raw]] const struct pair *headers;
};

struct [[cell::message]] kept {
	[[http::header("Cache-Control")]] const char *rule;
};

struct [[cell::message]] piece {
	size_t n_bytes;
	[[http::raw]] const uint8_t *bytes;
};

struct [[cell::message]] ask {
	const char *name, *grant;
	uint32_t life;
};

/* The user, and the call's value "authorization". */
[[cell::handler, http::get("/who"), http::post("/who"), http::rpc]] static int who(
	struct cell_call *call, struct note *out)
{
	out->text = cell_call_value(call, "authorization") ?: auth_user(call);
	return 0;
}

[[cell::handler, http::get("/maybe"), http::cache("5m"), auth::optional]] static int maybe(
	struct cell_call *call, struct note *out)
{
	out->text = auth_user(call) ?: "nobody";
	return 0;
}

[[cell::handler, http::put("/files"), auth::require("files:write")]] static int file(
	struct cell_call *)
{
	return 0;
}

[[cell::handler, http::get("/keep")]] static int keep(struct cell_call *,
						      const struct note *in, struct kept *out)
{
	out->rule = in->text;
	return 0;
}

[[cell::handler, http::post("/busy")]] static int busy(struct cell_call *call)
{
	return cell_set_header(call, "retry-after", "7")
		       ?: cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "later");
}

static int heads_print(struct cell_call *call, const struct heads *in, struct note *out)
{
	out->text = "";
	for (size_t i = 0; out->text && i < in->n_headers; i++)
		out->text = cell_arena_printf(cell_arena(call), "%s%s: %s\n", out->text,
					      in->headers[i].key, in->headers[i].value);
	return 0;
}

[[cell::handler, http::get("/heads")]] static int heads(struct cell_call *call,
							const struct heads *in,
							struct note *out)
{
	return heads_print(call, in, out);
}

[[cell::handler, http::get("/talk"), http::rpc]] static int talk(struct cell_call *call,
								 struct note_source *in,
								 struct note_sink *out)
{
	while (note_recv(in))
		(void)note_send(out, &(struct note){ auth_user(call) });
	return 0;
}

/* An event every 100 ms. */
[[cell::handler, http::get("/ticks"), http::rpc]] static int ticks(struct cell_call *call,
								   struct note_sink *out)
{
	int err;

	do
		err = note_send(out, &(struct note){ auth_user(call) })
			      ?: cell_sleep_ms(call, 100);
	while (!err);
	return err;
}

[[cell::handler, http::post("/upload")]] static int upload(struct cell_call *call,
							   struct piece_source *in,
							   struct note *out)
{
	while (piece_recv(in))
		continue;
	out->text = auth_user(call);
	return 0;
}

/* ---- a service without guards ---- */

struct [[cell::service("lobby")]] lobby
{
	int unused;
};

[[cell::handler, http::get("/open", public = true)]] static int open_heads(
	struct cell_call *call, struct lobby *, const struct heads *in, struct note *out)
{
	return heads_print(call, in, out);
}

[[cell::handler, http::post("/token", public = true)]] static int token(
	struct cell_call *call, struct lobby *, const struct ask *in, struct note *out)
{
	const char *grants[] = { in->grant, NULL };

	return cell_issue_token(call, in->name, *in->grant ? grants : NULL, in->life,
				&out->text);
}

[[cell::handler, http::post("/ban", public = true)]] static int ban(struct cell_call *call,
								    struct lobby *,
								    const struct ask *in)
{
	return cell_issue_revoke(call, in->name);
}
