#include "flow.h"

#include "../jose/jose.h"
#include "../users/rules.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <sodium.h>

/* A cookie's name ends with so much of the state. Its value is the random bytes, and `next`.
 */
#define TAG_LEN      12
#define VALUE_MAX    (FLOW_RANDOM_BYTES + LOCAL_PATH_MAX_BYTES)
#define URL_ALPHABET "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

/* With __Host-, no other host of the domain can plant a login of its own. */
static const char *name_prefix(const struct browser *browser)
{
	return browser->is_https ? "__Host-cell_login_" : "cell_login_";
}

/* Set the cookie with this TAG. The VALUE "" drops it. */
static bool cookie_add(struct flow *flow, const struct browser *browser, const char *tag,
		       const char *value, struct cell_arena *arena)
{
	const char *header =
		tag && value
			? cell_arena_printf(
				  arena, "%s%.*s=%s; Max-Age=%d; HttpOnly; SameSite=Lax; %s",
				  name_prefix(browser), TAG_LEN, tag, value,
				  *value ? FLOW_LIFE_S : 0,
				  browser->is_https ? "Path=/; Secure" : "Path=/auth/oidc/")
			: NULL;

	if (!header || !array_push(arena, flow->cookies, flow->n_cookies))
		return false;
	flow->cookies[flow->n_cookies - 1] = header;
	return true;
}

/* Find the browser's login cookies, the oldest first. Each result points to "TAG=VALUE". */
static size_t cookies_find(const struct browser *browser, const char **found, size_t room)
{
	size_t n = 0;

	for (size_t i = 0; i < browser->n_cookies; i++)
		for (const char *at = browser->cookies[i]; *at && n < room;
		     at += strcspn(at, ";")) {
			const char *tag;

			at += strspn(at, "; ");
			tag = text_after(at, name_prefix(browser));
			if (tag && strspn(tag, URL_ALPHABET) == TAG_LEN &&
			    tag[TAG_LEN] == '=')
				found[n++] = tag;
		}
	return n;
}

static const char *derive(const char *purpose, const char *issuer, const uint8_t *value,
			  size_t len, struct cell_arena *arena)
{
	uint8_t hash[32];
	crypto_generichash_state state;

	(void)crypto_generichash_init(&state, NULL, 0, sizeof hash);
	(void)crypto_generichash_update(&state, (const uint8_t *)purpose,
					strlen(purpose) + 1);
	(void)crypto_generichash_update(&state, (const uint8_t *)issuer, strlen(issuer) + 1);
	(void)crypto_generichash_update(&state, value, len);
	(void)crypto_generichash_final(&state, hash, sizeof hash);
	return jose_encode(arena, hash, sizeof hash);
}

/* Fill FLOW from the LEN bytes of its cookie's VALUE. False without memory. */
static bool flow_derive(struct flow *flow, const char *issuer, const uint8_t *value,
			size_t len, struct cell_arena *arena)
{
	uint8_t hash[crypto_hash_sha256_BYTES];

	*flow = (struct flow){
		.state = derive("state", issuer, value, len, arena),
		.nonce = derive("nonce", issuer, value, len, arena),
		.verifier = derive("verifier", issuer, value, len, arena),
		.next = cell_arena_strndup(arena, (const char *)value + FLOW_RANDOM_BYTES,
					   len - FLOW_RANDOM_BYTES),
	};
	if (!flow->state || !flow->nonce || !flow->verifier || !flow->next)
		return false;
	(void)crypto_hash_sha256(hash, (const uint8_t *)flow->verifier,
				 strlen(flow->verifier));
	flow->challenge = jose_encode(arena, hash, sizeof hash);
	return flow->challenge;
}

int flow_begin(struct flow *ret_flow, const struct browser *browser, const char *issuer,
	       const char *next, const uint8_t random[FLOW_RANDOM_BYTES],
	       struct cell_arena *arena, struct cell_error *err)
{
	const char *old[4 * FLOWS_MAX];
	size_t n_old = cookies_find(browser, old, 4 * FLOWS_MAX);
	size_t len = FLOW_RANDOM_BYTES + strlen(next);
	uint8_t value[VALUE_MAX];
	struct flow flow;
	bool ok;

	if (!is_local_path(next))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "next must be a path of this site, of up to %d bytes",
				 LOCAL_PATH_MAX_BYTES);
	memcpy(value, random, FLOW_RANDOM_BYTES);
	memcpy(value + FLOW_RANDOM_BYTES, next, len - FLOW_RANDOM_BYTES);
	ok = flow_derive(&flow, issuer, value, len, arena) &&
	     cookie_add(&flow, browser, flow.state, jose_encode(arena, value, len), arena);
	for (size_t i = 0; ok && i + FLOWS_MAX <= n_old; i++)
		ok = cookie_add(&flow, browser, old[i], "", arena);
	if (!ok)
		return no_memory(err, "a login");
	*ret_flow = flow;
	return 0;
}

int flow_resume(struct flow *ret_flow, const struct browser *browser, const char *issuer,
		const char *state, struct cell_arena *arena, struct cell_error *err)
{
	const char *found[4 * FLOWS_MAX];
	size_t n = cookies_find(browser, found, 4 * FLOWS_MAX), len;
	uint8_t value[VALUE_MAX];
	struct flow flow;

	for (size_t i = 0; i < n; i++) {
		const char *text = found[i] + TAG_LEN + 1;

		if (strncmp(found[i], state, TAG_LEN) != 0 ||
		    !jose_decode(value, sizeof value, text, strspn(text, URL_ALPHABET),
				 &len) ||
		    len <= FLOW_RANDOM_BYTES)
			continue;
		if (!flow_derive(&flow, issuer, value, len, arena) ||
		    !cookie_add(&flow, browser, flow.state, "", arena))
			return no_memory(err, "a login");
		if (strcmp(flow.state, state) == 0 && is_local_path(flow.next)) {
			*ret_flow = flow;
			return 0;
		}
	}
	return cell_fail(err, CELL_UNAUTHENTICATED,
			 "this browser has begun no such login, or it is over; log in again");
}
