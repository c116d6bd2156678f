/* An issuer's verified token gives a user and roles. Pure. */
#pragma once

#include "../jose/jose.h"
#include "../profile.h"
#include "../users/rules.h"
#include "settings.h"

/*
 * "oidc.NAME:SUB", or with tenants "oidc.NAME:TENANT/SUB", in ARENA. CELL_UNAUTHENTICATED if
 * TOKEN is neither an access token nor an ID token, or its subject is unfit for a name; or
 * -ENOMEM.
 */
int oidc_user_name(const char **ret_user, const struct oidc_settings *settings,
		   const struct jose_token *token, struct cell_arena *arena,
		   struct cell_error *err);

/* The name and the verified address in CLAIMS, copied to ARENA. Returns 0 or -ENOMEM. */
int oidc_profile_read(struct profile *ret_profile, const json_t *claims,
		      struct cell_arena *arena, struct cell_error *err);

/* Those of one user's tokens. Either may be NULL. */
struct oidc_claims {
	const json_t *id, *access;
};

struct oidc_roles {
	struct grants given;
	const char *withheld;      /* a role of an address that is not verified; or NULL */
	const char *omitted_claim; /* gives roles, but the issuer left it out; or NULL */
};

/* The roles that SETTINGS give for CLAIMS. The list is in ARENA. False without memory. */
bool oidc_roles_find(struct oidc_roles *ret_roles, const struct oidc_settings *settings,
		     struct oidc_claims claims, struct cell_arena *arena);

/* Whether the issuer says that it has asked for several factors: "mfa" in amr, RFC 8176. */
bool oidc_has_factor(const json_t *claims);
