/* Any text as a token, a key set, claims, a browser's cookies, and oidc.conf. */
#include "auth/oidc/claims.h"
#include "auth/oidc/flow.h"
#include "auth/oidc/keyring.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void token_try(const char *text)
{
	cell_cleanup(jose_token_deinit) struct jose_token token;
	struct jose_key key;

	jose_key_init(&key, (uint8_t[32]){ 9 });
	if (jose_token_parse(&token, text, NULL) == 0)
		cell_assert(jose_token_verify(&token, &key,
					      &(struct jose_demands){ .issuer = "",
								      .audience = "" },
					      NULL) < 0);
}

static void object_try(const json_t *object, struct cell_arena *arena)
{
	static struct keyring ring;
	const struct oidc_settings settings = {
		.claims = (const char *[]){ "scope", "a.b.c" },
		.n_claims = 2,
		.mappings = &(struct oidc_mapping){ "admin", "boss" },
		.n_mappings = 1,
	};

	cell_assert(oidc_roles_find(&(struct oidc_roles){ 0 }, &settings,
				    (struct oidc_claims){ .id = object }, arena));
	if (keyring_fill(&ring, object, 0, NULL) < 0)
		return;
	for (size_t i = 0; i < ring.n; i++) {
		const struct jose_key *key = &ring.keys[i];
		struct jose_token token = { .text = "a.b", .signed_len = 3 };

		token.signature_len = key->algorithm == JOSE_RS256 ? key->len : 64;
		memset(token.signature, 7, token.signature_len);
		(void)jose_signature_is_good(&token, key);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *text = cell_arena_strndup(&arena, size ? (const char *)data : "", size);
	const struct browser browser = { &text, 1, false };
	json_auto_t *object = jose_object_parse((const uint8_t *)text, size);
	struct oidc_conf conf;
	struct cell_error err;
	struct flow flow;

	token_try(text);
	object_try(object, &arena);
	cell_assert(flow_resume(&flow, &browser, "a", "AAAAAAAAAAAA", &arena, NULL) < 0);
	(void)flow_begin(&flow, &browser, "a", text, (uint8_t[32]){ 0 }, &arena, NULL);
	if (oidc_conf_parse(&conf, "oidc.conf", text, size, &arena, &err) < 0)
		cell_assert(strncmp(err.text, "oidc.conf", 9) == 0);
	else
		for (size_t i = 0; i < conf.n_issuers; i++)
			cell_assert(oidc_url_is_safe(conf.issuers[i].url));
	return 0;
}
