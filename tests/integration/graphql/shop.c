/* A resolver of each kind. It issues tokens for any name. */
#include <cell/auth.h>
#include <cell/cell.h>
#include <cell/issue.h>

/* clang-format off */
[[cell::service("shop")]];
[[auth::role("clerk", may = ["debts:read"])]];

/* Somebody who buys. */
struct [[cell::message]] user {
	uint64_t id;
	/* As printed on parcels. */
	const char *name;
};

struct [[cell::message]] user_id { uint64_t id; };
struct [[cell::message]] user_list { size_t n_users; const struct user *users; };
struct [[cell::message]] page { [[validate::range(1, 1000)]] int32_t first; };
struct [[cell::message]] order { uint64_t id; struct user buyer; };
struct [[cell::message]] order_list { size_t n_orders; const struct order *orders; };
struct [[cell::message]] order_lists { size_t n_lists; const struct order_list *lists; };
struct [[cell::message]] note { const char *text; };
struct [[cell::message]] count { int32_t n; };
struct [[cell::message]] ask { const char *name; uint32_t life; };

struct [[cell::message]] visit {
	[[http::address]] const char *address;
	[[http::header("X-Tenant")]] const char *tenant;
	[[http::header("Authorization")]] const char *credential;
};

struct [[cell::message]] greeting {
	const char *text;
	[[http::cookie("seen")]] const char *seen;
};

/* Finds one user. */
[[cell::handler, graphql::query(public = true)]]
static int user(struct cell_call *call, const struct user_id *in, struct user *out)
{
	if (!in->id)
		return cell_refuse(call, CELL_NOT_FOUND, "there is no user 0");
	*out = (struct user){ .id = in->id, .name = "Ada" };
	return 0;
}

[[cell::handler, graphql::query(public = true), validate::checked]]
static int users(struct cell_call *call, const struct page *in, struct user_list *out)
{
	int err = 0;

	for (int i = 1; !err && i <= in->first; i++)
		err = cell_append(call, out->n_users, out->users,
				  (struct user){ .id = (uint64_t)i, .name = "Ada" });
	return err;
}

[[cell::handler, graphql::field(of = "user"), auth::protected]]
static int orders(struct cell_call *call, const struct user_list *in, struct order_lists *out)
{
	int err = 0;

	for (size_t i = 0; !err && i < in->n_users; i++) {
		const struct order order = { .id = 7000 + in->users[i].id, .buyer = in->users[i] };
		struct order_list list = { 0 };

		/* A mistake: this user gets no list. */
		if (in->users[i].id == 999999)
			continue;
		err = cell_append(call, list.n_orders, list.orders, order);
		if (!err)
			err = cell_append(call, out->n_lists, out->lists, list);
	}
	return err;
}

[[cell::handler, graphql::field(of = "user"), auth::require("debts:read")]]
static int debt(struct cell_call *, const struct user *, struct count *out)
{
	out->n = 7000;
	return 0;
}

/* Waits until 16 calls have been here at once. Returns the most that there ever were. */
[[cell::handler, graphql::field(of = "user", public = true)]]
static int crowd(struct cell_call *call, const struct user *, struct count *out)
{
	static int now, most;
	int err;

	if (++now > most)
		most = now;
	do
		err = cell_sleep_ms(call, 20);
	while (!err && most < 16);
	now--;
	out->n = most;
	return err;
}

/* Passes on an error that is not its own. */
[[cell::handler, graphql::query(public = true)]]
static int broken(struct cell_call *call, struct note *)
{
	static struct cell_ref ref = { .cell = "hidden" };
	struct cell_bytes reply;

	return cell_invoke_bytes(call, &ref, CELL_CHANNEL_APP, "a.B/C", NULL, 0, &reply.at, &reply.len);
}

[[cell::handler, graphql::mutation, auth::protected]]
static int greet(struct cell_call *call, const struct visit *in, struct greeting *out)
{
	out->text = cell_arena_printf(cell_arena(call), "%s|%s|%s|%s", auth_user(call), in->address,
				      in->tenant, in->credential);
	out->seen = "yes";
	return 0;
}

[[cell::handler, graphql::mutation(public = true)]]
static int show_key(struct cell_call *call, struct note *out)
{
	size_t len;
	const uint8_t *key = cell_call_idempotency_key(call, &len);

	if (key)
		out->text = cell_arena_strndup(cell_arena(call), (const char *)key, len);
	return 0;
}

struct [[cell::message]] pilot { const char *ship; };
struct [[cell::message]] amendment {
	struct pilot change;
	[[http::sent("change.ship")]] bool ship_sent;
	[[http::sent_null("change.ship")]] bool ship_is_null;
};

[[cell::handler, graphql::mutation(public = true)]]
static int amend(struct cell_call *, const struct amendment *in, struct note *out)
{
	if (!in->ship_sent)
		out->text = "absent";
	else
		out->text = in->ship_is_null ? "null" : in->change.ship;
	return 0;
}

[[cell::handler, graphql::mutation(public = true)]]
static int token(struct cell_call *call, const struct ask *in, struct note *out)
{
	return cell_issue_token(call, in->name, NULL, in->life, &out->text);
}

[[cell::handler, graphql::mutation(name = "revoke", public = true)]]
static int ban(struct cell_call *call, const struct ask *in)
{
	return cell_issue_revoke(call, in->name);
}

static int n_sent, n_open;

[[cell::handler, graphql::subscription(public = true)]]
static int joined(struct cell_call *, const struct count *in, struct user_sink *out)
{
	int err = in->n < 0 ? CELL_UNAVAILABLE : 0;

	n_open++;
	for (n_sent = 0; !err && n_sent < in->n; n_sent++)
		err = user_send(out, &(struct user){ .id = (uint64_t)n_sent + 1, .name = "Ada" });
	n_open--;
	return err;
}

/* One event, and then silence. */
[[cell::handler, graphql::subscription, auth::protected]]
static int news(struct cell_call *call, struct note_sink *out)
{
	int err = note_send(out, &(struct note){ auth_user(call) });

	n_open++;
	while (!err)
		err = cell_sleep_ms(call, 60000);
	n_open--;
	return err;
}

struct [[cell::message]] load { int32_t sent, open; };

[[cell::handler, graphql::query(public = true)]]
static int load(struct cell_call *, struct load *out)
{
	*out = (struct load){ .sent = n_sent, .open = n_open };
	return 0;
}
