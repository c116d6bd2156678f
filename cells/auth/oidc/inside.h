/* oidc.c and login.c share these. */
#pragma once

#include "claims.h"
#include "issuer.h"
#include "oidc.h"

struct oidc {
	struct issuer *issuers;
	size_t n_issuers;
	struct cell_error conf_trouble; /* code 0 if oidc.conf is good, or absent */
	char health[OIDC_NAME_MAX + CELL_ERROR_TEXT_MAX + 16];
	uint64_t log_full_ns, n_unlogged;
};

/* Serve proto/oidc.proto. */
int oidc_login_serve(struct auth *auth, struct cell_call *call);

/* USER's roles, in CALL. The log and the health tell of missing ones. Returns 0 or -ENOMEM.
 */
int oidc_roles_give(struct oidc *oidc, struct cell_call *call, struct issuer *issuer,
		    const char *user, struct oidc_claims claims, struct grants *ret_roles);

/* There is no such issuer. Returns CODE, or CELL_UNAVAILABLE if oidc.conf is wrong. */
int oidc_refuse_unknown(const struct oidc *oidc, struct cell_call *call, int code,
			const char *name);
