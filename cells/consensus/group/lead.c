/*
 * Who leads a named log, or the catalog. Each reply to the leader says how the owner and the
 * disk on that node are. A leader hands over if its own owner is absent, if it lacks room, or
 * if it leads more logs than others. Members that do not hold the log get a notice of who
 * leads it.
 */
#include "holder.h"
#include "inside.h"

#include <string.h>

/* ---- room ---- */

void groups_set_nearly_full(struct groups *groups, bool is_nearly_full)
{
	groups->is_nearly_full = is_nearly_full;
}

void group_set_owner_full(struct group *group, bool is_full)
{
	group->is_owner_full = is_full;
}

static enum consensus_room own_room(const struct group *group)
{
	if (group->is_owner_full || group->groups->is_disk_full)
		return CONSENSUS_ROOM_EXHAUSTED;
	return group->groups->is_nearly_full ? CONSENSUS_ROOM_SCARCE : CONSENSUS_ROOM_AMPLE;
}

/* ---- owners ---- */

static enum consensus_owner own_owner(const struct group *group, uint64_t *ret_index)
{
	if (group->owner.attend)
		return group->owner.attend(group->owner.self, ret_index);
	*ret_index = group->applied;
	return CONSENSUS_OWNER_FOLLOWS;
}

static bool is_reply(const struct consensus_message *message)
{
	return message->kind == CONSENSUS_MESSAGE_KIND_HEARTBEAT_REPLY ||
	       message->kind == CONSENSUS_MESSAGE_KIND_APPEND_REPLY;
}

void lead_stamp(const struct group *group, struct consensus_message *message)
{
	if (group->number == GROUP_STORE || !is_reply(message))
		return;
	message->owner = own_owner(group, &message->owner_index);
	message->leads = group->groups->n_leads;
	message->room = own_room(group);
	/* So no leader gives it a lead to even them out, not even an older release. */
	if (message->room != CONSENSUS_ROOM_AMPLE &&
	    message->owner == CONSENSUS_OWNER_FOLLOWS)
		message->owner = CONSENSUS_OWNER_RESTS;
}

/* MEMBER's, or else the oldest. */
static size_t report_of(const struct group *group, uint64_t member)
{
	size_t oldest = 0;

	for (size_t i = 0; i < RAFT_MEMBERS_MAX; i++) {
		if (group->reports[i].member == member)
			return i;
		if (group->reports[i].beat < group->reports[oldest].beat)
			oldest = i;
	}
	return oldest;
}

/* NULL if MEMBER has not answered just now. */
static const struct report *fresh_report(const struct group *group, uint64_t member)
{
	const struct report *report = &group->reports[report_of(group, member)];

	return report->member == member && group->n_beats - report->beat < DOUBT_BEATS
		       ? report
		       : NULL;
}

static enum holder_fitness fitness_of(const struct group *group, const struct report *report)
{
	if (!report || report->owner < CONSENSUS_OWNER_RESTS)
		return HOLDER_UNFIT;
	if (report->index < group->past[0] || !group_has_caught_up(group, report->member))
		return HOLDER_LAGS;
	return report->owner == CONSENSUS_OWNER_RESTS ? HOLDER_RESTS : HOLDER_FIT;
}

bool lead_owner_is_ready(const struct group *group, uint64_t member)
{
	const struct report *report = fresh_report(group, member);
	uint64_t index;

	if (member == group->groups->config.member)
		return own_owner(group, &index) != CONSENSUS_OWNER_ABSENT;
	return fitness_of(group, report) >= HOLDER_RESTS ||
	       (report && report->owner == CONSENSUS_OWNER_UNTOLD);
}

/* Of the other voters that have answered just now. */
static struct holder best_successor(const struct group *group)
{
	struct consensus_members members = group_status(group).members;
	struct holder best = { 0 };

	for (size_t i = 0; i < members.n_members; i++) {
		const struct report *report = fresh_report(group, members.members[i].id);
		struct holder holder;

		if (!report || !members.members[i].votes)
			continue;
		holder = (struct holder){ .member = report->member,
					  .fitness = fitness_of(group, report),
					  .room = report->room,
					  .leads = report->leads };
		if (holder_is_better(&holder, &best))
			best = holder;
	}
	return best;
}

uint64_t group_successor(const struct group *group)
{
	struct holder best = best_successor(group);

	return best.fitness == HOLDER_UNFIT ? 0 : best.member;
}

uint64_t group_next_leader(const struct group *group)
{
	struct holder self = { .fitness = HOLDER_FIT, .room = own_room(group) };
	struct holder best = best_successor(group);

	if (group->absent_beats >= DOUBT_BEATS)
		self.fitness = HOLDER_UNFIT;
	return holder_must_yield(&self, &best) ? best.member : 0;
}

uint64_t group_fit_voter(const struct group *group, const char *node)
{
	struct consensus_members members = group_status(group).members;

	for (size_t i = 0; i < members.n_members; i++) {
		const struct consensus_member *member = &members.members[i];
		const struct report *report = fresh_report(group, member->id);

		if (member->votes && strcmp(member->node, node) == 0 &&
		    fitness_of(group, report) == HOLDER_FIT &&
		    report->room == CONSENSUS_ROOM_AMPLE)
			return member->id;
	}
	return 0;
}

void group_note_steered(struct group *group)
{
	group->is_steered = true;
}

int lead_hand_over(struct group *group, uint64_t member)
{
	return turn_step(group, &(struct raft_event){ RAFT_TRANSFER, .member = member });
}

/* ---- notices ---- */

static void notify_others(const struct group *group)
{
	const struct groups *groups = group->groups;
	struct consensus_members cluster = group_status(groups->store).members;

	for (size_t i = 0; i < cluster.n_members; i++)
		if (!group_find_member(group, cluster.members[i].id))
			peers_send(groups->peers,
				   &(struct consensus_message){
					   .group = group->number,
					   .kind = CONSENSUS_MESSAGE_KIND_NOTICE,
					   .from = groups->config.member,
					   .to = cluster.members[i].id,
					   .term = group->term });
}

bool lead_hear(struct group *group, const struct consensus_message *message)
{
	struct notice *notice = &group->notice;

	if (group->number != GROUP_STORE && is_reply(message))
		group->reports[report_of(group, message->from)] =
			(struct report){ .member = message->from,
					 .beat = group->n_beats,
					 .index = message->owner_index,
					 .leads = message->leads,
					 .owner = message->owner,
					 .room = message->room };
	if (message->kind != CONSENSUS_MESSAGE_KIND_NOTICE)
		return false;
	if (notice->leader && message->term < notice->term)
		return true;
	if (notice->leader != message->from)
		turn_touch(group);
	*notice = (struct notice){ message->from, message->term, group->n_beats };
	return true;
}

/* ---- each heartbeat ---- */

void lead_beat(struct group *group)
{
	unsigned period = beat_per_election(group->groups);
	uint64_t index, successor;

	if (++group->n_beats % period == 0) {
		group->past[0] = group->past[1];
		group->past[1] = group->commit;
	}
	if (group->notice.leader && group->n_beats - group->notice.beat > period) {
		group->notice.leader = 0;
		turn_touch(group);
	}
	if (!group->leads) {
		group->absent_beats = 0;
		return;
	}
	if (group->is_placed)
		notify_others(group);
	if (own_owner(group, &index) != CONSENSUS_OWNER_ABSENT)
		group->absent_beats = 0;
	else
		group->absent_beats++;
	successor = group_next_leader(group);
	if (successor)
		(void)lead_hand_over(group, successor);
}

/*
 * One lead at a time goes to a member that then has no more than this one. So each move
 * brings the counts closer, and the moves end. A quiet log goes first: no writer notices.
 */
void lead_even_out(struct groups *groups, bool may_move)
{
	struct holder taker = { 0 };
	struct group *group, *given = NULL;
	uint64_t index;

	groups->n_leads = 0;
	list_walk(group, &groups->all, struct group, in_all) {
		struct holder best;

		if (!group->leads || !group->owner.attend || group->is_steered ||
		    own_owner(group, &index) == CONSENSUS_OWNER_ABSENT)
			continue;
		groups->n_leads++;
		if (!may_move)
			continue;
		best = best_successor(group);
		if (best.fitness == HOLDER_FIT &&
		    (!given || best.leads < taker.leads ||
		     (best.leads == taker.leads && group->commit == group->past[0]))) {
			taker = best;
			given = group;
		}
	}
	if (given && taker.leads + 1 < groups->n_leads)
		(void)lead_hand_over(given, taker.member);
}
