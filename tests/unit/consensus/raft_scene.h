/* Scripted scenes on a simulated Raft group. The test decides who starts an election. */
#pragma once

#include "test.h"
#include "tests/raft/claims.h"

#define M(id)            (&cluster.members[id])
#define N_SENT(id, kind) (M(id)->n_messages[CONSENSUS_MESSAGE_KIND_##kind])
#define SCENE(name)      TEST(name, .after = cluster_deinit)

/* Long enough for twenty messages or writes in a row; far shorter than a heartbeat. */
static inline void settle(void)
{
	cluster_run(2 * MS);
}

static inline void forget_messages(void)
{
	cluster_each(member)
		memset(member->n_messages, 0, sizeof member->n_messages);
}

static inline bool leads(unsigned id)
{
	return M(id)->status.role == RAFT_LEADER;
}

/* Member ID has not heard of a leader for a long time, by its clock. */
static inline void forget_leader(unsigned id)
{
	M(id)->clock_offset_ns += 2 * ELECTION_NS;
}

static inline void campaign(unsigned id)
{
	forget_leader(id);
	ck_assert_int_eq(member_step(M(id), &(struct raft_event){ .kind = RAFT_TICK }), 0);
}

/* Returns at the moment of the victory, with the first entry on its way. */
static inline void win(unsigned id)
{
	uint64_t until_ns = sim.now + 2 * MS;

	cluster_each(member)
		if (!leads(member->id))
			forget_leader(member->id);
	campaign(id);
	while (!leads(id))
		ck_assert_msg(cluster_step(until_ns), "member %u was not elected", id);
}

static inline void elect(unsigned id)
{
	win(id);
	settle();
}

/* Start all members. Member 1 leads in term 1, and entry 1 is committed. */
static inline void start(void)
{
	cluster_each(member) {
		member->is_patient = true;
		member_start(member);
	}
	elect(1);
	cluster_run(HEARTBEAT_NS);
	forget_messages();
}

static inline void begin(unsigned n, unsigned n_voters)
{
	cluster_init(1, n, UP_TO(n_voters));
	start();
}

static inline void restart(unsigned id)
{
	member_crash(M(id), 0);
	member_start(M(id));
}

static inline void propose(unsigned id, unsigned n)
{
	while (n--)
		ck_assert_int_eq(member_propose(M(id)), 0);
	settle();
}

/* Within two heartbeats, MEMBERS have applied the leader's whole log and hold nothing else.
 */
static inline void expect_agreement(unsigned members)
{
	cluster_run(2 * HEARTBEAT_NS);
	ck_assert(cluster_leader());
	cluster_each(member) {
		if (!(members & ONLY(member->id)))
			continue;
		ck_assert_uint_eq(member->applied, member_last(cluster_leader()));
		ck_assert_uint_eq(member->applied, member_last(member));
	}
}
