#include "account.h"

#include "../factor/factor.h"
#include "github.h"

#include <cell/cell.h>
#include <string.h>

static int id_token_read(struct cell_call *call, struct issuer *issuer, const char *text,
			 const char *nonce, struct jose_token *token)
{
	const char *client = issuer->settings->client_id, *party;
	int err = jose_token_parse(token, text, cell_error_slot(call));

	if (err)
		return err;
	err = issuer_verify(call, issuer, token, NULL, client);
	if (err)
		return err;
	party = jose_text(token->claims, "azp");
	if (strcmp(jose_text(token->claims, "nonce"), nonce) != 0 ||
	    (*party && strcmp(party, client) != 0))
		return cell_refuse(call, CELL_UNAUTHENTICATED,
				   "the ID token is for another login or client");
	return 0;
}

/* Make ID what an ID token of GitHub would be. */
static int github_ask(struct cell_call *call, struct issuer *issuer, const char *access_text,
		      struct jose_token *id)
{
	if (github_claims(call, issuer->settings, access_text, &id->claims) < 0) {
		if (!cell_call_is_cancelled(call))
			issuer->client_trouble = *cell_error(call);
		return issuer_unavailable(call, issuer);
	}
	id->type = "";
	id->subject = jose_text(id->claims, "sub");
	return 0;
}

/*
 * Keycloak and others put roles only into the access token. That counts if the issuer has
 * signed it for the same user. It may as well be opaque.
 */
static struct oidc_claims claims_of(const struct issuer *issuer, const struct jose_token *id,
				    const char *access_text, struct jose_token *access)
{
	struct oidc_claims claims = { .id = id->claims };

	if (jose_token_parse(access, access_text, NULL) == 0 &&
	    issuer_has_signed(issuer, access) && strcmp(access->issuer, id->issuer) == 0 &&
	    strcmp(access->subject, id->subject) == 0)
		claims.access = access->claims;
	return claims;
}

/* Whether the scopes ask for more than the ID token says. */
static bool lacks_profile(const struct oidc_settings *settings, const json_t *claims)
{
	const char *scopes = settings->scopes ?: "";

	if (strstr(scopes, "profile") && !json_object_get(claims, "name"))
		return true;
	return strstr(scopes, "email") && !json_object_get(claims, "email_verified") &&
	       !json_object_get(claims, "xms_edov");
}

/* An issuer may give name and address only at its UserInfo endpoint. */
static int profile_complete(struct cell_call *call, struct issuer *issuer,
			    const struct jose_token *id, const char *access_text,
			    struct profile *profile)
{
	const char *url = jose_text(issuer->discovery, "userinfo_endpoint");
	json_auto_t *claims = NULL;
	struct profile more;
	int r;

	if (!lacks_profile(issuer->settings, id->claims) || !oidc_url_is_safe(url))
		return 0;
	r = issuer_get(call, cell_arena_strdup(cell_arena(call), url), access_text, &claims);
	if (r < 0)
		return r;
	if (r != 200 || strcmp(jose_text(claims, "sub"), id->subject) != 0)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the UserInfo endpoint answers %d, without this user", r);
	r = oidc_profile_read(&more, claims, cell_arena(call), cell_error_slot(call));
	if (r < 0)
		return r;
	if (!*profile->name)
		profile->name = more.name;
	if (!*profile->email)
		profile->email = more.email;
	return 0;
}

int account_read(struct auth *auth, struct cell_call *call, struct issuer *issuer,
		 const json_t *reply, const char *nonce, struct account *account)
{
	cell_cleanup(jose_token_deinit) struct jose_token id = { 0 };
	cell_cleanup(jose_token_deinit) struct jose_token access = { 0 };
	const char *access_text = jose_text(reply, "access_token");
	struct cell_error *why = cell_error_slot(call);
	int err;

	if (issuer->settings->kind == OIDC_GITHUB)
		err = github_ask(call, issuer, access_text, &id);
	else
		err = id_token_read(call, issuer, jose_text(reply, "id_token"), nonce, &id);
	if (err)
		return err;
	err = oidc_user_name(&account->user, issuer->settings, &id, cell_arena(call), why);
	if (err)
		return err;
	err = oidc_profile_read(&account->profile, id.claims, cell_arena(call), why);
	if (err)
		return err;
	/* An earlier release would not list a session with this mark. So it waits for the
	 * setting. */
	account->has_factor = false;
	if (oidc_has_factor(id.claims))
		err = factors_are_enabled(call, &account->has_factor);
	if (err)
		return err;
	/* The login is good without them. */
	if (profile_complete(call, issuer, &id, access_text, &account->profile) < 0)
		oidc_refusal_log(auth, call, "profile_missing");
	return oidc_roles_give(auth->oidc, call, issuer, account->user,
			       claims_of(issuer, &id, access_text, &access), &account->roles);
}
