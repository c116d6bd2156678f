/*
 * The mail addresses of users, and the rows of the links that were mailed to addresses.
 *
 * Each such row has an address and one more text. A sealed row has a word without '@' in
 * place of the address. Its text is the envelope of the address, a line break and the text.
 */
#include "inside.h"

#include "security.cell.h"

#include <cell/personal.h>
#include <string.h>

/* A reserved name outlasts the mails to its address. */
#define RESERVED_PREFIX "reserved:"
#define RESERVED_DAYS   30
/* No sign-up gets such a name. Its row stays, so a forget that fails can be repeated. */
#define RETIRED_PREFIX "retired:"
/* Nobody searches an issuer's addresses. */
#define NO_INDEX "sealed"

static bool is_index(const char *email)
{
	return *email && !strchr(email, '@');
}

/* INDEX takes the place of *EMAIL. If it is an address, both texts stay in the clear. */
static int pair_seal(struct cell_call *call, const char *user, const char *index,
		     const char **email, const char **text)
{
	const char *pair;

	if (!is_index(index))
		return 0;
	pair = cell_arena_printf(cell_arena(call), "%s\n%s", *email, *text);
	if (!pair)
		return out_of_memory(call);
	*email = index;
	return account_seal(call, user, pair, text);
}

static int pair_open(struct cell_call *call, const char **email, const char **text)
{
	const char *pair, *end;
	int err;

	if (!is_index(*email))
		return 0;
	err = account_open(call, *text, &pair);
	if (err)
		return err;
	end = strchr(pair, '\n');
	if (!end)
		return cell_refuse(call, CELL_DATA_LOSS, "a sealed address is damaged");
	*email = cell_arena_strndup(cell_arena(call), pair, (size_t)(end - pair));
	*text = end + 1;
	return *email ? 0 : out_of_memory(call);
}

/* ---- profiles ---- */

int profile_open(struct cell_call *call, struct profile_row *profile)
{
	return pair_open(call, &profile->email, &profile->display_name);
}

int profile_get(struct cell_call *call, const char *user, struct profile_row *ret_profile)
{
	struct profile_row profile = { .user = user, .email = "", .display_name = "" };
	int err = cell_table_get(call, &profile_table, 0, &profile, &profile);

	if (err && err != CELL_NOT_FOUND)
		return err;
	err = profile_open(call, &profile);
	if (!err)
		*ret_profile = profile;
	return err;
}

int profile_put(struct cell_call *call, struct profile_row profile)
{
	const char *index;
	int err = address_index(call, profile.email, &index);

	if (err)
		return err;
	err = pair_seal(call, profile.user, index, &profile.email, &profile.display_name);
	if (err)
		return err;
	return cell_table_put(call, &profile_table, &profile);
}

int session_profile_put(struct cell_call *call, const struct session_row *session,
			struct profile profile)
{
	struct session_profile_row row = { .session = session->id,
					   .email = profile.email,
					   .display_name = profile.name,
					   .expires = session->expires };
	enum sealing sealing;
	int err = sealing_get(call, &sealing);

	if (err)
		return err;
	/* Also an empty one: the session then ends with the key. */
	if (sealing != SEALING_OFF) {
		err = account_renew(call, session->user);
		if (err)
			return err;
		err = pair_seal(call, session->user, NO_INDEX, &row.email, &row.display_name);
	}
	if (err || (!*row.email && !*row.display_name))
		return err;
	return cell_table_put(call, &session_profile_table, &row);
}

static int issuer_profile_get(struct cell_call *call, const char *session,
			      struct profile *ret_profile)
{
	struct session_profile_row row = { .session = session,
					   .email = "",
					   .display_name = "" };
	int err = cell_table_get(call, &session_profile_table, 0, &row, &row);

	if (err && err != CELL_NOT_FOUND)
		return err;
	err = pair_open(call, &row.email, &row.display_name);
	if (!err)
		*ret_profile =
			(struct profile){ .name = row.display_name, .email = row.email };
	return err;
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

/* ---- addresses ---- */

static int index_owner(struct cell_call *call, const char *index, const char **ret_user)
{
	struct profile_row profile = { .email = index };
	int err = cell_table_get(call, &profile_table, PROFILE_BY_EMAIL, &profile, &profile);

	if (!err)
		*ret_user = profile.user;
	return err;
}

int email_owner(struct cell_call *call, const char *email, const char **ret_user)
{
	const char *index;
	int err = index_owner(call, email, ret_user);

	/* In this order, it also finds a row that is being sealed. */
	if (err != CELL_NOT_FOUND)
		return err;
	err = address_index(call, email, &index);
	if (err)
		return err;
	return index_owner(call, index, ret_user);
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
	err = links_delete(call, profile.email) ?: former_add(call, user, profile.email);
	if (err)
		return err;
	if (!*email)
		return cell_table_delete(call, &profile_table, &profile);
	profile.email = email;
	err = email_must_be_free(call, email, user);
	if (err)
		return err;
	return profile_put(call, profile);
}

/* ---- links ---- */

static int link_open(struct cell_call *call, struct link_row *link)
{
	const struct cell_bytes sealed = { .at = (const uint8_t *)link->next,
					   .len = strlen(link->next) };
	struct cell_personal_label label;
	enum sealing sealing;
	int err;

	link->user = NULL;
	if (is_index(link->email) && cell_personal_peek(sealed, &label)) {
		link->user =
			cell_arena_strdup(cell_arena(call), strchr(label.subject, ':') + 1);
		if (!link->user)
			return out_of_memory(call);
		return pair_open(call, &link->email, &link->next);
	}
	/* links_delete() would miss a link from before the sealing. */
	err = sealing_get(call, &sealing);
	if (!err && sealing != SEALING_OFF)
		return CELL_NOT_FOUND;
	return err;
}

int link_find(struct cell_call *call, const char *token, struct link_row *ret_link)
{
	struct secret secret;
	struct link_row link = { .id = secret.id };
	int err = CELL_NOT_FOUND;

	if (secret_parse(&secret, SECRET_LINK, token))
		err = cell_table_get(call, &link_table, 0, &link, &link);
	if (!err)
		err = secret_matches(&secret, link.hash) ? link_open(call, &link)
							 : CELL_NOT_FOUND;
	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, CELL_UNAUTHENTICATED,
				   "this link was used, has expired or is incomplete");
	if (!err)
		*ret_link = link;
	return err;
}

int link_put(struct cell_call *call, struct link_row link)
{
	const char *index;
	int err = address_index(call, link.email, &index);

	if (err)
		return err;
	err = pair_seal(call, link.user, index, &link.email, &link.next);
	if (err)
		return err;
	return cell_table_put(call, &link_table, &link);
}

/* The row is a link that has no token. So it expires, and ends with the address's links. */
int email_reserve(struct cell_call *call, const char *email, const char *new_name,
		  const char **ret_user)
{
	struct link_row row = { .purpose = LINK_RESERVATION };
	int err = email_owner(call, email, ret_user);

	if (err != CELL_NOT_FOUND)
		return err;
	err = address_index(call, email, &row.email);
	if (err)
		return err;
	row.id = cell_arena_printf(cell_arena(call), RESERVED_PREFIX "%s", row.email);
	if (!row.id)
		return out_of_memory(call);
	err = cell_table_get(call, &link_table, 0, &row, &row);
	if (!err)
		err = account_open(call, row.next, ret_user);
	if (err == CELL_NOT_FOUND)
		*ret_user = new_name;
	else if (err)
		return err;
	row.created = cell_time_now();
	row.expires = row.created + RESERVED_DAYS * 24 * 3600 * CELL_TIME_SECOND;
	err = account_seal(call, *ret_user, *ret_user, &row.next);
	if (err)
		return err;
	return cell_table_put(call, &link_table, &row);
}

struct cell_cursor index_scan(struct cell_call *call, const char *index)
{
	const struct link_row key = { .email = index };
	const struct cell_scan scan = {
		.key = LINK_BY_EMAIL, .from = &key, .n_from = 1, .to = &key, .n_to = 1
	};

	return cell_table_scan(call, &link_table, &scan);
}

struct cell_cursor links_scan(struct cell_call *call, const char *email)
{
	const char *index;
	int err = address_index(call, email, &index);

	if (err)
		return (struct cell_cursor){ .call = call, .err = err };
	return index_scan(call, index);
}

int scanned_delete(struct cell_call *call, struct cell_cursor rows)
{
	const struct link_row *link;
	int err = 0;

	while (!err && (link = cell_cursor_next(&rows)))
		err = cell_table_delete(call, &link_table, link);
	return cell_cursor_end(&rows) ?: err;
}

int links_delete(struct cell_call *call, const char *email)
{
	return scanned_delete(call, links_scan(call, email));
}

struct retirement {
	const char *index; /* of the address */
	const char *taker; /* the subject of the account */
	const char **subjects;
	size_t n;
};

/* End LINK, unless it is the taker's. A reservation adds its subject to IT. */
static int link_retire(struct cell_call *call, struct retirement *it, struct link_row link)
{
	const struct cell_bytes sealed = { .at = (const uint8_t *)link.next,
					   .len = strlen(link.next) };
	struct cell_personal_label label;
	const char *subject;
	int err;

	if (!cell_personal_peek(sealed, &label) || strcmp(label.subject, it->taker) == 0)
		return 0;
	err = cell_table_delete(call, &link_table, &link);
	if (err || link.purpose != LINK_RESERVATION)
		return err;
	subject = cell_arena_strdup(cell_arena(call), label.subject);
	link.id = cell_arena_printf(cell_arena(call), RETIRED_PREFIX "%s", label.subject);
	if (!subject || !link.id)
		return out_of_memory(call);
	err = cell_table_put(call, &link_table, &link);
	if (err)
		return err;
	return cell_append(call, it->n, it->subjects, subject);
}

static int links_retire(struct cell_call *call, void *userdata)
{
	struct retirement *it = userdata;
	struct link_row *links = NULL;
	const struct link_row *link;
	struct cell_cursor rows;
	const char *owner;
	size_t n = 0;
	int err = index_owner(call, it->index, &owner);

	*it = (struct retirement){ .index = it->index, .taker = it->taker };
	if (err != CELL_NOT_FOUND)
		return err;
	err = 0;
	rows = index_scan(call, it->index);
	while (!err && (link = cell_cursor_next(&rows))) {
		struct link_row copy = *link;

		copy.id = cell_arena_strdup(cell_arena(call), link->id);
		copy.email = cell_arena_strdup(cell_arena(call), link->email);
		copy.next = cell_arena_strdup(cell_arena(call), link->next);
		if (copy.id && copy.email && copy.next)
			err = cell_append(call, n, links, copy);
		else
			err = out_of_memory(call);
	}
	err = cell_cursor_end(&rows) ?: err;
	for (size_t i = 0; !err && i < n; i++)
		err = link_retire(call, it, links[i]);
	return err;
}

int index_forget_reserved(struct cell_call *call, const char *index, const char *taker)
{
	struct retirement it = { .index = index, .taker = taker };
	int err = cell_atomically(call, links_retire, &it);

	for (size_t i = 0; !err && i < it.n; i++) {
		const struct security_forget_request request = { .subject = it.subjects[i] };

		err = security_forget(call, &request, &(struct security_report){ 0 });
	}
	return err;
}

int email_forget_reserved(struct cell_call *call, const char *user, const char *text)
{
	char email[PROFILE_EMAIL_MAX + 1];
	const char *taker, *index;
	int err = account_about(call, user, &taker);

	if (err || !*taker || !email_fold(email, text))
		return err;
	err = user_get(call, user, &(struct user_row){ 0 })
		      ?: address_index(call, email, &index);
	if (err)
		return err;
	return index_forget_reserved(call, index, taker);
}

int reservations_exist(struct cell_call *call, bool *ret_exist)
{
	const struct link_row from = { .id = RESERVED_PREFIX };
	const struct cell_scan scan = { .from = &from, .n_from = 1, .is_prefix = true };
	struct cell_cursor rows = cell_table_scan(call, &link_table, &scan);

	*ret_exist = cell_cursor_next(&rows) != NULL;
	return cell_cursor_end(&rows);
}

int profile_delete(struct cell_call *call, const char *user)
{
	struct profile_row row = { .user = user };
	int err = cell_table_get(call, &profile_table, 0, &row, &row);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	err = scanned_delete(call, index_scan(call, row.email));
	if (err)
		return err;
	return cell_table_delete(call, &profile_table, &row);
}
