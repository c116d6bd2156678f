/* One timer for all groups: Raft's time-outs, and the upkeep that each heartbeat brings. */
#include "inside.h"

#include <cell/internal/clock.h>
#include <cell/internal/timer.h>
#include <limits.h>

/*
 * Each group costs CPU time with each heartbeat, and more while it elects. A member that
 * lacks this time misses its time-outs, and all groups elect without end. So the named logs
 * slow down by one step for so many of them, and their sum of work stays about the same.
 */
#define LOGS_PER_PACE  128
#define ELECTION_STEPS 64

unsigned beat_per_election(const struct groups *groups)
{
	return (unsigned)(groups->config.election_ms / groups->config.heartbeat_ms);
}

static void pace_group(struct group *group)
{
	const struct groups *groups = group->groups;

	if (group->number > GROUP_CATALOG)
		raft_set_times(group->raft,
			       groups->config.heartbeat_ms * groups->pace * NS_PER_MS,
			       group_election_ms(group) * NS_PER_MS);
}

void beat_set_pace(struct groups *groups, struct group *opened)
{
	size_t n_logs =
		groups->by_number.n > GROUP_CATALOG ? groups->by_number.n - GROUP_CATALOG : 1;
	unsigned pace = 1 + (unsigned)(n_logs - 1) / LOGS_PER_PACE;
	struct group *group;

	if (pace != groups->pace) {
		groups->pace = pace;
		list_walk(group, &groups->all, struct group, in_all)
			pace_group(group);
	} else if (opened) {
		pace_group(opened);
	}
}

uint64_t group_election_ms(const struct group *group)
{
	return group->groups->config.election_ms *
	       (group->number > GROUP_CATALOG ? group->groups->pace : 1);
}

/* ---- contact ---- */

/* Silence is counted in heartbeats: a pause of this process is not held against others. */
bool groups_hear(const struct groups *groups, uint64_t member)
{
	return peers_silent_beats(groups->peers, member) < beat_per_election(groups);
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

	if (groups->leaderless_beats < beat_per_election(groups))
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
	groups->leader_commit = message->commit;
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
		group->recovery_beats = beat_per_election(group->groups);
	else if (group->recovery_beats)
		group->recovery_beats--;
	return group->groups->has_resigned ||
	       group->stalled_beats > beat_per_election(group->groups);
}

bool group_was_stalled(const struct group *group)
{
	return group->recovery_beats > 0;
}

static void beat_group(struct group *group)
{
	history_save(group);
	compact(group);
	if (group->number != GROUP_STORE)
		lead_beat(group);
	if (must_hand_over(group))
		(void)lead_hand_over(group, group_successor(group));
	else if (group->leads && group != group->groups->store)
		align_group(group);
}

static void beat(struct groups *groups)
{
	/* Members begin at different counts, so two seldom give a lead away at once. */
	uint64_t count = groups->config.member % UINT32_MAX + ++groups->n_beats;
	bool is_paced = count % groups->pace == 0;
	struct group *group;

	groups->has_beaten = true;
	groups->leaderless_beats += groups->leaderless_beats < UINT_MAX;
	if (groups->must_list_peers)
		groups_list_peers(groups);
	/* Followers hear only their leader. Without one, they tell each other they live. */
	peers_beat(groups->peers, !beat_hears_leader(groups));
	beat_check_contact(groups);
	list_walk(group, &groups->all, struct group, in_all) {
		if (group->number <= GROUP_CATALOG || is_paced)
			beat_group(group);
	}
	if (is_paced)
		lead_even_out(groups,
			      count / groups->pace % (2 * beat_per_election(groups)) == 0);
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

/* Each tick looks at all groups. So the time-outs of named logs without a leader share ticks.
 */
uint64_t beat_due_ns(const struct group *group)
{
	uint64_t due_ns = raft_next_ns(group->raft), step_ns;

	if (group->is_asleep && group_status(group).role == RAFT_FOLLOWER)
		return UINT64_MAX;
	if (group->leader || group->groups->pace == 1 || due_ns == UINT64_MAX)
		return due_ns;
	step_ns = group_election_ms(group) * NS_PER_MS / ELECTION_STEPS;
	return (due_ns + step_ns - 1) / step_ns * step_ns;
}

/* A removed member stays awake until the other groups have let it go, too. */
static bool has_duty(const struct groups *groups)
{
	const struct group *group;

	list_walk(group, &groups->all, struct group, in_all)
		if (group != groups->store && !group->is_removed && !group->is_asleep &&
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
		uint64_t due_ns = beat_due_ns(group);

		if (due_ns <= now_ns)
			(void)turn_step(group, &(struct raft_event){ .kind = RAFT_TICK });
		else
			next_ns = least(next_ns, due_ns);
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
	groups->pace = 1;
	ev_timer_init(&groups->tick, on_tick, 0., 0.);
}
