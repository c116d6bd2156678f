/* The pure parts of OpenID Connect. The story auth/oidc.bats has an issuer. */
#include "auth/oidc/claims.h"
#include "auth/oidc/flow.h"
#include "auth/oidc/keyring.h"

#include "arena_fixture.h"
#include "test.h"

#include <sodium.h>

TEST_DEFAULTS(.before = arena_setup, .after = arena_teardown);

#define GOOD    "[a]\nissuer = https://a.example\naudience = x\n"
#define RSA_KEY "{\"kty\":\"RSA\",\"e\":\"%s\",\"n\":\"%s\"}"
/* The key of RFC 8037, appendix A. */
#define ED_KEY                                                                               \
	"\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"x\":\"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo\""

static struct cell_error err;

static json_t *object(const char *text)
{
	return jose_object_parse((const uint8_t *)text, strlen(text));
}

static int conf_read(struct oidc_conf *conf, const char *text)
{
	return oidc_conf_parse(conf, "oidc.conf", text, strlen(text), &arena, &err);
}

TEST(a_key_id_is_the_thumbprint_of_rfc_8037)
{
	json_auto_t *jwk = object("{" ED_KEY "}");
	struct jose_key key, named;

	ck_assert_ok(jose_key_parse(&key, jwk, &err), &err);
	jose_key_init(&named, key.bytes);
	ck_assert_str_eq(named.id, "kPrK_qmxVWaYVA9wwBF6Iuo3vVzz7TxHCTwXBygrS4k");
}

TEST(refuses_weak_keys_and_those_for_other_uses)
{
	uint8_t n[256];
	const char *modulus = jose_encode(&arena, memset(n, 0xff, sizeof n), sizeof n);
	const char *const texts[] = {
		cell_arena_printf(&arena, RSA_KEY, "AQAB", modulus), /* the only good one */
		cell_arena_printf(&arena, RSA_KEY, "AAE", modulus),
		cell_arena_printf(&arena, RSA_KEY, "AQAB", modulus + 4),
		"{" ED_KEY ",\"use\":\"enc\"}",
		"{" ED_KEY ",\"key_ops\":[\"encrypt\"]}",
		"{" ED_KEY ",\"alg\":\"ES256\"}",
		"{\"kty\":\"oct\",\"k\":\"AAAA\"}",
	};

	for (size_t i = 0; i < COUNT(texts); i++) {
		json_auto_t *jwk = object(texts[i]);
		struct jose_key key;

		ck_assert(jwk);
		ck_assert_int_eq(jose_key_parse(&key, jwk, NULL),
				 i ? CELL_INVALID_ARGUMENT : 0);
	}
}

TEST(a_token_needs_a_subject_an_end_and_its_time)
{
	static const char *const cases[][2] = {
		{ "\"sub\":\"s\",\"exp\":101,\"nbf\":110", "" },
		{ "\"sub\":\"s\",\"exp\":1e300", "" },
		{ "\"sub\":\"s\",\"exp\":100", "expired" },
		{ "\"sub\":\"s\",\"exp\":\"200\"", "lacks \"exp\"" },
		{ "\"sub\":7,\"exp\":200", "lacks \"sub\"" },
		{ "\"sub\":\"s\",\"exp\":200,\"nbf\":111", "not valid yet" },
	};
	const struct jose_demands demands = { "i", "a", .now_s = 100, .leeway_s = 10 };
	uint8_t public[32], secret[64];
	struct jose_key key;

	crypto_sign_seed_keypair(public, secret, (uint8_t[32]){ 1 });
	jose_key_init(&key, public);
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_auto_t *claims =
			object(cell_arena_printf(&arena, "{\"iss\":\"i\",\"aud\":\"a\",%s}",
						 cases[i][0]));
		struct jose_token token;

		ck_assert_ok(jose_token_parse(&token, jose_sign(&arena, secret, claims),
					      &err),
			     &err);
		ck_assert_int_eq(jose_token_verify(&token, &key, &demands, &err),
				 *cases[i][1] ? CELL_UNAUTHENTICATED : 0);
		jose_token_deinit(&token);
		ck_assert_has(err.text, cases[i][1]);
	}
}

TEST(refuses_json_that_is_deep_or_repeats_a_name)
{
	char opens[41] = "", closes[41] = "";
	json_auto_t *quoted = NULL;

	memset(opens, '[', 40);
	memset(closes, ']', 40);
	ck_assert(!object(cell_arena_printf(&arena, "{\"a\":%s%s}", opens, closes)));
	ck_assert(!object("{\"sub\":\"a\",\"sub\":\"b\"}"));
	quoted = object(cell_arena_printf(&arena, "{\"a\":\"\\\"%s\"}", opens));
	ck_assert(quoted);
}

TEST(keys_are_asked_for_again_when_old_and_end_after_a_day)
{
	static struct keyring ring;
	json_auto_t *jwks =
		object("{\"keys\":[{\"kty\":\"oct\"},{\"kid\":\"k\"," ED_KEY "}]}");
	json_auto_t *none = object("{\"keys\":[]}");
	const struct jose_token token = { .key_id = "k" };

	ck_assert(keyring_is_due(&ring, false, 0));
	ck_assert_ok(keyring_fill(&ring, jwks, 0, &err), &err);
	ck_assert(!keyring_is_due(&ring, false, KEYRING_FRESH_NS - 1));
	ck_assert(keyring_is_due(&ring, false, KEYRING_FRESH_NS));
	ck_assert(keyring_is_due(&ring, true, 1));
	keyring_miss(&ring, 1);
	ck_assert(!keyring_is_due(&ring, true, KEYRING_PAUSE_NS));
	ck_assert(keyring_is_due(&ring, true, KEYRING_PAUSE_NS + 1));
	keyring_fail(&ring, 0);
	ck_assert(!keyring_is_due(&ring, true, KEYRING_RETRY_NS - 1));
	ck_assert(keyring_is_due(&ring, false, KEYRING_RETRY_NS));
	ck_assert(keyring_find(&ring, &token, KEYRING_USABLE_NS - 1));
	ck_assert(!keyring_find(&ring, &token, KEYRING_USABLE_NS));
	ck_assert_int_lt(keyring_fill(&ring, none, 0, &err), 0);
	ck_assert(!keyring_find(&ring, &token, 1));
}

TEST(names_what_is_wrong_with_the_settings)
{
	static const char *const cases[][2] = {
		{ "[A]", "up to 32 of a-z" },
		{ "[a]\naudience = x", ":1:1: [a] needs 'issuer'" },
		{ "[a]\nissuer = https://a.example", "needs 'audience'" },
		{ "[a]\nissuer = http://a.example", "must be an https:// URL" },
		{ "[a]\nissuer = http://localhost.example", "must be an https:// URL" },
		{ "[a]\nissuer = http://localhost:1@a.example", "must be an https:// URL" },
		{ GOOD "audience = y", "'audience' is on line 3 already" },
		{ GOOD "\ty", "'audience' takes one value" },
		{ GOOD "[a]", "[a] is on line 1 already" },
		{ GOOD "[b]\nissuer = https://a.example\naudience = y", "the same issuer" },
		{ GOOD "client-secret = y", "no 'client-id'" },
		{ GOOD "role.admin = y", "'claims' does not say" },
		{ GOOD "session-life = 31d", "from 1s to 30d" },
	};
	struct oidc_conf conf;

	for (size_t i = 0; i < COUNT(cases); i++) {
		ck_assert_int_eq(conf_read(&conf, cases[i][0]), CELL_INVALID_ARGUMENT);
		ck_assert_has(err.text, cases[i][1]);
	}
}

/* A list, its two values, and the warning. */
static const char *const lists[][4] = {
	{ "a, b,", "a", "b" },
	{ "a ,\n b", "a", "b" },
	{ "\"a b\",\"c,\"", "a b", "c," },
	{ "'a b', “c d”", "a b", "c d" },
	{ "O'Neil's 'tis", "O'Neil's", "'tis" },
	{ "cn=a,dc=b, cn=\"c d\",dc=e", "cn=a,dc=b", "cn=c d,dc=e" },
	{ "a,b c", "a,b", "c", "oidc.conf:7:10: 'a,b' is one value" },
};

TEST(lists_may_have_commas_and_quotes, .times = COUNT(lists))
{
	const char *head = GOOD "client-id = i\nscopes = \"s\", t\nclaims = g,h\nrole.r = ";
	struct oidc_conf conf;

	ck_assert_ok(conf_read(&conf, cell_arena_printf(&arena, "%s%s", head, lists[_i][0])),
		     &err);
	ck_assert_str_eq(conf.issuers->scopes, "s t");
	ck_assert_uint_eq(conf.issuers->n_claims, 2);
	ck_assert_uint_eq(conf.issuers->n_mappings, 2);
	ck_assert_str_eq(conf.issuers->mappings[0].value, lists[_i][1]);
	ck_assert_str_eq(conf.issuers->mappings[1].value, lists[_i][2]);
	if (lists[_i][3])
		ck_assert_has(conf.warning.text, lists[_i][3]);
	else
		ck_assert_str_eq(conf.warning.text, "");
}

TEST(warns_of_quotes_around_a_single_value)
{
	struct oidc_conf conf;

	ck_assert_ok(conf_read(&conf, GOOD "client-id = \"shop\""), &err);
	ck_assert_has(conf.warning.text, "4:13: the quotes are part of 'client-id'");
}

TEST(only_a_whole_value_gives_a_role)
{
	static const struct {
		const char *claims;
		size_t n_roles;
	} cases[] = {
		{ "{\"group\":\"boss\"}", 1 },
		{ "{\"group\":\"ex boss\"}", 0 },
		{ "{\"group\":[[\"boss\"],\"bosses\"]}", 0 },
		{ "{\"other\":\"boss\"}", 0 },
		{ "{\"scope\":\"read boss\"}", 1 },
		{ "{\"scope\":\"read bosses\"}", 0 },
		{ "{\"a.b\":{\"roles\":[\"boss\"]}}", 1 },
	};
	struct oidc_conf conf;

	ck_assert_ok(conf_read(&conf,
			       GOOD "claims = group scope a.b.roles\nrole.admin = boss"),
		     &err);
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_auto_t *claims = object(cases[i].claims);
		struct oidc_roles roles;

		ck_assert(claims &&
			  oidc_roles_find(&roles, conf.issuers,
					  (struct oidc_claims){ .access = claims }, &arena));
		ck_assert_msg(roles.given.n == cases[i].n_roles, "%s", cases[i].claims);
	}
}

static struct oidc_roles roles_of(const char *id_text, const char *access_text)
{
	json_auto_t *id = object(id_text);
	json_auto_t *access = object(access_text);
	struct oidc_roles roles;
	struct oidc_conf conf;

	ck_assert_ok(conf_read(&conf, GOOD "claims = email name phone_number groups\n"
					   "role.admin = a@b +1"),
		     &err);
	ck_assert(id && access);
	ck_assert(oidc_roles_find(&roles, conf.issuers, (struct oidc_claims){ id, access },
				  &arena));
	return roles;
}

TEST(an_address_that_is_not_verified_gives_no_role)
{
	static const struct {
		const char *id, *access;
		size_t n_roles;
	} cases[] = {
		{ "{\"email\":\"a@b\"}", "{}", 1 },
		{ "{\"email\":\"a@b\",\"email_verified\":true}", "{}", 1 },
		{ "{\"email\":\"a@b\",\"email_verified\":\"true\"}", "{}", 1 },
		{ "{\"email\":\"a@b\",\"email_verified\":false}", "{}", 0 },
		{ "{}", "{\"email\":\"a@b\",\"email_verified\":\"false\"}", 0 },
		{ "{\"email\":\"A@b\",\"email_verified\":false}", "{\"name\":\"a@b\"}", 0 },
		{ "{\"email\":\"c@d\",\"email_verified\":false}", "{\"groups\":[\"a@b\"]}",
		  1 },
		{ "{\"phone_number\":\"+1\",\"phone_number_verified\":false}", "{}", 0 },
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		ck_assert_msg(roles_of(cases[i].id, cases[i].access).given.n ==
				      cases[i].n_roles,
			      "case %zu", i);
}

TEST(names_a_claim_for_roles_that_both_tokens_leave_out)
{
	static const char overage[] = "{\"_claim_names\":{\"groups\":\"src1\"}}";

	ck_assert_pstr_eq(roles_of(overage, "{}").omitted_claim, "groups");
	ck_assert_pstr_eq(roles_of("{}", "{\"hasgroups\":true}").omitted_claim, "groups");
	ck_assert_ptr_null(roles_of(overage, "{\"groups\":[]}").omitted_claim);
	ck_assert_ptr_null(
		roles_of("{\"_claim_names\":{\"age\":\"src1\"}}", "{}").omitted_claim);
}

static int begin(struct flow *flow, const struct browser *browser, const char *next,
		 uint8_t n)
{
	return flow_begin(flow, browser, "a", next, (uint8_t[FLOW_RANDOM_BYTES]){ n }, &arena,
			  &err);
}

TEST(a_login_never_ends_at_another_site)
{
	static const char *const paths[] = { "", "a", "//a", "/\\a", "/\t/a", "https://a" };
	struct flow flow;

	for (size_t i = 0; i < COUNT(paths); i++)
		ck_assert_int_eq(begin(&flow, &(struct browser){ 0 }, paths[i], 0),
				 CELL_INVALID_ARGUMENT);
}

TEST(a_login_belongs_to_its_issuer_and_on_https_to_its_host)
{
	const char *cookie;
	struct browser browser = { &cookie, 0, .is_https = true };
	struct flow flow, again;

	ck_assert_ok(begin(&flow, &browser, "/x", 1), &err);
	ck_assert_has(flow.cookies[0], "HttpOnly; SameSite=Lax; Path=/; Secure");
	cookie = flow.cookies[0];
	browser.n_cookies = 1;
	ck_assert_ok(flow_resume(&again, &browser, "a", flow.state, &arena, &err), &err);
	ck_assert_str_eq(again.verifier, flow.verifier);
	ck_assert_int_lt(flow_resume(&again, &browser, "b", flow.state, &arena, &err), 0);
	cookie += strlen("__Host-");
	ck_assert_int_lt(flow_resume(&again, &browser, "a", flow.state, &arena, &err), 0);
}

TEST(a_ninth_login_drops_the_oldest)
{
	const char *cookies[FLOWS_MAX];
	struct browser browser = { .cookies = cookies };
	struct flow flow;

	for (uint8_t i = 0; i < FLOWS_MAX; i++) {
		ck_assert_ok(begin(&flow, &browser, "/", i), &err);
		ck_assert_uint_eq(flow.n_cookies, 1);
		cookies[browser.n_cookies++] = flow.cookies[0];
	}
	ck_assert_ok(begin(&flow, &browser, "/", 99), &err);
	ck_assert_uint_eq(flow.n_cookies, 2);
	ck_assert_mem_eq(flow.cookies[1], cookies[0], strcspn(cookies[0], "=") + 1);
	ck_assert_has(flow.cookies[1], "=; Max-Age=0;");
}
