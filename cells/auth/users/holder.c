/* Exports and erases accounts for the cell security: proto/ops_subject.proto. */
#include "inside.h"

#include "security.cell.h"

#include <cell/internal/holder.h>
#include <cell/internal/rfc3339.h>

#define PLACE_ACCOUNTS "accounts of auth"
#define PLACE_SESSIONS "sessions of auth"

#define COUNT(list) (sizeof list / sizeof *list)

/* ---- export ---- */

static int account_send(struct cell_call *call, const char *name,
			struct ops_held_record_sink *out)
{
	struct ops_held_record record = { .place = PLACE_ACCOUNTS, .id = name };
	char created[TEXT_TIME_SIZE];
	struct profile_row profile;
	struct user_row user;
	int err = user_get(call, name, &user);

	if (err)
		return err;
	err = profile_get(call, name, &profile);
	if (err)
		return err;
	/* The name has another spelling, which is another subject. */
	if (strcmp(user.name, name) != 0)
		return 0;
	const struct ops_held_value values[] = {
		held_text("email", profile.email),
		held_text("name", profile.display_name),
		held_text("created", time_print(created, user.created)),
		held_text("second factor", user.has_factor ? "yes" : "no"),
	};

	for (size_t i = 0; !err && i < COUNT(values); i++)
		err = cell_append(call, record.n_values, record.values, values[i]);
	for (size_t i = 0; !err && i < user.n_roles; i++)
		err = cell_append(call, record.n_values, record.values,
				  held_text("grant", user.roles[i]));
	if (err)
		return err;
	return ops_held_record_send(out, &record);
}

static int session_send(struct cell_call *call, const char *id,
			struct ops_held_record_sink *out)
{
	struct ops_held_record record = { .place = PLACE_SESSIONS, .id = id };
	char created[TEXT_TIME_SIZE];
	struct session_row session = { .id = id };
	struct profile profile;
	int err = cell_table_get(call, &session_table, 0, &session, &session);

	if (err)
		return err;
	err = account_open(call, session.label, &session.label);
	if (err)
		return err;
	err = session_profile_get(call, &session, &profile);
	if (err)
		return err;
	const struct ops_held_value values[] = {
		held_text(session.kind & SESSION_LOGIN ? "from" : "label", session.label),
		held_text("created", time_print(created, session.created)),
		held_text("email", profile.email),
		held_text("name", profile.name),
	};

	record.values = values;
	record.n_values = COUNT(values);
	return ops_held_record_send(out, &record);
}

/* CELL_NOT_FOUND is about a row that has gone, or whose key has. */
static int on_find(struct cell_call *call, void *, const struct ops_subject *in,
		   struct ops_held_record_sink *out)
{
	struct session_row *sessions;
	size_t n;
	int err = holder_check(call);

	if (err)
		return err;
	err = sessions_list(call, in->id, SESSION_ALL, &sessions, &n);
	if (err)
		return err;
	err = account_send(call, in->id, out);
	for (size_t i = 0; (!err || err == CELL_NOT_FOUND) && i < n; i++)
		err = session_send(call, sessions[i].id, out);
	return err == CELL_NOT_FOUND ? 0 : err;
}

/* ---- forget ---- */

struct erasure {
	const char *name;
	cell_time forgotten;
	uint32_t n_accounts, n_sessions;
	bool was_clear;
};

/* The user of an issuer has only sessions. Newer ones are of a new login. */
static int sessions_erase(struct cell_call *call, struct erasure *it)
{
	struct session_row *sessions;
	size_t n = 0;
	int err = sessions_list(call, it->name, SESSION_ALL, &sessions, &n);

	for (size_t i = 0; !err && i < n && sessions[i].created <= it->forgotten; i++) {
		struct session_profile_row profile = { .session = sessions[i].id };

		err = cell_table_get(call, &session_profile_table, 0, &profile, &profile);
		if (!err) {
			it->was_clear |= !is_sealed(profile.display_name);
			err = cell_table_delete(call, &session_profile_table, &profile);
		}
		if (!err || err == CELL_NOT_FOUND)
			err = cell_table_delete(call, &session_table, &sessions[i]);
		it->n_sessions++;
	}
	return err;
}

static int rows_erase(struct cell_call *call, void *userdata)
{
	struct erasure *it = userdata;
	struct user_row user = { .name = it->name };
	const char *hash;
	int err;

	*it = (struct erasure){ .name = it->name, .forgotten = it->forgotten };
	if (strchr(it->name, ':'))
		return sessions_erase(call, it);
	err = cell_table_get(call, &user_table, 0, &user, &user);
	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	/* A newer account is of a new person, unless its key is gone too. */
	if (user.created > it->forgotten) {
		err = account_open(call, user.hash, &hash);
		if (err != CELL_NOT_FOUND)
			return err;
	}
	it->n_accounts = 1;
	it->was_clear = !is_sealed(user.hash);
	return account_rows_delete(call, it->name, &it->n_sessions);
}

static int account_erase(struct auth *auth, struct cell_call *call, struct erasure *it)
{
	const struct cell_arena_mark mark = cell_mark(call);
	int err = cell_atomically(call, rows_erase, it);

	if (it->n_accounts || it->n_sessions)
		err = tickets_end(auth, call, err, it->name, "");
	if (!err && it->n_accounts)
		change_log("user_forgotten", it->name, (struct grants){ 0 });
	cell_rewind(call, mark);
	return err;
}

static int on_clear(struct cell_call *call, void *auth, const struct ops_subject_list *in,
		    struct ops_held_place_list *out)
{
	static const char *const unsealed =
		"the account's name and address in old backups and in the files of its database, since `cell auth seal` was off";
	static const char *const address_as_name =
		"the account's user name, which looks like an address: the key file and the audit trail keep it";
	static const char *const other_mails =
		"mails with links to other addresses of this person that have no account; `cell mail list --json --to ADDRESS` has the subject to forget, as `about`";
	bool was_clear = false, has_address = false, has_reserved = false;
	struct ops_held_place accounts = { .place = PLACE_ACCOUNTS, .outcome = "removed" };
	struct ops_held_place sessions = { .place = PLACE_SESSIONS, .outcome = "ended" };
	int err = holder_check(call);

	for (size_t i = 0; !err && i < in->n_subjects; i++) {
		struct erasure it = { .name = in->subjects[i].id,
				      .forgotten = in->subjects[i].forgotten_us };

		err = formers_forget(call, it.name, it.forgotten)
			      ?: account_erase(auth, call, &it);
		accounts.count += it.n_accounts;
		sessions.count += it.n_sessions;
		was_clear |= it.was_clear;
		has_address |= strchr(it.name, '@') != NULL;
	}
	if (!err && accounts.count)
		err = reservations_exist(call, &has_reserved);
	if (!err && has_reserved)
		err = cell_append(call, out->n_not_covered, out->not_covered, other_mails);
	if (!err && was_clear)
		err = cell_append(call, out->n_not_covered, out->not_covered, unsealed);
	if (!err && has_address)
		err = cell_append(call, out->n_not_covered, out->not_covered,
				  address_as_name);
	if (err)
		return err;
	err = cell_append(call, out->n_places, out->places, accounts);
	if (err)
		return err;
	return cell_append(call, out->n_places, out->places, sessions);
}

/* The cell security would call Clear too, but only after some seconds. */
int users_erase_forgotten(struct auth *auth, struct cell_call *call)
{
	struct security_forgotten_cursor cursor = security_forgotten(call);
	const struct security_entry *entry;
	int err = 0, ended;

	while (!err && (entry = security_forgotten_next(&cursor)))
		err = account_erase(auth, call,
				    &(struct erasure){ .name = entry->subject +
							       strlen(ACCOUNT_KIND ":"),
						       .forgotten = entry->forgotten_us });
	ended = security_forgotten_end(&cursor);
	if (err)
		return err;
	/* That cell is missing, disabled or a user's, or its release forgets no accounts. */
	if (ended == CELL_NOT_FOUND || ended == CELL_FAILED_PRECONDITION ||
	    ended == CELL_PERMISSION_DENIED || ended == CELL_UNIMPLEMENTED)
		return 0;
	return ended;
}

int holder_serve(struct auth *auth, struct cell_call *call)
{
	static const struct ops_holder_handlers handlers = { .find = on_find,
							     .clear = on_clear };
	static const struct ops_accounts_handlers accounts = { .check_sealing =
								       on_check_sealing };
	int err = cell_serve(call, &ops_holder_service, &handlers, auth);

	if (err)
		return err;
	return cell_serve(call, &ops_accounts_service, &accounts, auth);
}
