/* Whom a session, a key or a name stands for. */
#include "inside.h"

#include "../factor/factor.h"

#include <cell/internal/text.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * An earlier release would let a user in without the second factor. So the row of such a user
 * says "disabled", and one of these words before the hash has the true state.
 */
#define WITH_FACTOR          "factor:"
#define WITH_FACTOR_DISABLED "factor-disabled:"

int users_open(struct auth *auth, struct cell_call *call)
{
	auth->users = calloc(1, sizeof *auth->users);
	if (!auth->users)
		return out_of_memory(call);
	randombytes_buf(auth->users->brake.key, sizeof auth->users->brake.key);
	return cell_serve(call, &auth_service, &admin_handlers, auth)
		       ?: holder_serve(auth, call)
		       ?: cell_serve(call, &auth_login_service, &login_handlers, auth);
}

void users_close(struct auth *auth)
{
	free(auth->users);
}

const char *name_normalize(struct cell_call *call, const char *name)
{
	return strlen(name) > 4 * USER_NAME_MAX_BYTES
		       ? name
		       : text_normalize(cell_arena(call), name);
}

void change_log(const char *event, const char *name, struct grants grants)
{
	char shown[4 * USER_NAME_MAX_BYTES], list[512] = "";
	size_t len = 0;

	for (size_t i = 0; i < grants.n && len < sizeof list; i++)
		len += (size_t)snprintf(list + len, sizeof list - len, "%s%s",
					i ? "," : " grants=", grants.items[i]);
	cell_log(CELL_LOG_INFO, "users", event, "name=\"%s\"%s%s",
		 cell_log_quote(shown, sizeof shown, name), list,
		 len < sizeof list ? "" : "...");
}

int user_open(struct cell_call *call, struct user_row *user)
{
	const char *hash;
	int err = account_open(call, user->hash, &user->hash);

	if (err)
		return err;
	hash = text_after(user->hash, WITH_FACTOR)
		       ?: text_after(user->hash, WITH_FACTOR_DISABLED);
	user->has_factor = hash != NULL;
	if (!hash)
		return 0;
	user->is_disabled = starts_with(user->hash, WITH_FACTOR_DISABLED);
	user->hash = hash;
	return 0;
}

int user_get(struct cell_call *call, const char *name, struct user_row *ret_user)
{
	const struct user_row key = { .name = name_normalize(call, name) };
	struct user_row user;
	int err = CELL_NOT_FOUND;

	if (!key.name)
		return out_of_memory(call);
	if (user_name_check(key.name, NULL) == 0)
		err = cell_table_get(call, &user_table, 0, &key, &user);
	if (!err)
		err = user_open(call, &user);
	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, err,
				   "there is no user '%s'; `cell auth users` lists them",
				   name);
	if (!err)
		*ret_user = user;
	return err;
}

int user_put(struct cell_call *call, struct user_row user)
{
	if (user.has_factor) {
		user.hash = cell_arena_printf(cell_arena(call), "%s%s",
					      user.is_disabled ? WITH_FACTOR_DISABLED
							       : WITH_FACTOR,
					      user.hash);
		user.is_disabled = true;
	}
	if (!user.hash)
		return out_of_memory(call);
	return account_seal(call, user.name, user.hash, &user.hash)
		       ?: cell_table_put(call, &user_table, &user);
}

int user_insert(struct cell_call *call, struct user_row user)
{
	struct user_row other;
	int err = cell_table_get(call, &user_table, 0, &user, &other);

	if (!err)
		return cell_refuse(call, CELL_ALREADY_EXISTS, "the name is taken");
	if (err != CELL_NOT_FOUND)
		return err;
	return account_renew(call, user.name) ?: user_put(call, user);
}

int grants_expand(struct cell_call *call, struct grants *grants)
{
	const struct grants given = *grants;

	for (size_t i = 0; i < given.n; i++) {
		struct role_row role = { .name = given.items[i] };
		int err = cell_table_get(call, &role_table, 0, &role, &role);

		if (err && err != CELL_NOT_FOUND)
			return err;
		if (!err && !grants_add(grants, role.may, role.n_may, cell_arena(call)))
			return out_of_memory(call);
	}
	if (grants->n > GRANTS_MAX)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "a user would have %zu roles and permissions, limit %d",
				   grants->n, GRANTS_MAX);
	return 0;
}

/* A key with grants of its own has only those that its user has, too. */
static int grants_narrow(struct cell_call *call, struct grants *grants, struct grants own)
{
	int err = grants_expand(call, &own);

	if (!err && !grants_filter(grants, own.items, own.n, true, cell_arena(call)))
		return out_of_memory(call);
	return err;
}

int identity_of(struct cell_call *call, const struct session_row *session,
		struct identity *ret_who)
{
	const struct grants own = { session->n_grants, session->grants };
	const bool is_ours = !strchr(session->user, ':');
	struct user_row user = { 0 };
	struct withheld withheld = { 0 };
	struct profile profile;
	int err = is_ours ? user_get(call, session->user, &user) : 0;
	struct grants grants = is_ours ? (struct grants){ user.n_roles, user.roles } : own;

	if (err == CELL_NOT_FOUND || user.is_disabled)
		return cell_refuse(call, CELL_UNAUTHENTICATED, "the user is disabled");
	if (!err)
		err = grants_in_force(call, &grants,
				      user.has_factor || session->kind & SESSION_MFA,
				      &withheld);
	if (!err && is_ours && own.n)
		err = grants_narrow(call, &grants, own);
	err = err ?: session_profile_get(call, session, &profile);
	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, CELL_UNAUTHENTICATED, "the user is forgotten");
	if (!err)
		*ret_who = (struct identity){ .user = session->user,
					      .session = session->id,
					      .n_grants = grants.n,
					      .grants = grants.items,
					      .profile = profile,
					      .withheld = withheld,
					      .ends = session->expires };
	return err;
}

int users_secret_check(struct cell_call *call, const char *bearer, const char *cookie,
		       struct identity *ret_who)
{
	struct session_row session;

	return session_find(call, *bearer ? SECRET_KEY : SECRET_COOKIE,
			    *bearer ? bearer : cookie, &session)
		       ?: identity_of(call, &session, ret_who);
}

int users_session_check(struct cell_call *call, struct identity *who)
{
	const cell_time token_ends = who->ends;
	struct session_row session;
	int err = session_get(call, who->session, SESSION_LOGIN, &session)
			  ?: identity_of(call, &session, who);

	if (!err && token_ends < who->ends)
		who->ends = token_ends;
	return err;
}

int users_assume(struct cell_call *call, const char *name, struct identity *ret_who)
{
	struct user_row user;
	int err = user_find(call, name, &user);

	if (!err && user.is_disabled)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "'%s' is disabled; `cell auth enable %s` undoes that",
				   name, name);
	return err
		       ?: identity_of(call,
				      &(struct session_row){ .id = "", .user = user.name },
				      ret_who);
}
