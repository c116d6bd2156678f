/* The service Login of proto/auth.proto: the routes below /auth. */
#include "inside.h"

#include "../credential.h"
#include "../factor/factor.h"
#include "../signup/signup.h"
#include "../token.h"

#include <sodium.h>
#include <string.h>

/* An access token for SESSION, which ends no later than that, and the text of REFRESH. */
static int tokens_make(struct auth *auth, struct cell_call *call,
		       const struct session_row *session, const struct secret *refresh,
		       struct auth_tokens *out)
{
	const struct identity who = { .user = session->user, .session = session->id };
	const int64_t left_s = (session->expires - cell_time_now()) / CELL_TIME_SECOND;
	int64_t life_s = (int64_t)auth->conf.token_life_ms / 1000;

	if (life_s > left_s)
		life_s = left_s > 1 ? left_s : 1;
	*out = (struct auth_tokens){
		.token_type = "Bearer",
		.expires_in = (uint32_t)life_s,
		.refresh_token = cell_arena_strdup(cell_arena(call), refresh->text),
		.cache_control = NO_STORE,
	};
	if (!out->refresh_token)
		return out_of_memory(call);
	return token_sign(auth, call, &who, (uint64_t)life_s * 1000, &out->access_token);
}

int session_open(struct auth *auth, struct cell_call *call, const struct user_row *user,
		 const struct auth_login_request *in, struct auth_tokens *out)
{
	const uint64_t life_ms = auth->conf.session_life_ms;
	const struct secret refresh = secret_draw(SECRET_REFRESH, NULL);
	const struct secret cookie = secret_draw(SECRET_COOKIE, &refresh);
	struct session_row session =
		session_row_of(&refresh, SESSION_LOGIN, user->name, life_ms);
	int err = tokens_make(auth, call, &session, &refresh, out);

	session.label = in->address;
	if (!err && !*in->grant_type) {
		memcpy(session.cookie_hash, cookie.hash, sizeof cookie.hash);
		out->set_cookie = cookie_header(call, cookie.text, life_ms, in->scheme);
		err = out->set_cookie ? 0 : out_of_memory(call);
	}
	return err ?: session_begin(auth, call, &session, user);
}

/*
 * Fill in *USER from EMAIL, unless the exact name has found one. All spellings of an address
 * share one COUNTER. This reads two rows whether the address has a user or not.
 */
static int email_resolve(struct cell_call *call, const char *email, struct user_row *user,
			 struct guess_counter *counter)
{
	struct user_row owner = { .name = email, .hash = "" };
	int err = email_owner(call, email, &owner.name);
	const bool has_owner = !err;

	if (!err || err == CELL_NOT_FOUND)
		err = cell_table_get(call, &user_table, 0, &owner, &owner);
	if (!err)
		err = user_open(call, &owner);
	if (err)
		owner.hash = "";
	if (has_owner && !user->name)
		*user = owner;
	*counter = (struct guess_counter){ .name = email,
					   .hash = owner.hash,
					   .user = user->name };
	return err;
}

/* An unknown or disabled user takes the same steps as a wrong password. */
int password_grant(struct auth *auth, struct cell_call *call,
		   const struct auth_login_request *in, struct auth_tokens *out)
{
	const char *name = name_normalize(call, in->username);
	struct user_row user = { .hash = "" };
	char email[PROFILE_EMAIL_MAX + 1];
	struct guess_counter counter;
	int err;

	if (!*in->username || !*in->password)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a login needs a username and a password");
	err = name ? user_get(call, name, &user) : out_of_memory(call);
	counter = (struct guess_counter){ .name = name, .hash = user.hash, .user = name };
	if ((!err || err == CELL_NOT_FOUND) && email_fold(email, name))
		err = email_resolve(call, email, &user, &counter);
	if (err && err != CELL_NOT_FOUND)
		return store_blame(auth, err);
	return guess_judge_counted(auth, call, counter, in->address, in->password,
				   user.is_disabled ? "" : user.hash)
		       ?: factor_prove(auth, call, &user, in->code)
		       ?: session_open(auth, call, &user, in, out);
}

struct rotation {
	struct secret old, new;
	uint64_t grace_ms;
	bool is_reuse;
};

/*
 * Two tabs may send one token together. The loser is refused, but that is no sign of a thief.
 * So a used token gets a row for the time of grace, which every node sees.
 */
static int rotate(struct cell_call *call, void *userdata)
{
	struct rotation *rotation = userdata;
	struct session_row spent =
		session_row_of(&rotation->old, SESSION_SPENT, "", rotation->grace_ms);
	char spent_id[2 * sizeof rotation->old.hash + 1];
	struct session_row session;
	int err = session_get(call, rotation->old.id, SESSION_LOGIN, &session);

	if (err)
		return err;
	spent.id = sodium_bin2hex(spent_id, sizeof spent_id, spent.hash, sizeof spent.hash);
	rotation->is_reuse = !secret_matches(&rotation->old, session.hash);
	if (rotation->is_reuse) {
		err = cell_table_get(call, &session_table, 0, &spent, &spent);
		if (!err)
			return cell_refuse(
				call, CELL_UNAUTHENTICATED,
				"the refresh token has just been used; take its successor");
		return err == CELL_NOT_FOUND ? 0 : err;
	}
	memcpy(session.hash, rotation->new.hash, sizeof session.hash);
	err = cell_table_put(call, &session_table, &session);
	return err || !rotation->grace_ms ? err
					  : cell_table_put(call, &session_table, &spent);
}

/* We cannot tell the thief from the user, so both must log in again. */
static int reuse_refuse(struct auth *auth, struct cell_call *call,
			const struct session_row *session, const char *address)
{
	char user[256], from[64];

	cell_log(CELL_LOG_WARN, "users", "refresh_reused", "user=%s session=%s from=%s",
		 cell_log_quote(user, sizeof user, session->user), session->id,
		 cell_log_quote(from, sizeof from, address));
	return session_end(auth, call, session)
		       ?: cell_refuse(
				  call, CELL_UNAUTHENTICATED,
				  "the refresh token was used before; the session has ended");
}

static int refresh_grant(struct auth *auth, struct cell_call *call,
			 const struct auth_login_request *in, struct auth_tokens *out)
{
	struct rotation rotation = { .grace_ms = auth->conf.refresh_grace_ms };
	struct session_row session;
	struct identity who;
	int err;

	if (!*in->refresh_token)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "refresh_token is missing");
	if (!secret_parse(&rotation.old, SECRET_REFRESH, in->refresh_token))
		return cell_refuse(call, CELL_UNAUTHENTICATED, "this is no refresh token");
	rotation.new = secret_draw(SECRET_REFRESH, &rotation.old);
	err = session_get(call, rotation.old.id, SESSION_LOGIN, &session);
	err = err ?: identity_of(call, &session, &who);
	/* The commit comes last, so that an earlier failure leaves the old token good. */
	err = err ?: tokens_make(auth, call, &session, &rotation.new, out);
	err = err ?: cell_atomically(call, rotate, &rotation);
	return err ?: rotation.is_reuse ? reuse_refuse(auth, call, &session, in->address) : 0;
}

/* USUAL is the route's grant_type. */
static int tokens_grant(struct auth *auth, struct cell_call *call, const char *usual,
			const struct auth_login_request *in, struct auth_tokens *out)
{
	const char *type = *in->grant_type ? in->grant_type : usual;
	int err = caller_must_be_door(auth, call);

	if (err)
		return err;
	if (strcmp(type, "password") == 0)
		return password_grant(auth, call, in, out);
	if (strcmp(type, "refresh_token") == 0)
		return refresh_grant(auth, call, in, out);
	return cell_refuse(call, CELL_INVALID_ARGUMENT,
			   "grant_type must be password or refresh_token");
}

static int login(struct cell_call *call, void *self, const struct auth_login_request *in,
		 struct auth_tokens *out)
{
	return tokens_grant(self, call, "password", in, out);
}

static int refresh(struct cell_call *call, void *self, const struct auth_login_request *in,
		   struct auth_tokens *out)
{
	return tokens_grant(self, call, "refresh_token", in, out);
}

/*
 * Find the user in the request's headers. The first one counts, as at the front door.
 * API_KEY is NULL if the route does not read that header.
 */
static int caller_find(struct auth *auth, struct cell_call *call, const char *authorization,
		       const char *api_key, const char *cookie, struct identity *ret_who)
{
	const char *bearer = bearer_of(authorization) ?: api_key ?: "";
	int err;

	if (!*bearer && !*cookie)
		return cell_refuse(call, CELL_UNAUTHENTICATED, "this needs %s",
				   api_key ? "a token, an API key or a login"
					   : "the cookie or the access token of a login");
	err = credential_check(auth, call, bearer, cookie, ret_who);
	/* The front door's words. A token's exact fault is in the log. */
	if (err == CELL_UNAUTHENTICATED)
		return cell_refuse(call, err, "the credential is wrong, expired or revoked");
	return err;
}

static int login_end(struct auth *auth, struct cell_call *call, const char *id)
{
	struct session_row session;
	int err = session_get(call, id, SESSION_LOGIN, &session);

	return err == CELL_UNAUTHENTICATED ? 0 : err ?: session_end(auth, call, &session);
}

static int bearer_logout(struct auth *auth, struct cell_call *call, const char *authorization)
{
	struct session_row session;
	struct identity who;
	int err = caller_find(auth, call, authorization, NULL, "", &who);

	if (err)
		return err;
	err = session_get(call, who.session, SESSION_LOGIN, &session);
	if (err == CELL_UNAUTHENTICATED)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this credential is not from /auth/login");
	return err ?: session_end(auth, call, &session);
}

static int logout(struct cell_call *call, void *self, const struct auth_logout_request *in,
		  struct auth_farewell *out)
{
	const bool has_secret = *in->refresh_token || *in->cookie;
	struct secret secret;
	int err = caller_must_be_door(self, call);

	if (!err && *in->refresh_token)
		err = secret_parse(&secret, SECRET_REFRESH, in->refresh_token)
			      ? login_end(self, call, secret.id)
			      : cell_refuse(call, CELL_INVALID_ARGUMENT,
					    "this is no refresh token");
	if (!err && secret_parse(&secret, SECRET_COOKIE, in->cookie))
		err = login_end(self, call, secret.id);
	if (!err && (*in->authorization || !has_secret)) {
		err = bearer_logout(self, call, in->authorization);
		/* The token may have expired, or be of the session that has just ended. */
		if (has_secret &&
		    (err == CELL_UNAUTHENTICATED || err == CELL_FAILED_PRECONDITION))
			err = 0;
	}
	if (!err && *in->cookie && !(out->set_cookie = cookie_header(call, "", 0, "")))
		return out_of_memory(call);
	return err;
}

static int me(struct cell_call *call, void *self, const struct auth_me_request *in,
	      struct auth_identity *out)
{
	struct identity who;
	int err = caller_must_be_door(self, call)
			  ?: caller_find(self, call, in->authorization, in->api_key,
					 in->cookie, &who);

	if (!err)
		err = program_roles_check(call, &who);
	if (err)
		return err;
	if (!profile_clean(&who.profile, cell_arena(call)))
		return out_of_memory(call);
	*out = (struct auth_identity){ .user = who.user,
				       .has_name = *who.profile.name,
				       .name = who.profile.name,
				       .has_email = *who.profile.email,
				       .email = who.profile.email,
				       .n_grants = who.n_grants,
				       .grants = who.grants,
				       .has_needs_factor = who.withheld.needs_factor,
				       .needs_factor = who.withheld.needs_factor,
				       .cache_control = NO_STORE };
	return 0;
}

int own_user_find(struct auth *auth, struct cell_call *call, const char *authorization,
		  const char *cookie, struct identity *ret_who, struct user_row *ret_user)
{
	struct session_row session;
	int err = caller_must_be_door(auth, call)
			  ?: caller_find(auth, call, authorization, NULL, cookie, ret_who);

	if (err)
		return err;
	if (strchr(ret_who->user, ':'))
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this user's account is kept elsewhere");
	err = session_get(call, ret_who->session, SESSION_LOGIN, &session);
	if (err == CELL_UNAUTHENTICATED)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this credential is not from /auth/login");
	return err ?: user_get(call, ret_who->user, ret_user);
}

int password_confirm(struct auth *auth, struct cell_call *call, const struct user_row *user,
		     const char *address, const char *password)
{
	int err = guess_judge(auth, call, user->name, address, password, user->hash);

	/* 401 would tell the client that its session has ended. */
	if (err == CELL_UNAUTHENTICATED)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "the present password is wrong");
	return err;
}

static int change_password(struct cell_call *call, void *self,
			   const struct auth_password_change *in, struct auth_done *)
{
	struct account_change change;
	struct user_row user;
	struct identity who;
	int err =
		caller_must_be_door(self, call)
			?: caller_find(self, call, in->authorization, NULL, in->cookie, &who);

	if (!err && strchr(who.user, ':'))
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this user's password is kept elsewhere");
	err = err ?: new_password_judge(call, in->new_password);
	err = err ?: user_get(call, who.user, &user);
	if (err)
		return err;
	err = password_confirm(self, call, &user, in->address, in->password);
	change = (struct account_change){ .name = user.name,
					  .old_hash = user.hash,
					  .spared = who.session };
	err = err ?: new_password_hash(self, call, in->new_password, &change.hash);
	return err ?: account_change(self, call, &change);
}

static int reset(struct cell_call *call, void *self, const struct auth_reset_request *in,
		 struct auth_done *)
{
	struct account_change change = { .reset = in->token };
	struct session_row session;
	int err = caller_must_be_door(self, call)
			  ?: session_find(call, SECRET_RESET, in->token, &session);

	if (err)
		return err;
	change.name = session.user;
	return new_password_hash(self, call, in->new_password, &change.hash)
		       ?: account_change(self, call, &change);
}

static int remove_account(struct cell_call *call, void *self,
			  const struct auth_account_removal *in, struct auth_done *)
{
	struct account_change change = { .is_removal = true };
	struct user_row user;
	struct identity who;
	int err = caller_must_be_door(self, call);

	if (err)
		return err;
	err = caller_find(self, call, in->authorization, NULL, in->cookie, &who);
	if (err)
		return err;
	if (!signup_made_name(who.user))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the site's owner can remove this account");
	err = signup_must_allow_removal(call) ?: user_get(call, who.user, &user);
	if (err)
		return err;
	err = password_confirm(self, call, &user, in->address, in->password);
	if (err)
		return err;
	change.name = user.name;
	change.old_hash = user.hash;
	return account_change(self, call, &change);
}

const struct auth_login_handlers login_handlers = {
	.login = login,
	.refresh = refresh,
	.logout = logout,
	.me = me,
	.change_password = change_password,
	.reset = reset,
	.remove_account = remove_account,
};
