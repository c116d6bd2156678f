/*
 * Users change their own addresses. The link goes to the new address, and its `next` has the
 * id of the login that asked. So it ends with that login. Its use needs the password again,
 * or a mistyped address would give the account to a stranger.
 */
#include "inside.h"

#include "../factor/factor.h"

int address_change_begin(const struct visit *visit, struct cell_call *call,
			 const struct signup_email_change *in)
{
	struct link_row link = { .purpose = PURPOSE_EMAIL };
	struct user_row user;
	struct identity who;
	int err =
		own_user_find(visit->auth, call, in->authorization, in->cookie, &who, &user);

	if (err)
		return err;
	if (!signup_made_name(user.name))
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"only the site's owner can change the address of this account");
	err = password_confirm(visit->auth, call, &user, in->client, in->password)
		      ?: factor_prove(visit->auth, call, &user, in->code);
	if (err)
		return err;
	link.user = user.name;
	link.next = who.session;
	return link_send_to(visit, call, link, in->email, in->client);
}

int address_change_user(struct cell_call *call, const struct link_row *link,
			struct user_row *ret_user)
{
	struct session_row session;
	int err = session_get(call, link->next, SESSION_LOGIN, &session);

	if (err == CELL_UNAUTHENTICATED)
		return cell_refuse(call, err, "the login that asked for this link has ended");
	return err ?: user_get(call, session.user, ret_user);
}

int address_change_confirm(const struct visit *visit, struct cell_call *call,
			   const struct checked_link *link,
			   const struct signup_confirmation *in)
{
	const struct user_row *user = &link->user;
	struct account_change change = { .name = user->name,
					 .old_hash = user->hash,
					 .link = in->token,
					 .email = link->row.email };
	struct profile_row old;
	int err = password_confirm(visit->auth, call, user, in->client, in->password)
			  ?: profile_get(call, user->name, &old);

	if (err)
		return err;
	err = account_change(visit->auth, call, &change);
	/* The text would name the other user. */
	if (err == CELL_ALREADY_EXISTS)
		return cell_refuse(call, err, "another account has this address");
	if (!err && change.outcome.changed)
		notice_send(visit->auth, call, TEMPLATE_EMAIL_NOTICE, user->name, old.email);
	return err;
}
