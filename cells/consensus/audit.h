/*
 * Every few seconds a member looks at itself, and reports to the leader. The leader compares
 * the hashes of both stores after the same entry.
 */
#pragma once

#include "raft/raft.h"

#include <cell/cell.h>

struct consensus;

/* On the leader: the last trouble that a member has reported, and the last sound member. */
struct audit {
	uint64_t member;
	char trouble[CELL_ERROR_TEXT_MAX];
	uint64_t heard_ms;
	uint64_t sound_member, sound_ms;
};

/* Returns what cell_spawn_task() does. */
int audit_start(struct consensus *consensus);
/* Bring this member's own troubles up to date. */
void audit_look(struct consensus *consensus);
/* On the leader: a member's report. */
int audit_judge(struct consensus *consensus, struct cell_call *call,
		const struct consensus_report *report, struct consensus_verdict *ret_verdict);
/*
 * On the leader: if its store is damaged or its disk is full, give the lead to a sound
 * member, and wait for that. Returns whether it has tried.
 */
bool audit_hand_over(struct consensus *consensus, struct cell_call *call);
/* On the leader: another member's trouble, with its node's name; "" = none. */
const char *audit_trouble(const struct audit *audit);
