#include "credential.h"

#include "jose/jose.h"
#include "token.h"

#include <cell/cell.h>
#include <string.h>

static int refuse(struct cell_call *call)
{
	return cell_refuse(call, CELL_UNAUTHENTICATED, "the credential is unknown");
}

static int jwt_check(struct auth *auth, struct cell_call *call, const char *text,
		     struct identity *ret_who)
{
	cell_cleanup(jose_token_deinit) struct jose_token token = { 0 };
	int err = jose_token_parse(&token, text, cell_error_slot(call));

	if (err)
		return err;
	err = token_check(auth, call, &token, ret_who);
	return err || !*ret_who->session ? err : refuse(call);
}

int credential_check(struct auth *auth, struct cell_call *call, const char *bearer,
		     const char *, struct identity *ret_who)
{
	return strchr(bearer, '.') ? jwt_check(auth, call, bearer, ret_who) : refuse(call);
}

int credential_assume(struct auth *, struct cell_call *call, const char *user,
		      struct identity *ret_who)
{
	/* Others keep these users, so we know neither them nor their grants. */
	if (!strchr(user, ':'))
		return cell_refuse(call, CELL_NOT_FOUND, "there is no user '%s'", user);
	*ret_who = (struct identity){ .user = user, .session = "" };
	return 0;
}
