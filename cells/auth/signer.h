/* The service Tickets of proto/ticket.proto. Each instance signs with a key of its own. */
#pragma once

#include "auth.h"

int signer_open(struct auth *auth, struct cell_call *call);
void signer_close(struct auth *auth);

/* As ledger_revoke(), for a revocation AGE_MS ago. It tells those who watch. Never waits. */
void signer_revoke(struct auth *auth, const char *user, const char *session, uint64_t age_ms);
/*
 * Return when the revocations so far are sent. It waits for no reader: each looks for news
 * before it lets a request in.
 */
void signer_flush(struct cell_call *call);
