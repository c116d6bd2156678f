/*
 * Revocation. Change the tables first, and call these after the commit. They end tickets on
 * every node, and the front doors then trade their credentials again.
 *
 * They wait up to a second for the other nodes. A node that misses a revocation gets it
 * later, and the health names it until then.
 */
#pragma once

#include "auth.h"

/* Take the revocations of other instances. */
int revoke_serve(struct auth *auth, struct cell_call *call);

/* End the tickets of USER's SESSION, or with "" all tickets of USER. USER "" is everybody. */
void revoke_session(struct auth *auth, struct cell_call *call, const char *user,
		    const char *session);

/* End all tickets of USER, and all tokens that it has now. This one writes a table itself. */
int revoke_tokens(struct auth *auth, struct cell_call *call, const char *user);

/* When revoke_tokens() was last called for USER; 0 if not within the life of a token. */
int revoke_time(struct cell_call *call, const char *user, cell_time *ret_at);
