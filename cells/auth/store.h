/*
 * The tables of the store `auth`. Use them with the functions of <cell/table.h>:
 *
 *	struct user_row user = { .name = name };
 *	int err = cell_table_get(call, &user_table, 0, &user, &user);
 *
 * Their only secrets are the keys of second factors. No text of a row may be NULL.
 * Personal values may be sealed: see users/sealing.h.
 */
#pragma once

#include <cell/table.h>
#include <cell/time.h>

struct auth;

struct user_row {
	const char *name;
	const char *hash; /* of the password; "" = none */
	size_t n_roles;
	const char *const *roles;
	bool is_disabled;
	cell_time created;
	bool has_factor; /* no column: see user_put() */
};

struct role_row {
	const char *name;
	size_t n_may;
	const char *const *may;
};

/* A login, an API key, a reset token, or a refresh token that has just been used. */
struct session_row {
	const char *id;
	const char *user;
	uint32_t kind;                     /* enum session_kind */
	uint8_t hash[32], cookie_hash[32]; /* users/secret.h; zeros match nothing */
	const char *label;
	size_t n_grants;
	const char *const *grants;
	cell_time created;
	cell_time expires; /* the database then deletes it; 0 = never */
};
enum { SESSION_BY_USER = 1 };

/* A key that has signed tokens. It expires after the last of them. */
struct key_row {
	const char *id;
	uint8_t public_key[32];
	const char *node;
	cell_time expires;
};

/* The last time when all tokens of a user were revoked; or a cutoff of restored.h. */
struct revoked_row {
	const char *user;
	cell_time at, expires;
};

/* The verified mail address of a user who has one. */
struct profile_row {
	const char *user;
	const char *email; /* of email_fold() */
	const char *display_name;
};
enum { PROFILE_BY_EMAIL = 1 };

/* The same from an issuer, for one login. It expires with that session. */
struct session_profile_row {
	const char *session;
	const char *email, *display_name;
	cell_time expires;
};

/* A mailed link. Its holder can read the mail of an address, which need not have a user. */
struct link_row {
	const char *id;
	const char *email;
	uint32_t purpose; /* enum purpose of signup/inside.h */
	uint8_t hash[32];
	const char *next;
	cell_time created, expires;
	const char *user; /* no column: the account whose key seals it, or NULL */
};
enum { LINK_BY_EMAIL = 1 };
/* The purpose of a row whose `next` is the name that the address gets at its sign-up. */
enum { LINK_RESERVATION = 100 };
/* That of a row which notes an address that an account has left. */
enum { LINK_FORMER = 101 };

/* A user's second factor. It counts only while the user's row says has_factor. */
struct factor_row {
	const char *user;
	const char *key;      /* base32 */
	int64_t last_step;    /* of the last accepted code */
	const char *recovery; /* the hashes of the unused recovery codes */
	uint32_t failures;    /* in a row */
	cell_time failed;
	/* Until the key is confirmed: the login that may do so, and for how long. */
	const char *pending_session;
	cell_time expires;
};

/* The settings of sign-up. The rows `removal`, `sealing`, `factor` and `restore` have others.
 */
struct signup_row {
	const char *name;
	uint32_t state; /* enum signup_state */
	const char *url, *link_path;
	uint32_t mails_per_hour;
	size_t n_templates;
	const char *const *templates; /* by enum template_id; "" = the default */
};

extern struct cell_table user_table, role_table, session_table, key_table, revoked_table;
extern struct cell_table profile_table, session_profile_table, link_table, signup_table;
extern struct cell_table factor_table;

/* Choose the database, and make the tables usable. Waits. */
int store_open(struct auth *auth, struct cell_call *call);

/*
 * Returns ERR. Unless it is a refusal of the credential, a task probes the tables, and the
 * health shows what it finds. Never waits.
 */
int store_blame(struct auth *auth, int err);

/* For the health: what the last probe has found, or NULL. It may start the next one. */
const char *store_trouble(struct auth *auth);

/* Whether other nodes may have the same rows. */
bool store_is_shared(void);
