/* The way from a credential to the part that knows it. All of these wait. */
#pragma once

#include "auth.h"

/* BEARER is a token or an API key; if it is "", COOKIE counts. Or CELL_UNAUTHENTICATED. */
int credential_check(struct auth *auth, struct cell_call *call, const char *bearer,
		     const char *cookie, struct identity *ret_who);

/* The user whom the node's owner names in `cell call --as`. Or CELL_NOT_FOUND. */
int credential_assume(struct auth *auth, struct cell_call *call, const char *user,
		      struct identity *ret_who);
