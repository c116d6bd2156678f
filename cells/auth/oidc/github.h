/* GitHub's OAuth has the code flow, but no ID token. Its REST API names the user. */
#pragma once

#include "issuer.h"

#define GITHUB_SCOPE "user:email"

/* Its endpoints as a discovery document, which the caller owns. NULL without memory. */
json_t *github_discovery(const struct oidc_settings *settings);

/*
 * The user of the access TOKEN, as the claims sub, login, name, email and email_verified. The
 * caller owns them. Waits. Returns 0, or an error in CALL.
 */
int github_claims(struct cell_call *call, const struct oidc_settings *settings,
		  const char *token, json_t **ret_claims);
