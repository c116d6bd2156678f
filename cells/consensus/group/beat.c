/* One timer for all groups: Raft's time-outs, and the upkeep that each heartbeat brings. */
#include "inside.h"

#include <cell/internal/clock.h>
#include <cell/internal/timer.h>
#include <limits.h>

/* A leader that was silent for so many heartbeats may be gone. */
#define DOUBT_BEATS 3

static unsigned election_beats(const struct groups *groups)
{
	return (unsigned)(groups->config.election_ms / groups->config.heartbeat_ms);
}

/* ---- contact ---- */

/* Silence is counted in heartbeats: a pause of this process is not held against others. */
bool groups_hear(const struct groups *groups, uint64_t member)
{
	return peers_silent_beats(groups->peers, member) < election_beats(groups);
}

bool beat_hears_leader(const struct groups *groups)
{
	return groups->store->leader == groups->config.member ||
	       (groups->store->leader && groups->leaderless_beats < DOUBT_BEATS);
}

static bool has_contact(const struct groups *groups)
{
	struct raft_status status = group_status(groups->store);
	size_t n_voters = 0, n_heard = 0;

	if (groups->leaderless_beats < election_beats(groups))
		return true;
	for (size_t i = 0; i < status.members.n_members; i++) {
		const struct consensus_member *member = &status.members.members[i];

		n_voters += member->votes;
		n_heard += member->votes && groups_hear(groups, member->id);
	}
	return n_heard > n_voters / 2;
}

void beat_hear(struct groups *groups, const struct consensus_message *message)
{
	if ((message->kind != CONSENSUS_MESSAGE_KIND_HEARTBEAT &&
	     message->kind != CONSENSUS_MESSAGE_KIND_APPEND) ||
	    message->term < groups->store->term)
		return;
	groups->leaderless_beats = 0;
	groups->told_commit = message->commit;
}

void beat_check_contact(struct groups *groups)
{
	if (groups->is_cut_off == !has_contact(groups))
		return;
	groups->is_cut_off = !groups->is_cut_off;
	cell_log(CELL_LOG_INFO, "raft", groups->is_cut_off ? "cut_off" : "in_contact", NULL);
	condition_wake(groups->config.news);
}

bool groups_are_cut_off(const struct groups *groups)
{
	return groups->is_cut_off;
}

/* ---- upkeep ---- */

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* The last entry that no member needs from this leader any more. */
static uint64_t unneeded(const struct group *group)
{
	struct consensus_members members = group_status(group).members;
	struct raft_progress progress;
	uint64_t index = group->applied;

	for (size_t i = 0; i < members.n_members; i++)
		if (groups_hear(group->groups, members.members[i].id) &&
		    group_get_progress(group, members.members[i].id, &progress))
			index = least(index, progress.match);
	return index;
}

static void compact(struct group *group)
{
	const struct group_owner *owner = &group->owner;
	uint64_t index = owner->durable ? owner->durable(owner->self) : 0;
	struct wal_stat stat;

	index = least(index, owner->keep_bytes ? group->keep[0] : group->applied);
	if (index < group->log.first(group->log.self))
		return;
	wal_get_stat(group->groups->config.wal, &stat);
	if (stat.file_bytes < WAITING_LOG_BYTES)
		index = least(index, unneeded(group));
	(void)wal_compact(group->wal, index + 1);
}

/* A leader whose disk lags behind a majority's answers nobody: another one does better. */
static bool must_hand_over(struct group *group)
{
	struct raft_status status = group_status(group);

	if (status.role != RAFT_LEADER || status.transfer_to)
		return false;
	if (status.commit > group->commit)
		group->stalled_beats++;
	if (group->stalled_beats >= DOUBT_BEATS)
		group->recovery_beats = election_beats(group->groups);
	else if (group->recovery_beats)
		group->recovery_beats--;
	return group->groups->has_resigned ||
	       group->stalled_beats > election_beats(group->groups);
}

bool group_was_stalled(const struct group *group)
{
	return group->recovery_beats > 0;
}

static void beat(struct groups *groups)
{
	struct group *group;

	groups->leaderless_beats += groups->leaderless_beats < UINT_MAX;
	/* Followers hear only their leader. Without one, they tell each other they live. */
	peers_beat(groups->peers, !beat_hears_leader(groups));
	beat_check_contact(groups);
	list_walk(group, &groups->all, struct group, in_all) {
		compact(group);
		if (must_hand_over(group))
			(void)turn_step(group, &(struct raft_event){ .kind = RAFT_TRANSFER });
		else if (group->leads && group != groups->store)
			align_group(group);
	}
}

/* ---- the timer ---- */

void beat_wake_at(struct groups *groups, uint64_t at_ns)
{
	if ((ev_is_active(&groups->tick) && groups->tick_ns <= at_ns) ||
	    ev_is_pending(&groups->tick))
		return;
	groups->tick_ns = at_ns;
	timer_start_at(groups->ev, &groups->tick, at_ns);
}

/* A removed member stays awake until the other groups have let it go, too. */
static bool has_duty(const struct groups *groups)
{
	const struct group *group;

	list_walk(group, &groups->all, struct group, in_all)
		if (group != groups->store && !group->is_removed &&
		    (group->leads || group_find_member(group, groups->config.member)))
			return true;
	return false;
}

static void on_tick(struct ev_loop *, ev_timer *timer, int)
{
	struct groups *groups = cell_container_of(timer, struct groups, tick);
	uint64_t heartbeat_ns = groups->config.heartbeat_ms * NS_PER_MS;
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC), next_ns;
	struct group *group;

	if (groups->is_halted || (groups->is_dormant && !has_duty(groups)))
		return;
	if (now_ns >= groups->beat_ns) {
		groups->beat_ns = (now_ns / heartbeat_ns + 1) * heartbeat_ns;
		beat(groups);
	}
	next_ns = groups->beat_ns;
	list_walk(group, &groups->all, struct group, in_all) {
		if (raft_next_ns(group->raft) <= now_ns)
			(void)turn_step(group, &(struct raft_event){ .kind = RAFT_TICK });
		else
			next_ns = least(next_ns, raft_next_ns(group->raft));
	}
	beat_wake_at(groups, next_ns);
}

void groups_set_dormant(struct groups *groups, bool is_dormant)
{
	if (groups->is_dormant == is_dormant)
		return;
	groups->is_dormant = is_dormant;
	beat_wake_at(groups, 0);
}

void beat_init(struct groups *groups)
{
	ev_timer_init(&groups->tick, on_tick, 0., 0.);
}
