/* Changes of a user, by the node's owner or by the user. */
#include "inside.h"

#include "../factor/factor.h"

#include "security.cell.h"

#include <string.h>

int new_password_judge(struct cell_call *call, const char *password)
{
	struct cell_error why;
	int err = new_password_check(password, &why);

	return err ? cell_refuse(call, err, "%s", why.text) : 0;
}

int new_password_hash(struct auth *auth, struct cell_call *call, const char *password,
		      const char **ret_hash)
{
	return new_password_judge(call, password)
		       ?: password_hash(&auth->hashers, call, password, ret_hash);
}

/* The transaction reads these again, as a hash was made since the first check. */
static int conditions_check(struct cell_call *call, const struct account_change *change,
			    const struct user_row *user)
{
	struct session_row reset;
	struct link_row link;

	if ((change->old_hash || change->reset || change->link) && user->is_disabled)
		return cell_refuse(call, CELL_UNAUTHENTICATED, "the user is disabled");
	if (change->old_hash && strcmp(change->old_hash, user->hash) != 0)
		return cell_refuse(call, CELL_ABORTED, "the password has just been changed");
	if (change->link)
		return link_find(call, change->link, &link);
	return change->reset ? session_find(call, SECRET_RESET, change->reset, &reset) : 0;
}

static int roles_change(struct cell_call *call, struct account_change *change,
			struct user_row *user)
{
	const struct grants before = { user->n_roles, user->roles };
	struct grants roles = before;

	if (!grants_add(&roles, change->granted.items, change->granted.n, cell_arena(call)) ||
	    !grants_filter(&roles, change->withdrawn.items, change->withdrawn.n, false,
			   cell_arena(call)))
		return out_of_memory(call);
	change->outcome.changed |= !grants_are_equal(before, roles);
	user->n_roles = roles.n;
	user->roles = roles.items;
	return change->granted.n ? grants_expand(call, &roles) : 0;
}

/* Mailed links end whenever sessions do. */
static int profile_change(struct cell_call *call, struct account_change *change,
			  const char *user, bool ends_links)
{
	const char *email = change->email;
	struct profile_row profile;
	int err = email ? email_set(call, user, email, &change->outcome.changed) : 0;

	if (err || !ends_links)
		return err;
	return profile_get(call, user, &profile) ?: links_delete(call, profile.email);
}

int account_rows_delete(struct cell_call *call, const char *name, uint32_t *n_ended)
{
	struct user_row user = { .name = name };
	int err = sessions_delete(call, name, SESSION_ALL, NULL, n_ended);

	if (err)
		return err;
	err = profile_delete(call, name) ?: formers_delete(call, name) ?: factor_delete(call, name);
	if (err)
		return err;
	err = cell_table_get(call, &user_table, 0, &user, &user);
	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	return cell_table_delete(call, &user_table, &user);
}

static int change_apply(struct cell_call *call, void *userdata)
{
	struct account_change *change = userdata;
	struct auth_outcome *outcome = &change->outcome;
	unsigned ended = change->ended_kinds;
	struct user_row user;
	int err;

	*outcome = (struct auth_outcome){ .changed = change->is_removal || change->hash };
	err = user_get(call, change->name, &user);
	err = err ?: conditions_check(call, change, &user);
	err = err ?: roles_change(call, change, &user);
	if (err)
		return err;
	if (change->is_removal)
		return account_rows_delete(call, user.name, &outcome->ended);
	if (change->is_disabled && *change->is_disabled != user.is_disabled) {
		user.is_disabled = *change->is_disabled;
		outcome->changed = true;
	}
	if (change->removes_factor && user.has_factor) {
		err = factor_delete(call, user.name);
		if (err)
			return err;
		user.has_factor = false;
		outcome->changed = true;
		ended |= SESSION_LOGIN;
	}
	if (change->hash || user.is_disabled)
		ended |= SESSION_LOGIN | SESSION_RESET;
	user.hash = change->hash ?: user.hash;
	if (outcome->changed)
		err = user_put(call, user);
	if (!err && ended)
		err = sessions_delete(call, user.name, ended, change->spared,
				      &outcome->ended);
	outcome->changed |= outcome->ended > 0;
	return err ?: profile_change(call, change, user.name, ended || change->link);
}

static void account_log(const char *name, const struct account_change *change)
{
	const struct grants none = { 0 };

	if (change->hash)
		change_log("password_set", name, none);
	if (change->email)
		change_log("email_set", name, none);
	if (change->removes_factor)
		change_log("factor_removed", name, none);
	if (change->is_disabled)
		change_log(*change->is_disabled ? "user_disabled" : "user_enabled", name,
			   none);
	if (change->granted.n)
		change_log("user_granted", name, change->granted);
	if (change->withdrawn.n)
		change_log("user_withdrawn", name, change->withdrawn);
	if (change->is_removal || change->ended_kinds)
		change_log(change->is_removal ? "user_removed" : "revoked", name, none);
}

/* The cell security destroys the key, and then has holder.c delete the rows. */
static int account_forget(struct cell_call *call, struct account_change *change,
			  const char *subject)
{
	const struct security_forget_request request = {
		.subject = subject, .user = change->old_hash ? change->name : ""
	};
	struct security_report report;
	struct session_row *sessions;
	struct user_row user;
	size_t n;
	int err =
		user_get(call, change->name, &user) ?: conditions_check(call, change, &user);

	if (err)
		return err;
	err = sessions_list(call, user.name, SESSION_ALL, &sessions, &n);
	if (err)
		return err;
	change->outcome = (struct auth_outcome){ .changed = true, .ended = (uint32_t)n };
	return security_forget(call, &request, &report);
}

int account_change(struct auth *auth, struct cell_call *call, struct account_change *change)
{
	const char *name = name_normalize(call, change->name), *subject = "";
	int err = name ? 0 : out_of_memory(call);

	if (!err && change->is_removal)
		err = account_about(call, name, &subject);
	if (!err && change->email)
		err = email_forget_reserved(call, name, change->email);
	if (err)
		return err;
	if (*subject)
		err = account_forget(call, change, subject);
	else
		err = cell_atomically(call, change_apply, change);
	if (!err && change->outcome.changed)
		account_log(name, change);
	/* `cell call --as` has tickets without a session. */
	if (change->outcome.changed || (!err && change->ended_kinds))
		return tickets_end(auth, call, err, name, "");
	return err;
}
