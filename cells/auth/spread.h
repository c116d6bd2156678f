/*
 * Carries revocations to the other instances of this cell. Each is kept for the life of a
 * ticket, so an instance that starts or comes back within that time gets it too.
 */
#pragma once

#include "auth.h"

int spread_open(struct auth *auth, struct cell_call *call);
void spread_close(struct auth *auth);

/* The arguments are those of a Revocation of proto/signer.proto. Waits up to a second. */
void spread_tell(struct auth *auth, struct cell_call *call, const char *user,
		 const char *session, cell_time tokens_at);

/* Names a node that has missed a revocation. NULL if there is none. */
const char *spread_trouble(const struct auth *auth);
