/*
 * Places the named logs that only some members hold. The catalog's leader plans (layout.h),
 * and writes in the catalog which members a log shall have. The log's leader moves it there
 * (mover.h) and reports that. Only then do the former holders let go of it.
 */
#pragma once

#include "../group/group.h"

struct consensus;

struct placer {
	struct task_lock lock; /* from a plan until its last entry */
	struct placer_leaver {
		uint64_t member, until_ms;
	} leavers[RAFT_MEMBERS_MAX];
	uint64_t members_hash, changed_ms; /* of the members and their regions */
};

/* 0, or CELL_INVALID_ARGUMENT for the copies or regions of the log NAME. */
int placer_check(const char *name, const struct consensus_placement *placement,
		 struct cell_error *err);

/* On the catalog's leader: Leader.Arrange of proto/consensus.proto. */
int placer_arrange(struct consensus *consensus, struct cell_call *call,
		   const struct consensus_listing *listing, uint64_t *ret_index);
/* On the catalog's leader: for some minutes, plans take all copies from MEMBER. */
void placer_vacate(struct placer *placer, uint64_t member);

/* Bring TROUBLE_REGION up to date; on the catalog's leader, plan. About once a second. */
void placer_look(struct consensus *consensus, struct cell_call *call);
