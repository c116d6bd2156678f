/*
 * Passwords and tokens for a cell's own users, from the cell `auth`. See cell_issue(3).
 *
 * Link with -lcell-issue, and write `auth = issue` under [uses]. All functions wait, and
 * return 0 or the status of a call. Results live in CALL.
 */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

/* A hash of PASSWORD, to store. */
int cell_issue_hash(struct cell_call *call, const char *password, const char **ret_hash);

/*
 * CELL_UNAUTHENTICATED unless HASH was made of PASSWORD. NAME is what the person gave to log
 * in. If there is no such user, pass a NULL HASH: the refusal then takes the same time.
 */
int cell_issue_verify(struct cell_call *call, const char *name, const char *password,
		      const char *hash);

/*
 * A token for the user CELL:SUBJECT. GRANTS ends with NULL, or is NULL. LIFE_S 0 means the
 * setting token-life.
 */
int cell_issue_token(struct cell_call *call, const char *subject, const char *const *grants,
		     uint32_t life_s, const char **ret_token);

/* End all tokens that SUBJECT has now, on every node. */
int cell_issue_revoke(struct cell_call *call, const char *subject);

/*
 * The SUBJECT of CALL's user. NULL if there is no user, or if CELL has not issued its
 * token. Never waits.
 */
const char *cell_issue_subject(const struct cell_call *call, const char *cell);

/*
 * A function with auth::handler fills this: see cell-auth-handler(7). The texts and the list
 * must outlive that function. All but the subject may stay NULL.
 */
struct auth_identity {
	const char *subject;
	const char *const *grants; /* ends with NULL */
	const char *name;
	const char *verified_email;
};

/* --- what generated code calls --- */

typedef int cell_issue_handler(struct cell_call *call, const char *credential,
			       struct auth_identity *out);

/* Serve HANDLER to the front door. The texts are static. Never waits. */
int cell_issue_handle(struct cell_call *call, const char *header, const char *scheme,
		      uint32_t cache_s, cell_issue_handler *handler);

#ifdef __cplusplus
}
#endif
