/*
 * After a restore, the users that came since the backup are gone, and their numbers go to
 * others. So the tokens that were issued since must end. Their keys are in the backup, and
 * may have signed older tokens, too. So each such key gets a cutoff: a row in `revoked`.
 */
#pragma once

#include "auth.h"

/* If this node was restored, give each key its cutoff, and remove forgotten accounts. Waits.
 */
int restored_apply(struct auth *auth, struct cell_call *call);

/* Try that in a task, until it works. Never waits. */
void restored_start(struct auth *auth);

/* The same at the start of the cell. It waits for a few seconds at most. */
void restored_open(struct auth *auth, struct cell_call *call);

/* Since when this instance has run without a restore of its node. */
cell_time restored_up_since(const struct auth *auth);

/* When the tables were restored, if that was in the last minutes; else 0. Waits. */
int restored_lately(struct cell_call *call, cell_time *ret_at);

/* The time from which on the tokens of the key KEY_ID are void; 0 if none are. Waits. */
int restored_cutoff(struct cell_call *call, const char *key_id, cell_time *ret_at);
