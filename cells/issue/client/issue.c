#include "issue.h"

#include <issue.cell.h>
#include <string.h>

const char *auth_user(const struct cell_call *call) __asm__("cell_auth_user");

int cell_issue_hash(struct cell_call *call, const char *password, const char **ret_hash)
{
	struct issue_hashed hashed;
	int err = issue_issuer_hash(call, &(struct issue_password){ .password = password },
				    &hashed);

	if (!err)
		*ret_hash = hashed.hash;
	return err;
}

int cell_issue_verify(struct cell_call *call, const char *name, const char *password,
		      const char *hash)
{
	const struct issue_guess guess = { .name = name, .password = password, .hash = hash };

	return issue_issuer_verify(call, &guess);
}

int cell_issue_token(struct cell_call *call, const char *subject, const char *const *grants,
		     uint32_t life_s, const char **ret_token)
{
	struct issue_order order = { .subject = subject, .grants = grants, .life_s = life_s };
	struct issue_token token;
	int err;

	while (grants && grants[order.n_grants])
		order.n_grants++;
	err = issue_issuer_issue(call, &order, &token);
	if (!err)
		*ret_token = token.token;
	return err;
}

int cell_issue_revoke(struct cell_call *call, const char *subject)
{
	return issue_issuer_revoke(call, &(struct issue_subject){ .subject = subject });
}

const char *cell_issue_subject(const struct cell_call *call, const char *cell)
{
	const char *user = auth_user(call);
	size_t len = strlen(cell);

	return user && strncmp(user, cell, len) == 0 && user[len] == ':' ? user + len + 1
									 : NULL;
}
