/*
 * Who leads a named log. Each reply to the leader says how the owner on that node is. A
 * leader whose own owner is absent hands over, and so does one that leads more logs than
 * others. Members that do not hold the log get a notice of who leads it.
 */
#include "inside.h"

/* What a member is worth as the next leader. */
enum fitness { UNFIT, LAGS, RESTS, FIT };

/* ---- owners ---- */

static enum consensus_owner own_owner(const struct group *group, uint64_t *ret_index)
{
	return group->owner.attend(group->owner.self, ret_index);
}

static bool is_reply(const struct consensus_message *message)
{
	return message->kind == CONSENSUS_MESSAGE_KIND_HEARTBEAT_REPLY ||
	       message->kind == CONSENSUS_MESSAGE_KIND_APPEND_REPLY;
}

void lead_stamp(const struct group *group, struct consensus_message *message)
{
	if (!group->owner.attend || !is_reply(message))
		return;
	message->owner = own_owner(group, &message->owner_index);
	message->leads = group->groups->n_leads;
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

static enum fitness fitness_of(const struct group *group, const struct report *report)
{
	if (!report || report->owner < CONSENSUS_OWNER_RESTS)
		return UNFIT;
	if (report->index < group->past[0] || !group_has_caught_up(group, report->member))
		return LAGS;
	return report->owner == CONSENSUS_OWNER_RESTS ? RESTS : FIT;
}

bool lead_owner_is_ready(const struct group *group, uint64_t member)
{
	const struct report *report = fresh_report(group, member);
	uint64_t index;

	if (member == group->groups->config.member)
		return own_owner(group, &index) != CONSENSUS_OWNER_ABSENT;
	return fitness_of(group, report) >= RESTS ||
	       (report && report->owner == CONSENSUS_OWNER_UNTOLD);
}

/* The fittest voter, if it is at least LEAST; of equals, the one that leads the fewest. */
static const struct report *best_successor(const struct group *group, enum fitness least)
{
	struct consensus_members members = group_status(group).members;
	const struct report *best = NULL;

	for (size_t i = 0; i < members.n_members; i++) {
		const struct report *report = fresh_report(group, members.members[i].id);
		enum fitness fitness = fitness_of(group, report);

		if (!members.members[i].votes || fitness < least)
			continue;
		if (!best || fitness > least || report->leads < best->leads)
			best = report;
		least = fitness;
	}
	return best;
}

uint64_t group_successor(const struct group *group)
{
	const struct report *best = group->owner.attend ? best_successor(group, LAGS) : NULL;

	return best ? best->member : 0;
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

	if (group->owner.attend && is_reply(message))
		group->reports[report_of(group, message->from)] =
			(struct report){ .member = message->from,
					 .beat = group->n_beats,
					 .index = message->owner_index,
					 .leads = message->leads,
					 .owner = message->owner };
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
	else if (++group->absent_beats >= DOUBT_BEATS && (successor = group_successor(group)))
		(void)lead_hand_over(group, successor);
}

/*
 * One lead at a time goes to a member that then has no more than this one. So each move
 * brings the counts closer, and the moves end. A quiet log goes first: no writer notices.
 */
void lead_even_out(struct groups *groups, bool may_move)
{
	const struct report *taker = NULL;
	struct group *group, *given = NULL;
	uint64_t index;

	groups->n_leads = 0;
	list_walk(group, &groups->all, struct group, in_all) {
		const struct report *report;

		if (!group->leads || !group->owner.attend ||
		    own_owner(group, &index) == CONSENSUS_OWNER_ABSENT)
			continue;
		groups->n_leads++;
		report = may_move ? best_successor(group, FIT) : NULL;
		if (report &&
		    (!taker || report->leads < taker->leads ||
		     (report->leads == taker->leads && group->commit == group->past[0]))) {
			taker = report;
			given = group;
		}
	}
	if (taker && taker->leads + 1 < groups->n_leads)
		(void)lead_hand_over(given, taker->member);
}
