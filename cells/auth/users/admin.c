/* The service Auth of proto/auth.proto, in its order. */
#include "inside.h"

#include "../token.h"

#include "../factor/factor.h"
#include "../review.h"
#include "../revoke.h"

#include <cell/internal/text.h>

#define LABEL_MAX_BYTES 128
#define KEY_LIFE_MAX_MS (UINT64_C(36500) * 24 * 3600 * 1000)

/* The N texts of LIST, checked and sorted. */
static int grants_read(struct cell_call *call, const char *const *list, size_t n,
		       struct grants *ret_grants)
{
	int err = grants_check(list, n, cell_error_slot(call));

	*ret_grants = (struct grants){ 0 };
	return err
		       ?: grants_add(ret_grants, list, n, cell_arena(call))
			  ? 0
			  : out_of_memory(call);
}

/* All rows of TABLE, or those whose KEY begins as that of ROW. */
static struct cell_cursor rows_open(struct cell_call *call, const struct cell_table *table,
				    unsigned key, const void *row, bool is_all)
{
	return cell_table_scan(call, table,
			       &(struct cell_scan){ .key = key,
						    .from = row,
						    .n_from = !is_all,
						    .to = row,
						    .n_to = !is_all });
}

/* ---- users ---- */

static struct auth_user user_show(const struct user_row *user)
{
	return (struct auth_user){ .name = user->name,
				   .n_grants = user->n_roles,
				   .grants = user->roles,
				   .has_password = *user->hash,
				   .has_factor = user->has_factor,
				   .disabled = user->is_disabled,
				   .created_ms = (uint64_t)user->created / 1000 };
}

/* A name wins at a login, so it must not hide another user's address. */
static int user_create(struct cell_call *call, void *userdata)
{
	const struct user_row *user = userdata;
	char email[PROFILE_EMAIL_MAX + 1];
	enum sealing sealing;
	const char *owner;
	int err;

	if (!email_fold(email, user->name))
		return user_insert(call, *user);
	err = sealing_get(call, &sealing);
	if (err)
		return err;
	if (sealing != SEALING_OFF)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"no forget erases a user's name, so it may not be an address; choose another, and set the address with `cell auth email`");
	err = email_owner(call, email, &owner);
	if (err == CELL_NOT_FOUND)
		return user_insert(call, *user);
	return err ?: CELL_ALREADY_EXISTS;
}

static int add_user(struct cell_call *call, void *self, const struct auth_new_user *in,
		    struct auth_user *out)
{
	struct user_row user = { .name = name_normalize(call, in->name),
				 .hash = "",
				 .created = cell_time_now() };
	struct grants roles;
	int err = user.name ? caller_must_be_owner(self, call) : out_of_memory(call);

	err = err ?: user_name_check(user.name, cell_error_slot(call));
	err = err ?: grants_read(call, in->grants, in->n_grants, &roles);
	if (err)
		return err;
	user.n_roles = roles.n;
	user.roles = roles.items;
	err = grants_expand(call, &roles);
	if (!err && in->has_password)
		err = new_password_hash(self, call, in->password, &user.hash);
	*out = user_show(&user);
	err = err ?: cell_atomically(call, user_create, &user);
	if (err == CELL_ALREADY_EXISTS)
		return cell_refuse(call, err, "there is a user '%s' already", user.name);
	if (!err)
		change_log("user_added", user.name,
			   (struct grants){ user.n_roles, user.roles });
	return err;
}

static int account_answer(struct auth *auth, struct cell_call *call,
			  struct account_change change, struct auth_outcome *out)
{
	struct user_row user;
	int err = user_find(call, change.name, &user);

	if (err)
		return err;
	change.name = user.name;
	err = account_change(auth, call, &change);
	*out = change.outcome;
	return err;
}

static int remove_user(struct cell_call *call, void *self, const struct auth_name *in,
		       struct auth_outcome *out)
{
	const struct account_change change = { .name = in->name, .is_removal = true };

	return caller_must_be_owner(self, call) ?: account_answer(self, call, change, out);
}

static int change_user(struct cell_call *call, void *self, const struct auth_user_change *in,
		       struct auth_outcome *out)
{
	struct account_change change = { .name = in->name,
					 .email = in->has_email ? in->email : NULL,
					 .is_disabled =
						 in->has_disabled ? &in->disabled : NULL };
	int err = caller_must_be_owner(self, call);

	err = err ?: grants_read(call, in->grant, in->n_grant, &change.granted);
	err = err ?: grants_read(call, in->withdraw, in->n_withdraw, &change.withdrawn);
	if (!err && in->has_password)
		err = new_password_hash(self, call, in->password, &change.hash);
	return err ?: account_answer(self, call, change, out);
}

/* PROFILE may be NULL. It leaves out a forgotten user, whose rows a restore has brought back.
 */
static int user_send(struct cell_call *call, struct user_row user,
		     const struct profile_row *profile, struct auth_user_sink *out)
{
	struct profile_row opened = { .email = "", .display_name = "" };
	struct auth_user shown;
	int err;

	if (profile)
		opened = *profile;
	err = user_open(call, &user) ?: profile_open(call, &opened);
	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	shown = user_show(&user);
	shown.email = opened.email;
	shown.display_name = opened.display_name;
	return auth_user_send(out, &shown);
}

/* Both cursors go by the bytes of the user's name, so one pass joins them. */
static int users_send(struct cell_cursor *users, struct cell_cursor *profiles,
		      struct auth_user_sink *out)
{
	const struct profile_row *profile = cell_cursor_next(profiles);
	const struct user_row *user;
	int err = 0;

	while (!err && (user = cell_cursor_next(users))) {
		struct cell_arena_mark mark;
		bool has_profile;

		while (profile && strcmp(profile->user, user->name) < 0)
			profile = cell_cursor_next(profiles);
		has_profile = profile && strcmp(profile->user, user->name) == 0;
		mark = cell_mark(users->call);
		err = user_send(users->call, *user, has_profile ? profile : NULL, out);
		cell_rewind(users->call, mark);
	}
	return err;
}

static int list_users(struct cell_call *call, void *self, const struct auth_name *in,
		      struct auth_user_sink *out)
{
	struct user_row user = { 0 };
	struct cell_cursor rows, profiles;
	int err = caller_must_be_owner(self, call)
			  ?: *in->name ? user_find(call, in->name, &user)
				       : 0;

	if (err)
		return err;
	rows = rows_open(call, &user_table, 0, &user, !*in->name);
	profiles = rows_open(call, &profile_table, 0,
			     &(struct profile_row){ .user = user.name }, !*in->name);
	err = users_send(&rows, &profiles, out);
	err = cell_cursor_end(&profiles) ?: err;
	return cell_cursor_end(&rows) ?: err;
}

/* ---- roles ---- */

struct role_change {
	struct role_row role;
	bool is_removal;
	struct auth_outcome *outcome;
};

static int role_get(struct cell_call *call, const char *name, struct role_row *ret_role)
{
	int err = grants_check(&name, 1, cell_error_slot(call))
			  ?: cell_table_get(call, &role_table, 0,
					    &(struct role_row){ .name = name }, ret_role);

	if (err == CELL_NOT_FOUND)
		return cell_refuse(
			call, err,
			"`cell auth role` has set no role '%s'; `cell describe CELL` "
			"shows those that a program declares",
			name);
	return err;
}

static int role_apply(struct cell_call *call, void *userdata)
{
	const struct role_change *change = userdata;
	const struct role_row *role = &change->role;
	struct role_row old = { 0 };
	int err = role_get(call, role->name, &old);

	if (err && (err != CELL_NOT_FOUND || change->is_removal))
		return err;
	change->outcome->changed =
		err || change->is_removal ||
		!grants_are_equal((struct grants){ old.n_may, old.may },
				  (struct grants){ role->n_may, role->may });
	if (!change->outcome->changed)
		return 0;
	return (change->is_removal ? cell_table_delete : cell_table_put)(call, &role_table,
									 role);
}

/* The users of issuers have roles, too, and no table lists them. So all tickets end. */
static int role_change(struct auth *auth, struct cell_call *call, struct role_change change)
{
	int err = cell_atomically(call, role_apply, &change);

	if (!err && change.outcome->changed)
		change_log(change.is_removal ? "role_removed" : "role_set", change.role.name,
			   (struct grants){ change.role.n_may, change.role.may });
	return change.outcome->changed ? tickets_end(auth, call, err, "", "") : err;
}

static int set_role(struct cell_call *call, void *self, const struct auth_role_grants *in,
		    struct auth_outcome *out)
{
	struct grants may;
	int err = caller_must_be_owner(self, call)
			  ?: grants_read(call, in->may, in->n_may, &may);

	if (!err && may.n == GRANTS_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a role has at most %d permissions", GRANTS_MAX - 1);
	return err
		       ?: role_change(self, call,
				      (struct role_change){
					      { in->name, may.n, may.items }, false, out });
}

static int remove_role(struct cell_call *call, void *self, const struct auth_name *in,
		       struct auth_outcome *out)
{
	return caller_must_be_owner(self, call)
		       ?: role_change(self, call,
				      (struct role_change){
					      { .name = in->name }, true, out });
}

static int list_roles(struct cell_call *call, void *self, const struct auth_name *in,
		      struct auth_role_grants_sink *out)
{
	struct role_row role = { 0 };
	const struct role_row *row;
	struct cell_cursor rows;
	int err = caller_must_be_owner(self, call)
			  ?: *in->name ? role_get(call, in->name, &role)
				       : 0;

	if (err)
		return err;
	rows = rows_open(call, &role_table, 0, &role, !*in->name);
	while (!err && (row = cell_cursor_next(&rows)))
		err = auth_role_grants_send(out,
					    &(struct auth_role_grants){ .name = row->name,
									.n_may = row->n_may,
									.may = row->may });
	return cell_cursor_end(&rows) ?: err;
}

/* ---- keys and sessions ---- */

static int key_check(struct cell_call *call, const struct session_row *key,
		     const struct user_row *user)
{
	struct grants has = { user->n_roles, user->roles };
	struct session_row *keys;
	size_t n = 0;
	int err = grants_expand(call, &has);

	for (size_t i = 0; !err && i < key->n_grants; i++)
		if (!strings_have(has.items, has.n, key->grants[i]))
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"the user lacks '%s'; if a program's auth::role gives it, name that "
				"role, or first run `cell auth role ROLE %s`",
				key->grants[i], key->grants[i]);
	err = err ?: sessions_list(call, user->name, SESSION_KEY, &keys, &n);
	if (n >= SESSIONS_MAX)
		return cell_refuse(
			call, CELL_RESOURCE_EXHAUSTED,
			"a user has at most %d keys; `cell auth revoke ID` ends one",
			SESSIONS_MAX);
	return err;
}

static int secret_insert(struct cell_call *call, void *userdata)
{
	struct session_row session = *(struct session_row *)userdata;
	struct user_row user;
	int err = user_get(call, session.user, &user);

	if (err)
		return err;
	if (user.is_disabled)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "'%s' is disabled; `cell auth enable %s` undoes that",
				   user.name, user.name);
	err = session.kind == SESSION_KEY ? key_check(call, &session, &user)
					  : sessions_delete(call, user.name, SESSION_RESET,
							    NULL, &(uint32_t){ 0 });
	return err ?: session_put(call, session);
}

static int secret_add(struct cell_call *call, const struct secret *secret,
		      struct session_row *session, struct auth_secret *out)
{
	struct user_row user;
	int err = user_find(call, session->user, &user);

	if (err)
		return err;
	session->user = user.name;
	*out = (struct auth_secret){ .id = cell_arena_strdup(cell_arena(call), secret->id),
				     .token = cell_arena_strdup(cell_arena(call),
								secret->text),
				     .expires_ms = (uint64_t)session->expires / 1000 };
	err = out->id && out->token ? cell_atomically(call, secret_insert, session)
				    : out_of_memory(call);
	if (!err)
		change_log(session->kind == SESSION_KEY ? "key_added" : "reset_added",
			   session->user,
			   (struct grants){ session->n_grants, session->grants });
	return err;
}

static int add_key(struct cell_call *call, void *self, const struct auth_new_key *in,
		   struct auth_secret *out)
{
	const struct secret secret = secret_draw(SECRET_KEY, NULL);
	struct session_row key;
	struct grants grants;
	int err = caller_must_be_owner(self, call)
			  ?: grants_read(call, in->grants, in->n_grants, &grants);

	if (err)
		return err;
	if (strlen(in->label) > LABEL_MAX_BYTES || in->life_ms > KEY_LIFE_MAX_MS)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"a key's label has at most %d bytes, and its life 100 years",
			LABEL_MAX_BYTES);
	key = session_row_of(&secret, SESSION_KEY, in->user, in->life_ms);
	key.label = in->label;
	key.n_grants = grants.n;
	key.grants = grants.items;
	return secret_add(call, &secret, &key, out);
}

static int add_reset(struct cell_call *call, void *self, const struct auth_name *in,
		     struct auth_secret *out)
{
	const struct auth *auth = self;
	const struct secret secret = secret_draw(SECRET_RESET, NULL);
	struct session_row reset =
		session_row_of(&secret, SESSION_RESET, in->name, auth->conf.reset_life_ms);

	return caller_must_be_owner(auth, call) ?: secret_add(call, &secret, &reset, out);
}

static int session_send(struct cell_call *call, const struct session_row *row,
			struct auth_session_sink *out)
{
	struct auth_session shown = { .id = row->id,
				      .user = row->user,
				      .n_grants = row->n_grants,
				      .grants = row->grants,
				      .created_ms = (uint64_t)row->created / 1000,
				      .expires_ms = (uint64_t)row->expires / 1000 };
	const struct cell_arena_mark mark = cell_mark(call);
	int err = account_open(call, row->label, &shown.label);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	err = auth_session_send(out, &shown);
	cell_rewind(call, mark);
	return err;
}

static int list_sessions(struct cell_call *call, void *self,
			 const struct auth_session_filter *in, struct auth_session_sink *out)
{
	struct user_row user = { .name = in->user };
	const struct session_row *row;
	struct cell_cursor rows;
	int err = caller_must_be_owner(self, call);

	if (!err && *in->user && !strchr(in->user, ':'))
		err = user_find(call, in->user, &user);
	if (err)
		return err;
	rows = rows_open(call, &session_table, SESSION_BY_USER,
			 &(struct session_row){ .user = user.name }, !*in->user);
	while (!err && (row = cell_cursor_next(&rows)))
		if (row->kind & (in->keys ? SESSION_KEY : SESSION_LOGIN))
			err = session_send(call, row, out);
	return cell_cursor_end(&rows) ?: err;
}

/* A user of an application or an issuer has no row, but may have sessions and tokens. */
static int stranger_revoke(struct cell_call *call, void *userdata)
{
	struct account_change *change = userdata;

	change->outcome = (struct auth_outcome){ .changed = true };
	return sessions_delete(call, change->name, SESSION_ALL, NULL, &change->outcome.ended);
}

static int revoke_any(struct cell_call *call, void *self, const struct auth_name *in,
		      struct auth_outcome *out)
{
	struct account_change change = { .name = in->name, .ended_kinds = SESSION_ALL };
	struct session_row session;
	int err = caller_must_be_owner(self, call);

	if (!err && strchr(in->name, ':')) {
		err = cell_atomically(call, stranger_revoke, &change);
		*out = change.outcome;
		err = err ?: revoke_tokens(self, call, in->name);
		if (!err)
			change_log("revoked", in->name, (struct grants){ 0 });
		return err;
	}
	err = err ?: account_answer(self, call, change, out);
	if (err != CELL_NOT_FOUND)
		return err;
	err = session_get(call, in->name, SESSION_ALL, &session);
	if (err == CELL_UNAUTHENTICATED)
		return cell_refuse(call, CELL_NOT_FOUND,
				   "there is no user, session or key '%s'", in->name);
	*out = (struct auth_outcome){ .changed = true, .ended = 1 };
	err = err ?: session_end(self, call, &session);
	if (!err)
		change_log("revoked", in->name, (struct grants){ 0 });
	return err;
}

static int rotate_key(struct cell_call *call, void *self, const struct auth_done *,
		      struct auth_outcome *out)
{
	out->changed = true;
	return caller_must_be_owner(self, call) ?: tokens_end_all(self, call, &out->ended);
}

const struct auth_handlers admin_handlers = {
	.add_user = add_user,
	.remove_user = remove_user,
	.change_user = change_user,
	.list_users = list_users,
	.set_role = set_role,
	.remove_role = remove_role,
	.list_roles = list_roles,
	.add_key = add_key,
	.add_reset = add_reset,
	.list_sessions = list_sessions,
	.revoke = revoke_any,
	.get_factor_settings = on_get_factor_settings,
	.change_factor_settings = on_change_factor_settings,
	.reset_factor = on_reset_factor,
	.accept_restore = on_accept_restore,
	.get_sealing = on_get_sealing,
	.seal = on_seal,
	.rotate_key = rotate_key,
};
