/*
 * The use of a link. Each action reads the link again and deletes it in one transaction, so
 * only one of several requests wins, on whichever nodes they arrive.
 */
#include "inside.h"

#include "../factor/factor.h"

#include <sodium.h>
#include <string.h>

#define NAME_PREFIX "user-"
#define NAME_BYTES  10

/* A user whose name looks like the address need not be the person who reads its mail. */
static int newcomer_check(const struct visit *visit, struct cell_call *call,
			  const char *email)
{
	struct user_row namesake;
	int err = user_get(call, email, &namesake);

	if (err == CELL_NOT_FOUND)
		return signup_must_be_open(visit, call);
	if (err)
		return err;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "an account has this address only as its name; log in with its "
			   "password, or ask the site's owner");
}

/* The owner of the address decides the action. */
static int action_find(const struct visit *visit, struct cell_call *call,
		       struct checked_link *link)
{
	const char *owner;
	int err = email_owner(call, link->row.email, &owner);

	if (err == CELL_NOT_FOUND)
		return newcomer_check(visit, call, link->row.email);
	if (err)
		return err;
	/* Somebody who signs up twice expects the new password to work. */
	link->action = link->row.purpose == PURPOSE_LOGIN ? PURPOSE_LOGIN : PURPOSE_RESET;
	return user_get(call, owner, &link->user);
}

int link_check(const struct visit *visit, struct cell_call *call, const char *token,
	       struct checked_link *ret_link)
{
	struct checked_link link = { .action = PURPOSE_SIGNUP };
	int err = link_find(call, token, &link.row);

	if (err)
		return err;
	if (link.row.purpose == PURPOSE_EMAIL) {
		link.action = PURPOSE_EMAIL;
		err = address_change_user(call, &link.row, &link.user);
	} else {
		err = action_find(visit, call, &link);
	}
	if (err)
		return err;
	if (link.user.is_disabled)
		return cell_refuse(call, CELL_PERMISSION_DENIED, "this account is disabled");
	*ret_link = link;
	return 0;
}

static int link_spend(struct cell_call *call, void *token)
{
	struct link_row link;

	return link_find(call, token, &link) ?: links_delete(call, link.email);
}

struct new_account {
	const char *token;
	struct user_row user;
	struct profile_row profile;
};

static int account_insert(struct cell_call *call, void *userdata)
{
	struct new_account account = *(struct new_account *)userdata;
	int err = link_spend(call, (void *)account.token);

	if (err)
		return err;
	return user_insert(call, account.user) ?: profile_put(call, account.profile);
}

/* Applications keep rows under a user's name. A random one never passes to another person. */
const char *name_draw(struct cell_call *call)
{
	uint8_t bytes[NAME_BYTES];
	char hex[2 * sizeof bytes + 1];

	randombytes_buf(bytes, sizeof bytes);
	sodium_bin2hex(hex, sizeof hex, bytes, sizeof bytes);
	return cell_arena_printf(cell_arena(call), NAME_PREFIX "%s", hex);
}

bool signup_made_name(const char *user)
{
	if (strncmp(user, NAME_PREFIX, strlen(NAME_PREFIX)) != 0)
		return false;
	user += strlen(NAME_PREFIX);
	return strspn(user, "0123456789abcdef") == 2 * NAME_BYTES && !user[2 * NAME_BYTES];
}

static int account_create(struct auth *auth, struct cell_call *call,
			  const struct link_row *link, const struct signup_confirmation *in,
			  struct user_row *ret_user)
{
	const char *name = link->user ?: name_draw(call);
	struct new_account account = {
		.token = in->token,
		.user = { .name = name, .created = cell_time_now() },
		.profile = { .user = name, .email = link->email, .display_name = in->name },
	};
	struct cell_error why;
	int err;

	if (!name)
		return out_of_memory(call);
	if (display_name_check(in->name, &why) < 0)
		return cell_refuse(call, why.code, "%s", why.text);
	err = new_password_hash(auth, call, in->password, &account.user.hash);
	if (err)
		return err;
	err = cell_atomically(call, account_insert, &account);
	if (err)
		return err;
	change_log("user_signed_up", name, (struct grants){ 0 });
	*ret_user = account.user;
	return 0;
}

static int password_reset(struct auth *auth, struct cell_call *call,
			  const struct signup_confirmation *in, struct user_row *user)
{
	struct account_change change = { .name = user->name, .link = in->token };
	int err = new_password_hash(auth, call, in->password, &change.hash)
			  ?: factor_prove(auth, call, user, in->code);

	if (err)
		return err;
	user->hash = change.hash;
	return account_change(auth, call, &change);
}

int link_confirm(const struct visit *visit, struct cell_call *call,
		 const struct checked_link *link, const struct signup_confirmation *in,
		 struct signup_session *out)
{
	const struct auth_login_request login = { .grant_type = "",
						  .address = in->client,
						  .scheme = in->scheme };
	struct user_row user = link->user;
	struct auth_tokens tokens;
	int err;

	if (link->action == PURPOSE_EMAIL) {
		*out = (struct signup_session){ .cache_control = NO_STORE,
						.user = user.name,
						.next = "/" };
		return address_change_confirm(visit, call, link, in);
	}
	if (link->action == PURPOSE_SIGNUP)
		err = account_create(visit->auth, call, &link->row, in, &user);
	else if (link->action == PURPOSE_RESET)
		err = password_reset(visit->auth, call, in, &user);
	else if (*in->password)
		err = cell_refuse(call, CELL_INVALID_ARGUMENT, "this link sets no password");
	else
		err = factor_prove(visit->auth, call, &user, in->code)
			      ?: cell_atomically(call, link_spend, (void *)in->token);
	if (err)
		return err;
	err = session_open(visit->auth, call, &user, &login, &tokens);
	if (err)
		return err;
	*out = (struct signup_session){ .access_token = tokens.access_token,
					.token_type = tokens.token_type,
					.expires_in = tokens.expires_in,
					.refresh_token = tokens.refresh_token,
					.set_cookie = tokens.set_cookie,
					.cache_control = tokens.cache_control,
					.user = user.name,
					.next = link->row.next };
	return 0;
}
