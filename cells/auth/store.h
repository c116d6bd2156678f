/*
 * The tables of the store `auth`. Use them with the functions of <cell/table.h>:
 *
 *	struct user_row user = { .name = name };
 *	int err = cell_table_get(call, &user_table, 0, &user, &user);
 *
 * They hold hashes and public keys, never a secret. No text of a row may be NULL.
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

extern struct cell_table user_table, role_table, session_table, key_table, revoked_table;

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
