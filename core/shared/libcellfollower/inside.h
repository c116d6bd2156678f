/* What the files of this folder share. */
#pragma once

#include <cell/internal/follower.h>

/* ---- follow.c ---- */

void follower_stop(struct follower *follower);

/* ---- snapshot.c ---- */

/* The log lacks the entries up to INDEX. Returns as follower_fetch(). */
int follower_cross_gap(struct follower *follower, struct cell_call *call, uint64_t index);

/* ---- upkeep.c ---- */

/* Before each Follow. */
void follower_upkeep_start(struct follower *follower, struct cell_call *call);
/* The copy has applied BATCH. */
void follower_count(struct follower *follower, const struct logs_batch *batch);
/* Get all of the copy on disk, and tell consensus how far it is. */
int follower_release_all(struct follower *follower, struct cell_call *call);
