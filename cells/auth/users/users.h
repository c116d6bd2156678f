/*
 * The cell's own users, with their roles, sessions and keys: what the other parts need of
 * them. All of these wait. What they return lives in the call.
 */
#pragma once

#include "../auth.h"
#include "rules.h"

/* Serve proto/auth.proto. */
int users_open(struct auth *auth, struct cell_call *call);
void users_close(struct auth *auth);

/* In a task, go on with a `cell auth seal on` that has not ended. Never waits. */
void users_reseal_resume(struct auth *auth);

/* For the health: why that fails, or NULL. Never waits. */
const char *users_trouble(const struct auth *auth);

/* After a restore: remove the accounts that this node's keys know as forgotten. */
int users_erase_forgotten(struct auth *auth, struct cell_call *call);

/* Whom the API key BEARER names; if that is "", the COOKIE. Or CELL_UNAUTHENTICATED. */
int users_secret_check(struct cell_call *call, const char *bearer, const char *cookie,
		       struct identity *ret_who);

/* WHO is of a token with a session. Fill in its grants, or return CELL_UNAUTHENTICATED. */
int users_session_check(struct cell_call *call, struct identity *who);

/* CELL_NOT_FOUND, or CELL_FAILED_PRECONDITION if the user is disabled. */
int users_assume(struct cell_call *call, const char *name, struct identity *ret_who);

/* Add the permissions of the roles among GRANTS. CELL_FAILED_PRECONDITION: too many. */
int grants_expand(struct cell_call *call, struct grants *grants);

/*
 * A login of LIFE_MS for USER, whose name has a colon. It keeps its own ROLES. ADDRESS and
 * SCHEME are those of the client. *RET_HEADER is the value of Set-Cookie.
 */
int users_cookie_open(struct auth *auth, struct cell_call *call, const char *user,
		      struct grants roles, bool has_factor, struct profile profile,
		      uint64_t life_ms, const char *address, const char *scheme,
		      const char **ret_header);

/*
 * password_verify() behind the brake on guesses for NAME. ADDRESS is NULL if it is unknown.
 * CELL_RESOURCE_EXHAUSTED comes with the header retry-after.
 */
int guess_judge(struct auth *auth, struct cell_call *call, const char *name,
		const char *address, const char *password, const char *hash);
