/* Its users come with a key, or with Basic. The story builds it under two names. */
#include <cell/auth.h>
#include <cell/cell.h>
#include <cell/context.h>
#include <cell/issue.h>
#include <string.h>

[[cell::service("feeds")]];
[[auth::role("editor", may = ["items:edit"])]];

struct [[cell::message]] answer {
	const char *text;
};
struct [[cell::message]] headers {
	[[http::header("Authorization")]] const char *authorization;
	[[http::header("X-Auth-Token")]] const char *token;
};
struct [[cell::message]] ban {
	bool is_banned, revokes;
};

static unsigned n_checks;
static bool is_banned;

[[auth::handler(header = "X-Auth-Token", cache = "5m")]]
static int by_key(struct cell_call *call, const char *key, struct auth_identity *out)
{
	static const char *const editor[] = { "editor", NULL };
	static const char *const admin[] = { "admin", NULL };

	n_checks++;
	if (is_banned || strncmp(key, "key-", 4) != 0)
		return cell_refuse(call, CELL_NOT_FOUND, "no such key");
	out->subject = key + 4;
	if (strcmp(key, "key-ada") == 0) {
		out->grants = editor;
		out->name = "Ada\r\n König";
		out->verified_email = "ada@example.org";
	}
	if (strcmp(key, "key-greedy") == 0)
		out->grants = admin;
	/* This key is removed just after it was read. */
	if (strcmp(key, "key-late") == 0) {
		is_banned = true;
		return cell_issue_revoke(call, "late");
	}
	return 0;
}

[[auth::handler(scheme = "Bearer", cache = "4s")]]
static int by_bearer(struct cell_call *call, const char *key, struct auth_identity *out)
{
	return by_key(call, key, out);
}

[[auth::handler(scheme = "Basic")]]
static int by_password(struct cell_call *call, const char *pair, struct auth_identity *out)
{
	static char hash[128];
	const char *colon = strchr(pair, ':'), *made;

	if (!*hash && cell_issue_hash(call, "grü:n", &made) == 0)
		strcpy(hash, made);
	out->subject = cell_arena_strndup(cell_arena(call), pair, (size_t)(colon - pair));
	return cell_issue_verify(call, out->subject, colon + 1, hash);
}

[[cell::handler, auth::protected, http::get("/feeds/me"), http::rpc]]
static int me(struct cell_call *call, struct answer *out)
{
	out->text = cell_arena_printf(cell_arena(call), "%s|%s|%s|%s", auth_user(call),
				      auth_name(call) ?: "", auth_email(call) ?: "",
				      cell_call_value(call, "x-auth-token") ?: "");
	return 0;
}

[[cell::handler, auth::require("items:edit"), http::post("/feeds/edit")]]
static int edit(struct cell_call *)
{
	return 0;
}

[[cell::handler, auth::protected, http::post("/feeds/echo")]]
static int echo(struct cell_call *call, const struct headers *in, struct answer *out)
{
	out->text =
		cell_arena_printf(cell_arena(call), "%s|%s", in->authorization, in->token);
	return 0;
}

[[cell::handler, http::get("/feeds/open", public = true)]]
static int open_echo(struct cell_call *call, const struct headers *in, struct answer *out)
{
	return echo(call, in, out);
}

[[cell::handler]] static int checks(struct cell_call *call, struct answer *out)
{
	out->text = cell_arena_printf(cell_arena(call), "%u", n_checks);
	return 0;
}

[[cell::handler, auth::protected, http::get("/feeds/news")]]
static int news(struct cell_call *call, struct answer_sink *out)
{
	const struct answer name = { .text = auth_name(call) };
	int err = 0;

	while (!err)
		err = answer_send(out, &name) ?: cell_sleep_ms(call, 200);
	return err;
}

[[cell::handler]] static int ban(struct cell_call *call, const struct ban *in)
{
	is_banned = in->is_banned;
	return in->revokes ? cell_issue_revoke(call, "ada") : 0;
}
