/*
 * A login on its way. All of it is in one cookie of the browser, so any node can finish it,
 * and a stranger can fill no table. The state, the nonce and the PKCE verifier are hashes of
 * that cookie. Each login has a cookie of its own. Pure.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>

#define FLOW_RANDOM_BYTES 32
#define FLOWS_MAX         8 /* in one browser; so its cookies stay below the 8 KiB of proxies */
#define FLOW_LIFE_S       1800

/* The browser, as a request describes it. */
struct browser {
	const char *const *cookies; /* the headers Cookie */
	size_t n_cookies;
	bool is_https;
};

struct flow {
	const char *state, *nonce, *verifier, *challenge;
	const char *next;
	const char **cookies; /* headers Set-Cookie for the reply */
	size_t n_cookies;
};

/*
 * Begin a login at ISSUER, which ends at the path NEXT. Its `cookies` keep it, and drop old
 * ones. All is in ARENA. Returns 0, CELL_INVALID_ARGUMENT or -ENOMEM.
 */
int flow_begin(struct flow *ret_flow, const struct browser *browser, const char *issuer,
	       const char *next, const uint8_t random[FLOW_RANDOM_BYTES],
	       struct cell_arena *arena, struct cell_error *err);

/* Find the login with this STATE. Its `cookies` drop it. 0, CELL_UNAUTHENTICATED or -ENOMEM.
 */
int flow_resume(struct flow *ret_flow, const struct browser *browser, const char *issuer,
		const char *state, struct cell_arena *arena, struct cell_error *err);
