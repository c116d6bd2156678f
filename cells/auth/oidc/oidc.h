/* The OpenID Connect issuers of oidc.conf: what the rest of the cell needs. See cell-oidc(7).
 */
#pragma once

#include "../auth.h"

struct jose_token;

/* A wrong oidc.conf does not stop the cell: no issuer works then, and the health says why. */
int oidc_open(struct auth *auth, struct cell_call *call);
void oidc_close(struct auth *auth);

/*
 * The user of an issuer's bearer TOKEN. Waits. CELL_UNAUTHENTICATED, or CELL_UNAVAILABLE
 * if its issuer cannot be asked.
 */
int oidc_token_check(struct auth *auth, struct cell_call *call,
		     const struct jose_token *token, struct identity *ret_who);

/* Log CALL's error as the reason of EVENT. Only a few lines a second are written. */
void oidc_refusal_log(struct auth *auth, struct cell_call *call, const char *event);

/* What is wrong with the settings or an issuer, or NULL. It also tries that issuer again. */
const char *oidc_trouble(struct auth *auth);
