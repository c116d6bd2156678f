#include "audit.h"

#include "consensus.h"
#include "group/peers.h"

#include <cell/internal/clock.h>
#include <cell/internal/node.h>
#include <stdio.h>

#define EVERY_MS 2000
/* A report counts for so long. */
#define VALID_MS (3 * EVERY_MS)

void audit_look(struct consensus *consensus)
{
	struct kv_stat stat;

	kv_get_stat(consensus->store.kv, &stat);
	groups_set_nearly_full(consensus->groups, stat.is_disk_full);
	if (stat.trouble)
		trouble_set(&consensus->trouble, TROUBLE_DAMAGED, "%s; see cell-consensus(8)",
			    stat.trouble);
	else
		trouble_clear(&consensus->trouble, TROUBLE_DAMAGED);
	if (stat.is_disk_full)
		trouble_set(&consensus->trouble, TROUBLE_FULL,
			    "the disk is full, or nearly so: make room on it");
	else if (stat.is_full)
		trouble_set(&consensus->trouble, TROUBLE_FULL,
			    "the store is full: delete keys, or raise max-size");
	else
		trouble_clear(&consensus->trouble, TROUBLE_FULL);
}

static bool is_sound(struct consensus *consensus)
{
	struct kv_stat stat;

	kv_get_stat(consensus->store.kv, &stat);
	return !stat.trouble && !stat.is_disk_full;
}

static void report(struct consensus *consensus, struct cell_call *call)
{
	const struct kv *kv = consensus->store.kv;
	const struct consensus_report in = { .member = consensus->record->member,
					     .index = kv_applied(kv),
					     .hash = kv_hash(kv),
					     .trouble = trouble_text(&consensus->trouble),
					     .sound = is_sound(consensus) };
	struct cell_call *to = peers_call(call, leader_node(consensus->members));
	struct consensus_verdict verdict;

	if (consensus_leader_audit(cell_within_ms(to, EVERY_MS), &in, &verdict) < 0 ||
	    !verdict.compared)
		return;
	if (verdict.differs)
		trouble_set(&consensus->trouble, TROUBLE_DIFFERS,
			    "the store differs from the leader's; see cell-consensus(8)");
	else
		trouble_clear(&consensus->trouble, TROUBLE_DIFFERS);
}

static void audit_task(struct cell_call *call, void *userdata)
{
	struct consensus *consensus = userdata;

	cell_idle_begin(call);
	while (cell_sleep_ms(call, EVERY_MS) == 0) {
		struct cell_arena_mark mark = cell_mark(call);

		audit_look(consensus);
		if (members_is_active(consensus->members))
			catalog_look(&consensus->catalog);
		if (members_is_active(consensus->members) &&
		    *leader_node(consensus->members) &&
		    group_status(consensus->store.group).role != RAFT_LEADER)
			report(consensus, call);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

int audit_start(struct consensus *consensus)
{
	return cell_spawn_task(consensus->call, audit_task, consensus);
}

bool audit_hand_over(struct consensus *consensus, struct cell_call *call)
{
	struct audit *audit = &consensus->audit;
	struct group *group = consensus->store.group;

	if (is_sound(consensus) || clock_ms(CLOCK_MONOTONIC) - audit->sound_ms >= VALID_MS ||
	    !group_has_caught_up(group, audit->sound_member))
		return false;
	(void)group_transfer(group, call, audit->sound_member);
	/* A report is good for one try: that member may be full by now, too. */
	audit->sound_member = 0;
	return true;
}

int audit_judge(struct consensus *consensus, struct cell_call *call,
		const struct consensus_report *report, struct consensus_verdict *ret_verdict)
{
	const char *node = cell_call_peer(call)->node;
	struct audit *audit = &consensus->audit;
	uint64_t hash = 0;
	struct kv_stat own;

	if (!group_find_member(consensus->store.group, report->member))
		return cell_refuse(call, CELL_PERMISSION_DENIED, "%s is not a member", node);
	kv_get_stat(consensus->store.kv, &own);
	ret_verdict->compared =
		!own.trouble && store_get_hash(&consensus->store, report->index, &hash);
	ret_verdict->differs = ret_verdict->compared && hash != report->hash;
	if (*report->trouble) {
		audit->member = report->member;
		audit->heard_ms = clock_ms(CLOCK_MONOTONIC);
		(void)snprintf(audit->trouble, sizeof audit->trouble, "%s: %s", node,
			       report->trouble);
	} else if (audit->member == report->member) {
		audit->trouble[0] = '\0';
	}
	if (report->sound && !ret_verdict->differs &&
	    group_find_member(consensus->store.group, report->member)->votes) {
		audit->sound_member = report->member;
		audit->sound_ms = clock_ms(CLOCK_MONOTONIC);
	} else if (audit->sound_member == report->member) {
		audit->sound_member = 0;
	}
	(void)audit_hand_over(consensus, call);
	return 0;
}

const char *audit_trouble(const struct audit *audit)
{
	return clock_ms(CLOCK_MONOTONIC) - audit->heard_ms < VALID_MS ? audit->trouble : "";
}
