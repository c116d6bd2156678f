/* oidc.c and login.c share these. */
#pragma once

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

/* There is no such issuer. Returns CODE, or CELL_UNAVAILABLE if oidc.conf is wrong. */
int oidc_refuse_unknown(const struct oidc *oidc, struct cell_call *call, int code,
			const char *name);
