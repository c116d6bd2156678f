/*
 * A restore brings back factors that were removed, and recovery codes that were used. Nothing
 * in the backup says which. So if it has a factor, the health fails, and no recovery code
 * works, until the owner has run `cell auth accept`. A row says so for all nodes.
 */
#pragma once

#include "auth.h"

#include "auth.cell.h"

/* The tables are of a backup from AT; 0 if that is unknown. Waits. */
int review_begin(struct auth *auth, struct cell_call *call, cell_time at);

/* CELL_PERMISSION_DENIED while the review is open. Waits. */
int review_must_be_done(struct cell_call *call);

/* Read the row for the health. A task goes on with that while the review is open. Waits. */
void review_load(struct auth *auth, struct cell_call *call);

/* For the health; or NULL. It starts the next read. Never waits. */
const char *review_trouble(struct auth *auth);

/* The handler Auth.AcceptRestore. */
int on_accept_restore(struct cell_call *call, void *self, const struct auth_acceptance *in,
		      struct auth_outcome *out);
