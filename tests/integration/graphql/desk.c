/* Resolvers with the attributes of other cells, for the end of a new application. */
#include <cell/auth.h>
#include <cell/cell.h>
#include <cell/issue.h>
#include <string.h>

/* clang-format off */
struct [[cell::message]] letter { const char *author; };
struct [[cell::message]] tally { [[validate::range(1, 9)]] int32_t n; };

[[auth::handler(scheme = "Token")]]
static int who(struct cell_call *, const char *credential, struct auth_identity *out)
{
	out->subject = credential;
	return strcmp(credential, "wrong") == 0 ? CELL_UNAUTHENTICATED : 0;
}

[[cell::handler, graphql::query(public = true)]]
static int letter(struct cell_call *, struct letter *out)
{
	out->author = "desk:ann";
	return 0;
}

[[cell::handler, graphql::field(of = "letter"), auth::owner(author),
  audit::log("opened", subject = "letter:{author}")]]
static int opened(struct cell_call *, const struct letter *) { return 0; }

[[cell::handler, graphql::query, auth::protected, cache::memoize(ttl = "1h")]]
static int number(struct cell_call *, struct tally *out)
{
	static int n;

	out->n = ++n;
	return 0;
}

[[cell::handler, graphql::mutation, auth::protected,
  coord::rate_limit(1, per = "24h", name = "knock-{user}")]]
static int knock(struct cell_call *) { return 0; }

[[cell::handler, graphql::subscription, auth::protected, validate::checked]]
static int echo(struct cell_call *, const struct tally *in, struct tally_sink *out)
{
	return tally_send(out, in);
}
