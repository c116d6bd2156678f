/*
 * Our access tokens: JWTs, signed with EdDSA. Each instance has a key of its own, which never
 * leaves its memory. The public half goes into a table, where every node finds it.
 */
#pragma once

#include "auth.h"

struct jose_token;

/* It serves the public keys. */
int tokens_open(struct auth *auth, struct cell_call *call);
void tokens_close(struct auth *auth);

/*
 * A token for WHO that lasts LIFE_MS; WHO's `ends` does not count. It lives in CALL. Waits,
 * and may write a table: call it outside of transactions.
 *
 * A token with a session has no grants. At each trade the session must still be there, and
 * the tables say what its user may do.
 */
int token_sign(struct auth *auth, struct cell_call *call, const struct identity *who,
	       uint64_t life_ms, const char **ret_token);

/* Whom TOKEN names, if it is ours, and not revoked. Else CELL_UNAUTHENTICATED. Waits. */
int token_check(struct auth *auth, struct cell_call *call, const struct jose_token *token,
		struct identity *ret_who);

/* Delete the keys of all instances, and count them. Each makes a new one when it next signs.
 */
int tokens_end_all(struct auth *auth, struct cell_call *call, uint32_t *ret_n_keys);
