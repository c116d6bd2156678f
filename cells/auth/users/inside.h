/* For this folder, ../signup and ../factor. Functions wait, and results live in the call. */
#pragma once

#include "../store.h"
#include "brake.h"
#include "sealing.h"
#include "secret.h"
#include "users.h"

#include "auth.cell.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>

/* Of each kind, for one user. So one transaction can end them all. */
#define SESSIONS_MAX 256

#define NO_STORE "no-store"

/* Stored. Each is a bit, so that several make a set. */
enum session_kind {
	SESSION_LOGIN = 1,
	SESSION_KEY = 2,
	SESSION_RESET = 4,
	SESSION_ALL = 7,   /* that a user has */
	SESSION_SPENT = 8, /* notes that a refresh token has just been used; it has no user */
	SESSION_MFA = 16,  /* with SESSION_LOGIN: an issuer has asked for a second factor */
};

struct users {
	struct brake brake;
	struct cell_error reseal_trouble;
};

extern const struct auth_handlers admin_handlers;
extern const struct auth_login_handlers login_handlers;

static inline int out_of_memory(struct cell_call *call)
{
	return no_memory(cell_error_slot(call), "a request about users");
}

/* ---- users.c ---- */

/* NAME as the tables have it. One that is far too long stays as it is. NULL without memory.
 */
const char *name_normalize(struct cell_call *call, const char *name);

/* Log a change of the user or role NAME. So the node's owner can see who got which rights. */
void change_log(const char *event, const char *name, struct grants grants);

/* CELL_NOT_FOUND, also for a NAME that breaks the rules, or is forgotten. */
int user_get(struct cell_call *call, const char *name, struct user_row *ret_user);

/* Open a USER that the table has given. CELL_NOT_FOUND: it is forgotten. */
int user_open(struct cell_call *call, struct user_row *user);

/* Within a transaction. A forget destroys the key of its hash, and so ends the account. */
int user_put(struct cell_call *call, struct user_row user);

/* The same for a new one. CELL_ALREADY_EXISTS: the name is taken. */
int user_insert(struct cell_call *call, struct user_row user);

/* What SESSION may do now. CELL_UNAUTHENTICATED: its user is gone or disabled. */
int identity_of(struct cell_call *call, const struct session_row *session,
		struct identity *ret_who);

/* ---- email.c ---- */

/* A user without a row gets empty texts. */
int profile_get(struct cell_call *call, const char *user, struct profile_row *ret_profile);

/* Open a PROFILE that a cursor has given. CELL_NOT_FOUND: its account is forgotten. */
int profile_open(struct cell_call *call, struct profile_row *profile);

/* Within a transaction. */
int profile_put(struct cell_call *call, struct profile_row profile);

/* Within a transaction: delete USER's row, and the links to its address. Opens nothing. */
int profile_delete(struct cell_call *call, const char *user);

/* Keep the cleaned PROFILE that an issuer gave for SESSION. */
int session_profile_put(struct cell_call *call, const struct session_row *session,
			struct profile profile);

/* That one, or the present one of our own user. */
int session_profile_get(struct cell_call *call, const struct session_row *session,
			struct profile *ret_profile);

/* The name of the user who has the folded EMAIL, or CELL_NOT_FOUND. */
int email_owner(struct cell_call *call, const char *email, const char **ret_user);

/*
 * Within a transaction, while sealing is on: the owner of EMAIL, or else the name that its
 * sign-up will get. The first call keeps NEW_NAME for that. So one key seals all its mails.
 */
int email_reserve(struct cell_call *call, const char *email, const char *new_name,
		  const char **ret_user);

/*
 * Before USER takes the free address TEXT: forget the names that are reserved for it. Their
 * keys seal mails to it, which a forget of USER would not reach.
 */
int email_forget_reserved(struct cell_call *call, const char *user, const char *text);

/* For the node's owner: the user with the name TEXT, or else with that address. */
int user_find(struct cell_call *call, const char *text, struct user_row *ret_user);

/* Within a transaction: give USER the address TEXT, or with "" none. May set *IS_CHANGED. */
int email_set(struct cell_call *call, const char *user, const char *text, bool *is_changed);

/* The link with this TOKEN, or CELL_UNAUTHENTICATED. */
int link_find(struct cell_call *call, const char *token, struct link_row *ret_link);

/* Within a transaction. LINK needs its `user` while sealing is on. */
int link_put(struct cell_call *call, struct link_row link);

/* The rows of the links that were mailed to EMAIL, as they are stored. */
struct cell_cursor links_scan(struct cell_call *call, const char *email);

/* Within a transaction: delete them. */
int links_delete(struct cell_call *call, const char *email);

/* The rows that have INDEX in place of an address, and deleting such ROWS. */
struct cell_cursor index_scan(struct cell_call *call, const char *index);
int scanned_delete(struct cell_call *call, struct cell_cursor rows);

/* As email_forget_reserved(), for the address with INDEX. The subject TAKER keeps its links.
 */
int index_forget_reserved(struct cell_call *call, const char *index, const char *taker);

/* Whether any address has got a link, and has no account. */
int reservations_exist(struct cell_call *call, bool *ret_exist);

/* ---- former.c ---- */

/* Within a transaction: note that USER leaves the address EMAIL, or delete all such notes. */
int former_add(struct cell_call *call, const char *user, const char *email);
int formers_delete(struct cell_call *call, const char *user);

/* Forget the names that are reserved for the addresses which USER has left UNTIL then. */
int formers_forget(struct cell_call *call, const char *user, cell_time until);

/* ---- guess.c ---- */

/* Failures count for a name and its present hash. So a new password ends a lockout. */
struct guess_counter {
	const char *name, *hash;
	const char *user; /* for the log, since NAME may be an address */
};

/* As guess_judge(), for names that share a counter. */
int guess_judge_counted(struct auth *auth, struct cell_call *call,
			struct guess_counter counter, const char *address,
			const char *password, const char *hash);

/* Set the header retry-after, and return ERR. */
int retry_after(struct cell_call *call, int err, unsigned wait_s);

/* ---- login.c ---- */

/* Log USER in. Of IN it reads grant_type, address and scheme. */
int session_open(struct auth *auth, struct cell_call *call, const struct user_row *user,
		 const struct auth_login_request *in, struct auth_tokens *out);

/* The same, after a check of IN's username and password. */
int password_grant(struct auth *auth, struct cell_call *call,
		   const struct auth_login_request *in, struct auth_tokens *out);

/* The user of a request of the front door. CELL_FAILED_PRECONDITION: it is no login of ours.
 */
int own_user_find(struct auth *auth, struct cell_call *call, const char *authorization,
		  const char *cookie, struct identity *ret_who, struct user_row *ret_user);

/* Check the password of a user who is logged in. CELL_PERMISSION_DENIED: it is wrong. */
int password_confirm(struct auth *auth, struct cell_call *call, const struct user_row *user,
		     const char *address, const char *password);

/* ---- session.c ---- */

/* A random secret of the same session as SIBLING. NULL begins a new session. */
struct secret secret_draw(enum secret_kind kind, const struct secret *sibling);

/* A row for SECRET, which begins now. LIFE_MS 0 has no end. */
struct session_row session_row_of(const struct secret *secret, enum session_kind kind,
				  const char *user, uint64_t life_ms);

/* The session with this ID, if it is of one of the KINDS. Else CELL_UNAUTHENTICATED. */
int session_get(struct cell_call *call, const char *id, unsigned kinds,
		struct session_row *ret_session);

/* Within a transaction: store SESSION, whose label is in the clear. */
int session_put(struct cell_call *call, struct session_row session);

/* The session whose present secret of this KIND is TEXT. Else CELL_UNAUTHENTICATED. */
int session_find(struct cell_call *call, enum secret_kind kind, const char *text,
		 struct session_row *ret_session);

/* USER's sessions of these KINDS, oldest first. Each has only its id, user and `created`. */
int sessions_list(struct cell_call *call, const char *user, unsigned kinds,
		  struct session_row **ret_sessions, size_t *ret_n);

/* Within a transaction: delete them, but not the one with the id SPARED. Adds to *N_ENDED. */
int sessions_delete(struct cell_call *call, const char *user, unsigned kinds,
		    const char *spared, uint32_t *n_ended);

/* revoke_session(), unless a commit that returned ERR has surely failed. Returns ERR. */
int tickets_end(struct auth *auth, struct cell_call *call, int err, const char *user,
		const char *session);

/* Delete SESSION, and end its tickets. One that is gone already is no error. */
int session_end(struct auth *auth, struct cell_call *call, const struct session_row *session);

/*
 * Store the login SESSION, and end its user's oldest ones beyond the limit. CHECKED is the
 * user as the login saw it, or NULL. CELL_UNAUTHENTICATED: its password or factor has
 * changed.
 */
int session_begin(struct auth *auth, struct cell_call *call, struct session_row *session,
		  const struct user_row *checked);

/* The value of Set-Cookie. NULL without memory. */
const char *cookie_header(struct cell_call *call, const char *value, uint64_t life_ms,
			  const char *scheme);

/* ---- accounts.c ---- */

/* A change of one user. Members that are zero change nothing. */
struct account_change {
	const char *name;
	const char *hash;     /* of a new password */
	const char *old_hash; /* the change holds only while this is the password's */
	const char *reset;    /* or only while this reset token is good */
	const char *link;     /* or this mailed link */
	const char *email;    /* a new address; "" = none */
	const char *spared;   /* a session that outlasts the new password */
	const bool *is_disabled;
	struct grants granted, withdrawn;
	unsigned ended_kinds; /* end such sessions in any case */
	bool is_removal, removes_factor;

	struct auth_outcome outcome;
};

/* As new_password_check(), but the front door shows the text. */
int new_password_judge(struct cell_call *call, const char *password);

/* Check a new PASSWORD, and hash it. */
int new_password_hash(struct auth *auth, struct cell_call *call, const char *password,
		      const char **ret_hash);

/* Within a transaction: delete all rows of the user NAME. Adds sessions to *N_ENDED. */
int account_rows_delete(struct cell_call *call, const char *name, uint32_t *n_ended);

/* One transaction, and then the revocation if anything has changed. Fills the outcome. */
int account_change(struct auth *auth, struct cell_call *call, struct account_change *change);

/* ---- nodes.c ---- */

/*
 * Whether all nodes that share the tables know FEATURE. ASK is the stub of a method that came
 * with it. CELL_FAILED_PRECONDITION: a node does not. Other errors: a node does not answer.
 */
int nodes_must_know(const struct auth *auth, struct cell_call *call, const char *feature,
		    int (*ask)(struct cell_call *));
/* Set *RET_TROUBLE if a node that answers does not know it. One may have joined since. */
int nodes_find_older(const struct auth *auth, struct cell_call *call, const char *feature,
		     int (*ask)(struct cell_call *), const char **ret_trouble);

/* ---- reseal.c ---- */

/* The handlers Auth.GetSealing and Auth.Seal. */
int on_get_sealing(struct cell_call *call, void *self, const struct auth_done *in,
		   struct auth_sealing *out);
struct ops_sealing_check;
int on_check_sealing(struct cell_call *call, void *self, struct ops_sealing_check *out);
int on_seal(struct cell_call *call, void *self, const struct auth_done *in,
	    struct auth_sealing *out);

/* ---- holder.c ---- */

int holder_serve(struct auth *auth, struct cell_call *call);
