/* Which credential a request has, and which headers a cell sees. */
#include "http/guard/credential.h"

#include "test.h"

#include <cell/internal/strbuf.h>

static struct cell_arena arena;

static void teardown(void)
{
	cell_arena_deinit(&arena);
}

TEST_DEFAULTS(.after = teardown);

#define HEADERS(...) ((const struct exchange_header[]){ __VA_ARGS__ })
#define REQUEST(...)                                                                         \
	(&(struct exchange){ .scheme = "https",                                              \
			     .host = "a.test",                                               \
			     .client = "10.0.0.7",                                           \
			     .headers = HEADERS(__VA_ARGS__),                                \
			     .n_headers = sizeof HEADERS(__VA_ARGS__) /                      \
					  sizeof(struct exchange_header) })

static void finds(const struct exchange *exchange, enum credential_kind kind,
		  const char *text)
{
	const struct credential found = credential_find(exchange);

	ck_assert_int_eq(found.kind, kind);
	ck_assert_str_eq(cell_arena_strndup(&arena, found.at ?: "", found.len), text);
}

static const char *seen(struct exchange exchange, enum headers_for whom)
{
	struct strbuf text = strbuf_new(&arena);

	ck_assert_int_eq(credential_hide(&exchange, whom, &arena), 0);
	for (size_t i = 0; i < exchange.n_headers; i++)
		strbuf_put(&text, "<%s: %s>", exchange.headers[i].name,
			   exchange.headers[i].value);
	return text.text ?: "";
}

TEST(finds_a_credential_in_each_place)
{
	finds(REQUEST({ "authorization", "bEARER   a.b" }), CREDENTIAL_BEARER, "a.b");
	finds(REQUEST({ "authorization", "Token a.b" }), CREDENTIAL_BEARER, "a.b");
	finds(REQUEST({ "x-api-key", "k" }), CREDENTIAL_KEY, "k");
	finds(REQUEST({ "sec-websocket-protocol", "chat, bearer, t,x" }), CREDENTIAL_PROTOCOL,
	      "t");
	finds(REQUEST({ "cookie", "a=1; cell_session=s; cell_session=t" }), CREDENTIAL_COOKIE,
	      "s");
}

TEST(other_schemes_names_and_empty_values_are_no_credential)
{
	finds(REQUEST({ "authorization", "Basic YTpi" }, { "authorization", "Bearers x" },
		      { "authorization", "Bearer" }, { "x-api-key", "" },
		      { "sec-websocket-protocol", "bearers, t, bearer" },
		      { "cookie", "my_cell_session=1; a=cell_session=2; cell_session=" }),
	      CREDENTIAL_NONE, "");
}

TEST(a_header_wins_over_the_cookie)
{
	finds(REQUEST({ "cookie", "cell_session=s" }, { "authorization", "Bearer a" },
		      { "x-api-key", "k" }, { "authorization", "Bearer b" }),
	      CREDENTIAL_BEARER, "a");
	finds(REQUEST({ "authorization", "Basic YTpi" }, { "cookie", "cell_session=s" }),
	      CREDENTIAL_COOKIE, "s");
}

TEST(only_visible_ascii_is_plain)
{
	ck_assert(credential_is_plain((struct credential){ .at = "a-_.~ b", .len = 5 }));
	ck_assert(!credential_is_plain((struct credential){ .at = "a b", .len = 3 }));
	ck_assert(!credential_is_plain((struct credential){ .at = "a\xff", .len = 2 }));
}

TEST(only_auth_sees_every_credential)
{
	const struct exchange *all =
		REQUEST({ "authorization", "Basic b" }, { "x-api-key", "k" },
			{ "sec-websocket-protocol", "bearer, t" }, { "x-forwarded-for", "f" },
			{ "cookie", "cell_session=s;a=1; cell_session=t; b=2" });

	ck_assert_str_eq(seen(*all, FOR_GUARDED), "<x-forwarded-for: f><cookie: a=1; b=2>");
	ck_assert_str_eq(
		seen(*all, FOR_PUBLIC),
		"<authorization: Basic b><x-api-key: k><sec-websocket-protocol: bearer, t>"
		"<x-forwarded-for: f><cookie: a=1; b=2>");
	ck_assert_str_eq(
		seen(*all, FOR_AUTH),
		"<authorization: Basic b><x-api-key: k><sec-websocket-protocol: bearer, t>"
		"<cookie: cell_session=s;a=1; cell_session=t; b=2>"
		"<x-forwarded-for: 10.0.0.7><x-forwarded-proto: https>"
		"<x-forwarded-host: a.test>");
	ck_assert_str_eq(seen(*REQUEST({ "cookie", "cell_session=s" }), FOR_PUBLIC), "");
}
