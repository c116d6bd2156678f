/* The mail addresses of users, and the rows of the links that were mailed to addresses. */
#include "inside.h"

#include <string.h>

int profile_get(struct cell_call *call, const char *user, struct profile_row *ret_profile)
{
	struct profile_row profile = { .user = user, .email = "", .display_name = "" };
	int err = cell_table_get(call, &profile_table, 0, &profile, &profile);

	if (err && err != CELL_NOT_FOUND)
		return err;
	*ret_profile = profile;
	return 0;
}

int session_profile_put(struct cell_call *call, const struct session_row *session,
			struct profile profile)
{
	const struct session_profile_row row = { .session = session->id,
						 .email = profile.email,
						 .display_name = profile.name,
						 .expires = session->expires };

	if (!*row.email && !*row.display_name)
		return 0;
	return cell_table_put(call, &session_profile_table, &row);
}

static int issuer_profile_get(struct cell_call *call, const char *session,
			      struct profile *ret_profile)
{
	struct session_profile_row row = { .session = session };
	int err = cell_table_get(call, &session_profile_table, 0, &row, &row);

	if (err && err != CELL_NOT_FOUND)
		return err;
	*ret_profile = (struct profile){ .name = row.display_name, .email = row.email };
	return 0;
}

int session_profile_get(struct cell_call *call, const struct session_row *session,
			struct profile *ret_profile)
{
	struct profile_row row;
	int err;

	if (strchr(session->user, ':'))
		return issuer_profile_get(call, session->id, ret_profile);
	err = profile_get(call, session->user, &row);
	if (!err)
		*ret_profile =
			(struct profile){ .name = row.display_name, .email = row.email };
	return err;
}

int email_owner(struct cell_call *call, const char *email, const char **ret_user)
{
	struct profile_row profile = { .email = email };
	int err = cell_table_get(call, &profile_table, PROFILE_BY_EMAIL, &profile, &profile);

	if (!err)
		*ret_user = profile.user;
	return err;
}

int user_find(struct cell_call *call, const char *text, struct user_row *ret_user)
{
	char email[PROFILE_EMAIL_MAX + 1];
	const char *name = text;
	int err = user_get(call, name, ret_user);

	if (err != CELL_NOT_FOUND || !email_fold(email, text))
		return err;
	err = email_owner(call, email, &name);
	if (err && err != CELL_NOT_FOUND)
		return err;
	return user_get(call, name, ret_user);
}

static int email_must_be_free(struct cell_call *call, const char *email, const char *user)
{
	struct user_row other;
	int err = user_find(call, email, &other);

	if (!err && strcmp(other.name, user) != 0)
		return cell_refuse(call, CELL_ALREADY_EXISTS, "%s belongs to the user '%s'",
				   email, other.name);
	return err == CELL_NOT_FOUND ? 0 : err;
}

int email_set(struct cell_call *call, const char *user, const char *text, bool *is_changed)
{
	char email[PROFILE_EMAIL_MAX + 1] = "";
	struct profile_row profile;
	int err;

	if (*text && !email_fold(email, text))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "'%s' is not a mail address in ASCII", text);
	err = profile_get(call, user, &profile);
	if (err || strcmp(profile.email, email) == 0)
		return err;
	*is_changed = true;
	err = links_delete(call, profile.email);
	if (err)
		return err;
	if (!*email)
		return cell_table_delete(call, &profile_table, &profile);
	profile.email = email;
	err = email_must_be_free(call, email, user);
	if (err)
		return err;
	return cell_table_put(call, &profile_table, &profile);
}

int link_find(struct cell_call *call, const char *token, struct link_row *ret_link)
{
	struct secret secret;
	struct link_row link = { .id = secret.id };
	int err = CELL_NOT_FOUND;

	if (secret_parse(&secret, SECRET_LINK, token))
		err = cell_table_get(call, &link_table, 0, &link, &link);
	if (err == CELL_NOT_FOUND || (!err && !secret_matches(&secret, link.hash)))
		return cell_refuse(call, CELL_UNAUTHENTICATED,
				   "this link was used, has expired or is incomplete");
	if (!err)
		*ret_link = link;
	return err;
}

struct cell_cursor links_scan(struct cell_call *call, const char *email)
{
	const struct link_row key = { .email = email };
	const struct cell_scan scan = {
		.key = LINK_BY_EMAIL, .from = &key, .n_from = 1, .to = &key, .n_to = 1
	};

	return cell_table_scan(call, &link_table, &scan);
}

int links_delete(struct cell_call *call, const char *email)
{
	struct cell_cursor rows = links_scan(call, email);
	const struct link_row *link;
	int err = 0;

	while (!err && (link = cell_cursor_next(&rows)))
		err = cell_table_delete(call, &link_table, link);
	return cell_cursor_end(&rows) ?: err;
}
