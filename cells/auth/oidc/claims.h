/* An issuer's verified token gives a user and roles. Pure. */
#pragma once

#include "../jose/jose.h"
#include "../users/rules.h"
#include "settings.h"

/*
 * "oidc.NAME:SUB" in ARENA. CELL_UNAUTHENTICATED if TOKEN is neither an access token nor an
 * ID token, or its subject is unfit for a name; or -ENOMEM.
 */
int oidc_user_name(const char **ret_user, const struct oidc_settings *settings,
		   const struct jose_token *token, struct cell_arena *arena,
		   struct cell_error *err);

/* Add the roles that SETTINGS give for CLAIMS. The list is in ARENA. False without memory. */
bool oidc_roles_add(struct grants *roles, const struct oidc_settings *settings,
		    const json_t *claims, struct cell_arena *arena);
