/*
 * Raft groups of 3, 5 and 7 voters under random faults. tests/raft/claims.c checks safety
 * after every step. Then the faults end, and the group must make progress: with all its
 * members, and with a bare majority.
 *
 * SIM_SEEDS=10000 runs so many seeds. SIM_SEED=7 SIM_TRACE=1 replays one and prints its
 * events.
 */
#include "consensus/raft/raft.h"
#include "tests/raft/claims.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STEPS         5000
#define SPARE_MEMBERS 2
#define PASSED_READS  32
#define PROGRESS_NS   (10000 * MS)

static struct {
	uint64_t committed, leaders, reads, snapshots, changes, joint_changes, torn_writes;
	uint64_t passed_reads;
} total;

static struct member *any_member(void)
{
	return &cluster.members[1 + draw(cluster.n_members)];
}

static unsigned any_set(void)
{
	return (unsigned)draw(ONLY(cluster.n_members)) << 1;
}

static uint64_t one_of(uint64_t a, uint64_t b, uint64_t c)
{
	return (const uint64_t[]){ a, b, c }[draw(3)];
}

/* Deposed leaders that do not know it yet are chosen too. */
static struct member *any_leader(void)
{
	struct member *chosen = any_member();
	unsigned n = 0;

	cluster_each(member)
		if (member->status.role == RAFT_LEADER && !draw(++n))
			chosen = member;
	return chosen;
}

static bool is_running(const struct member *member)
{
	return member->raft && member->paused_until_ns <= sim.now;
}

static void crash(struct member *member)
{
	size_t n = raft_memory_n_torn(member->memory), n_kept = one_of(0, draw(n), n);

	total.torn_writes += n_kept && n_kept < n;
	member_crash(member, n_kept);
}

static void reboot(struct member *member)
{
	crash(member);
	member_start(member);
}

static void lose_power(struct member *member)
{
	cluster_each(other)
		if (other == member || draw_percent(80))
			reboot(other);
}

static void isolate(struct member *member)
{
	cluster_split(ONLY(member->id));
}

static void split(struct member *member)
{
	cluster_split(ONLY(member->id) | any_set());
}

static void deafen(struct member *member)
{
	member->deaf_to = draw_percent(50) ? ~0u : any_set();
}

static void mute(struct member *member)
{
	cluster_each(other)
		if (draw_percent(70))
			other->deaf_to |= ONLY(member->id);
}

static void suspend(struct member *member)
{
	member->paused_until_ns = sim.now + draw(4 * ELECTION_NS);
}

static void stall_disk(struct member *member)
{
	member->disk_stalled_until_ns = sim.now + draw(4 * ELECTION_NS);
}

static void refuse_appends(struct member *member)
{
	raft_memory_refuse(member->memory, -ENOMEM);
}

static void jump_clock(struct member *member)
{
	member->clock_offset_ns += one_of(HEARTBEAT_NS, ELECTION_NS, 3600000 * MS);
}

static void lose_stream(struct member *member)
{
	(void)member_step(member, &(struct raft_event){ RAFT_UNREACHABLE,
							.member = any_member()->id });
}

static void compact(struct member *member)
{
	member_compact(member, draw_percent(50) ? member->applied : draw(member->applied));
}

static void transfer(struct member *member)
{
	(void)member_transfer(member, draw(cluster.n_members + 1));
}

static void change(struct member *member)
{
	unsigned voters = member_sets(&member->status.members).voters;

	voters = draw_percent(70) ? voters ^ ONLY(any_member()->id) : any_set();
	if (member_change(member, voters, any_set()) < 0)
		return;
	total.changes++;
	total.joint_changes += member_sets(&member->status.members).outgoing != 0;
}

static void change_unseen(struct member *member)
{
	isolate(member);
	change(member);
}

static void (*const faults[])(struct member *member) = {
	crash,       reboot,  lose_power, isolate,          split,          deafen,
	mute,        suspend, stall_disk, member_fail_disk, refuse_appends, jump_clock,
	lose_stream, compact, transfer,   change_unseen,
};
#define N_FAULTS (sizeof faults / sizeof *faults)

/* Each seed has its own mix. A few frequent faults reach states that an even mix never does.
 */
struct plan {
	uint64_t faults;          /* a bit for each that is used */
	uint64_t fault_per_mille; /* of steps */
	uint64_t ambush_percent;  /* of new leaders: a fault hits within a few steps */
	uint64_t change_percent;  /* of requests */
	uint64_t compact_percent; /* of requests */
	uint64_t request_ns;      /* between requests, at most */
	uint64_t repair_ns;
};

static void inject(const struct plan *plan, struct member *member)
{
	uint64_t i;

	do
		i = draw(N_FAULTS);
	while (!(plan->faults >> i & 1));
	if (is_running(member))
		faults[i](member);
}

/* Reads that members have passed on. Each may reach any member, at any later time. */
static struct passed_read {
	uint64_t member, term;
	uint64_t committed; /* when it began */
} passed_reads[PASSED_READS];

static void pass_read_on(void)
{
	cluster_each(sender) {
		if (is_running(sender))
			passed_reads[draw(PASSED_READS)] = (struct passed_read){
				.member = sender->id,
				.term = sender->status.hard.term,
				.committed = claims_committed(),
			};
	}
	cluster_each(member) {
		for (size_t i = 0; i < PASSED_READS && is_running(member); i++) {
			const struct passed_read *read = &passed_reads[i];

			if (!raft_confirms_read(member->raft, read->member, read->term))
				continue;
			claim(member->status.commit >= read->committed,
			      "a read that was passed on sees all that was committed before it");
			claim(read->term <= member->status.hard.term,
			      "a member that has seen a later term confirms no read");
			total.passed_reads++;
		}
	}
}

static void request(const struct plan *plan, struct member *member)
{
	pass_read_on();
	if (!is_running(member))
		return;
	if (draw(100) < plan->compact_percent)
		compact(member);
	if (draw(100) < plan->change_percent)
		change(member);
	else if (draw_percent(55))
		(void)member_propose(member);
	else if (draw_percent(85))
		(void)member_read(member);
	else
		(void)member_step(member, &(struct raft_event){ .kind = RAFT_ANNOUNCE,
								.member = one_of(0, 1, 2) });
}

static void repair(unsigned percent)
{
	if (draw_percent(percent))
		cluster_split(0);
	cluster_each(member) {
		if (!draw_percent(percent))
			continue;
		raft_memory_refuse(member->memory, 0);
		if (member->has_failed)
			crash(member);
		member_start(member);
	}
}

static void draw_plan(struct plan *plan)
{
	plan->faults = 1 + draw((1u << N_FAULTS) - 1);
	plan->fault_per_mille = one_of(3, 10, 30);
	plan->ambush_percent = one_of(0, 40, 80);
	plan->change_percent = one_of(0, 5, 60);
	plan->compact_percent = one_of(0, 3, 40);
	plan->request_ns = one_of(10, 50, 200) * MS;
	plan->repair_ns = one_of(200, 600, 1500) * MS;
}

static void draw_world(void)
{
	bool is_skewed = draw_percent(50);

	memset(passed_reads, 0, sizeof passed_reads);
	sim.weather.loss_percent = (double)one_of(0, 3, 20);
	sim.weather.repeat_percent = (double)one_of(0, 3, 15);
	sim.weather.straggle_percent = (double)one_of(0, 1, 10);
	cluster.batch_percent = (unsigned)one_of(0, 30, 90);
	sim.weather.delay = one_of(1, 10, 60) * MS;
	cluster.disk_ns = one_of(1, 10, 100) * MS;
	cluster.config.batch_bytes = one_of(1, 24, 1024);
	cluster.config.batch_ns = one_of(0, 4, 40) * MS;
	cluster.config.unread_batch_ns = one_of(0, 20, 40) * MS;
	cluster.config.window_bytes = one_of(16, 128, 4096);
	cluster.config.window_messages = one_of(1, 4, 64);
	cluster.config.uncommitted_bytes = one_of(64, 512, 65536);
	cluster_each(member) {
		member->clock_offset_ns = draw(100000 * MS);
		member->clock_percent = is_skewed ? 50 + (unsigned)draw(100) : 100;
		member_start(member);
	}
}

static void run_faults(const struct plan *plan)
{
	uint64_t request_at_ns = 0, repair_at_ns = 0, ambush_at = NEVER, term = 0;

	while (sim.step < STEPS) {
		struct member *member = cluster_step(request_at_ns);

		if (!member) {
			request(plan, any_leader());
			/* Without a leader, refused requests would use up the steps. */
			request_at_ns += draw(cluster_leader() ? plan->request_ns : 200 * MS);
		} else if (member->status.role == RAFT_LEADER &&
			   member->status.hard.term > term) {
			term = member->status.hard.term;
			request(plan, member);
			if (draw(100) < plan->ambush_percent)
				ambush_at = sim.step + draw(one_of(2, 15, 60));
		} else if (draw(1000) < plan->fault_per_mille) {
			inject(plan, draw_percent(70) ? member : any_member());
		}
		if (sim.step >= ambush_at) {
			inject(plan, any_leader());
			ambush_at = NEVER;
		}
		if (sim.now >= repair_at_ns) {
			repair(50);
			repair_at_ns = sim.now + draw(plan->repair_ns);
		}
	}
}

/* Whether LEADER serves a read, and gets a new entry to all its members that are up. */
static bool serves(struct member *leader)
{
	uint64_t reads = leader->reads_served, index = member_last(leader) + 1;

	if (member_propose(leader) < 0 || member_read(leader) < 0)
		return false;
	cluster_run(3 * HEARTBEAT_NS);
	cluster_each(member)
		if (member->raft &&
		    (member_sets(&leader->status.members).all & ONLY(member->id)) &&
		    (member->applied < index || member->status.is_removed))
			return false;
	return leader->status.is_ready && !leader->status.is_changing &&
	       leader->reads_served > reads;
}

static struct member *await_progress(const char *text)
{
	uint64_t until_ns = sim.now + PROGRESS_NS;

	for (;;) {
		struct member *leader = cluster_leader();

		if (leader && is_running(leader) && serves(leader))
			return leader;
		claim(sim.now < until_ns, "%s", text);
		cluster_run(HEARTBEAT_NS);
	}
}

static void check_progress(void)
{
	struct member *victim;
	unsigned voters;

	cluster_calm();
	repair(100);
	victim = await_progress("progress once the faults end");
	voters = member_sets(&victim->status.members).voters;
	for (int n = (__builtin_popcount(voters) - 1) / 2; n > 0; victim = any_member()) {
		if (victim->raft && (voters & ONLY(victim->id))) {
			crash(victim);
			n--;
		}
	}
	(void)await_progress("progress with a bare majority");
}

static void run_seed(uint64_t seed)
{
	unsigned n_voters = 3 + 2 * (unsigned)(seed % 3);
	struct plan plan;

	cluster_init(seed, n_voters + SPARE_MEMBERS, UP_TO(n_voters));
	draw_plan(&plan);
	draw_world();
	run_faults(&plan);
	total.committed += claims_committed();
	total.leaders += claims_n_leaders();
	cluster_each(member) {
		total.reads += member->reads_served;
		total.snapshots += member->n_snapshots;
	}
	check_progress();
	cluster_deinit();
}

int main(void)
{
	uint64_t seeds = sim_setting("SIM_SEEDS", 300);

	sim_each_seed(seed, seeds) run_seed(seed);
	if (getenv("SIM_SEED"))
		return 0;
	if (getenv("SIM_SEEDS"))
		printf("%" PRIu64 " seeds of %d steps: %" PRIu64 " leaders, %" PRIu64
		       " entries, %" PRIu64 " reads, %" PRIu64 " snapshots, %" PRIu64
		       " changes (%" PRIu64 " joint), %" PRIu64 " torn writes\n",
		       seeds, STEPS, total.leaders, total.committed, total.reads,
		       total.snapshots, total.changes, total.joint_changes,
		       total.torn_writes);
	claim(total.leaders > 3 * seeds && total.committed > 30 * seeds && total.reads &&
		      total.passed_reads && total.snapshots && total.joint_changes &&
		      total.torn_writes,
	      "the runs reach what they are meant to test");
	return 0;
}
