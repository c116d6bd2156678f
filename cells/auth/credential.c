#include "credential.h"

#include "factor/factor.h"
#include "issue.h"
#include "jose/jose.h"
#include "oidc/oidc.h"
#include "restored.h"
#include "token.h"
#include "users/users.h"

#include <cell/cell.h>
#include <string.h>

/* A token without a session is of an application's user, who has given no factor. */
static int own_token_check(struct auth *auth, struct cell_call *call,
			   const struct jose_token *token, struct identity *who)
{
	struct grants grants;
	int err = token_check(auth, call, token, who);

	if (err)
		return err;
	if (*who->session)
		return users_session_check(call, who);
	err = issue_grants_limit(auth, call, who);
	if (err)
		return err;
	grants = (struct grants){ who->n_grants, who->grants };
	err = grants_withhold(call, &grants, &who->withheld);
	who->n_grants = grants.n;
	who->grants = grants.items;
	return err;
}

static int jwt_check(struct auth *auth, struct cell_call *call, const char *text,
		     struct identity *ret_who)
{
	cell_cleanup(jose_token_deinit) struct jose_token token = { 0 };
	int err = jose_token_parse(&token, text, cell_error_slot(call));

	if (!err && strcmp(token.issuer, auth->conf.issuer) != 0)
		err = oidc_token_check(auth, call, &token, ret_who);
	else if (!err)
		err = own_token_check(auth, call, &token, ret_who);
	if (err == CELL_UNAUTHENTICATED)
		oidc_refusal_log(auth, call, "token_refused");
	return err;
}

int credential_check(struct auth *auth, struct cell_call *call, const char *bearer,
		     const char *cookie, struct identity *ret_who)
{
	if (strchr(bearer, '.'))
		return jwt_check(auth, call, bearer, ret_who);
	return restored_apply(auth, call)
		       ?: users_secret_check(call, bearer, cookie, ret_who);
}

int credential_assume(struct auth *, struct cell_call *call, const char *user,
		      struct identity *ret_who)
{
	if (!strchr(user, ':'))
		return users_assume(call, user, ret_who);
	/* Others keep these users, so we know neither them nor their grants. */
	*ret_who = (struct identity){ .user = user, .session = "" };
	return 0;
}
