/* The rows of logins, API keys and reset tokens. The database deletes those that expire. */
#include "inside.h"

#include "../revoke.h"

#include <cell/internal/array.h>
#include <sodium.h>

struct secret secret_draw(enum secret_kind kind, const struct secret *sibling)
{
	uint8_t bytes[SECRET_STEM_BYTES + SECRET_TAIL_BYTES];

	randombytes_buf(bytes, sizeof bytes);
	return secret_make(kind, sibling ? sibling->stem : bytes, bytes + SECRET_STEM_BYTES);
}

struct session_row session_row_of(const struct secret *secret, enum session_kind kind,
				  const char *user, uint64_t life_ms)
{
	const cell_time now = cell_time_now();
	struct session_row session = { .id = secret->id,
				       .user = user,
				       .kind = kind,
				       .label = "",
				       .created = now,
				       .expires = life_ms ? now + (cell_time)life_ms * 1000
							  : 0 };

	memcpy(session.hash, secret->hash, sizeof session.hash);
	return session;
}

static int refuse(struct cell_call *call)
{
	return cell_refuse(call, CELL_UNAUTHENTICATED,
			   "the credential is unknown, or has ended");
}

int session_get(struct cell_call *call, const char *id, unsigned kinds,
		struct session_row *ret_session)
{
	struct session_row session = { .id = id };
	int err = cell_table_get(call, &session_table, 0, &session, &session);

	if (err == CELL_NOT_FOUND || (!err && !(session.kind & kinds)))
		return refuse(call);
	if (!err)
		*ret_session = session;
	return err;
}

int session_put(struct cell_call *call, struct session_row session)
{
	return account_seal(call, session.user, session.label, &session.label)
		       ?: cell_table_put(call, &session_table, &session);
}

/* The hash covers the kind's prefix, so a secret of another kind never matches. */
int session_find(struct cell_call *call, enum secret_kind kind, const char *text,
		 struct session_row *ret_session)
{
	struct session_row session;
	struct secret secret;
	int err = secret_parse(&secret, kind, text)
			  ? session_get(call, secret.id, SESSION_ALL, &session)
			  : refuse(call);

	if (err)
		return err;
	if (!secret_matches(&secret,
			    kind == SECRET_COOKIE ? session.cookie_hash : session.hash))
		return refuse(call);
	*ret_session = session;
	return 0;
}

static int by_age(const void *a, const void *b)
{
	const struct session_row *left = a, *right = b;

	return (left->created > right->created) - (left->created < right->created);
}

int sessions_list(struct cell_call *call, const char *user, unsigned kinds,
		  struct session_row **ret_sessions, size_t *ret_n)
{
	const struct session_row key = { .user = user };
	struct cell_cursor rows = cell_table_scan(call, &session_table,
						  &(struct cell_scan){ .key = SESSION_BY_USER,
								       .from = &key,
								       .n_from = 1,
								       .to = &key,
								       .n_to = 1 });
	struct session_row *sessions = NULL, *copy;
	const struct session_row *row;
	size_t n = 0;
	int err;

	while ((row = cell_cursor_next(&rows))) {
		if (!(row->kind & kinds))
			continue;
		copy = array_push(cell_arena(call), sessions, n);
		if (!copy || !(copy->id = cell_arena_strdup(cell_arena(call), row->id)))
			break;
		copy->user = user;
		copy->created = row->created;
	}
	err = cell_cursor_end(&rows) ?: row ? out_of_memory(call) : 0;
	if (err)
		return err;
	if (n)
		qsort(sessions, n, sizeof *sessions, by_age);
	*ret_sessions = sessions;
	*ret_n = n;
	return 0;
}

static int session_delete(struct cell_call *call, void *userdata)
{
	struct session_row session;
	int err = session_get(call, userdata, SESSION_ALL, &session);

	if (err == CELL_UNAUTHENTICATED)
		return 0;
	return err ?: cell_table_delete(call, &session_table, &session);
}

int sessions_delete(struct cell_call *call, const char *user, unsigned kinds,
		    const char *spared, uint32_t *n_ended)
{
	struct session_row *sessions = NULL;
	size_t n = 0;
	int err = sessions_list(call, user, kinds, &sessions, &n);

	for (size_t i = 0; !err && i < n; i++) {
		if (spared && strcmp(sessions[i].id, spared) == 0)
			continue;
		err = cell_table_delete(call, &session_table, &sessions[i]);
		++*n_ended;
	}
	return err;
}

int session_end(struct auth *auth, struct cell_call *call, const struct session_row *session)
{
	int err = cell_atomically(call, session_delete, (void *)session->id);

	return tickets_end(auth, call, err, session->user, session->id);
}

int tickets_end(struct auth *auth, struct cell_call *call, int err, const char *user,
		const char *session)
{
	const struct cell_error why = *cell_error(call);

	/* After these errors the commit may have happened, too. */
	if (!err || err == CELL_UNAVAILABLE || err == CELL_DEADLINE_EXCEEDED ||
	    err == CELL_CANCELLED) {
		revoke_session(auth, call, user, session);
		*cell_error_slot(call) = why;
	}
	return err;
}

struct beginning {
	struct session_row *session;
	const struct user_row *checked;
};

/* Hashing takes long. This login must not outlast a new password or factor that came since.
 */
static int session_insert(struct cell_call *call, void *userdata)
{
	const struct beginning *beginning = userdata;
	const struct user_row *checked = beginning->checked;
	struct user_row user;
	int err;

	if (!checked)
		return session_put(call, *beginning->session);
	err = user_get(call, checked->name, &user);
	if (err && err != CELL_NOT_FOUND)
		return err;
	if (err || user.is_disabled || strcmp(user.hash, checked->hash) != 0 ||
	    user.has_factor != checked->has_factor)
		return cell_refuse(call, CELL_UNAUTHENTICATED, "wrong user or password");
	return session_put(call, *beginning->session);
}

int session_begin(struct auth *auth, struct cell_call *call, struct session_row *session,
		  const struct user_row *checked)
{
	struct session_row *all = NULL;
	size_t n = 0;
	int err = cell_atomically(call, session_insert,
				  &(struct beginning){ session, checked });

	/* Outside the transaction, so that a user's logins do not race each other. */
	err = err ?: sessions_list(call, session->user, SESSION_LOGIN, &all, &n);
	for (size_t i = 0; !err && i + SESSIONS_MAX < n; i++)
		err = session_end(auth, call, &all[i]);
	return err;
}

const char *cookie_header(struct cell_call *call, const char *value, uint64_t life_ms,
			  const char *scheme)
{
	return cell_arena_printf(cell_arena(call),
				 "cell_session=%s; Max-Age=%" PRIu64
				 "; Path=/; HttpOnly; SameSite=Lax%s",
				 value, life_ms / 1000,
				 strcmp(scheme, "https") == 0 ? "; Secure" : "");
}

int users_cookie_open(struct auth *auth, struct cell_call *call, const char *user,
		      struct grants roles, bool has_factor, struct profile profile,
		      uint64_t life_ms, const char *address, const char *scheme,
		      const char **ret_header)
{
	const struct secret cookie = secret_draw(SECRET_COOKIE, NULL);
	struct session_row session = session_row_of(&cookie, SESSION_LOGIN, user, life_ms);
	const char *header = cookie_header(call, cookie.text, life_ms, scheme);
	int err;

	memcpy(session.cookie_hash, cookie.hash, sizeof cookie.hash);
	if (has_factor)
		session.kind |= SESSION_MFA;
	session.label = address;
	session.n_grants = roles.n;
	session.grants = roles.items;
	err = header ? session_profile_put(call, &session, profile) : out_of_memory(call);
	err = err ?: session_begin(auth, call, &session, NULL);
	if (!err)
		*ret_header = header;
	return err;
}
