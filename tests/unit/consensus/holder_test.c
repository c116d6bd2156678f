/* Which holder leads a log. */
#include "raft_scene.h"

#include "consensus/group/holder.h"

enum { FITNESSES = HOLDER_FIT + 1, ROOMS = CONSENSUS_ROOM_EXHAUSTED + 1 };
enum { STATES = FITNESSES * ROOMS };

static struct holder holders[4]; /* by member */

static unsigned next_leader(unsigned leader)
{
	struct holder best = { 0 };

	for (unsigned id = 1; id <= 3; id++)
		if (id != leader && holder_is_better(&holders[id], &best))
			best = holders[id];
	return holder_must_yield(&holders[leader], &best) ? (unsigned)best.member : leader;
}

static bool can_write(const struct holder *holder)
{
	return holder->fitness >= HOLDER_RESTS && holder->room != CONSENSUS_ROOM_EXHAUSTED;
}

TEST(one_move_finds_a_holder_that_can_write_and_the_lead_stays_there)
{
	for (unsigned all = 0; all < STATES * STATES * STATES; all++) {
		bool any_can_write = false;
		unsigned leader;

		for (unsigned id = 1, rest = all; id <= 3; id++, rest /= STATES) {
			holders[id] = (struct holder){ .member = id,
						       .fitness = rest % FITNESSES,
						       .room = rest % STATES / FITNESSES,
						       .leads = id };
			any_can_write |= can_write(&holders[id]);
		}
		leader = next_leader(1);
		ck_assert_int_eq(can_write(&holders[leader]), any_can_write);
		ck_assert_uint_eq(next_leader(leader), leader);
	}
}

/* The leader proposes while it has room, and looks for a better one at each heartbeat. */
static void run_beats(unsigned n)
{
	while (n--) {
		struct member *leader = cluster_leader();

		if (leader && can_write(&holders[leader->id]))
			(void)member_propose(leader);
		if (leader && next_leader(leader->id) != leader->id)
			(void)member_transfer(leader, next_leader(leader->id));
		cluster_run(HEARTBEAT_NS);
	}
}

SCENE(a_full_leader_costs_one_term_and_three_full_disks_cost_none)
{
	begin(3, 3);
	cluster_each(member) {
		member->is_patient = false;
		holders[member->id] =
			(struct holder){ .member = member->id, .fitness = HOLDER_FIT };
	}
	run_beats(5);
	holders[1].room = CONSENSUS_ROOM_EXHAUSTED;
	holders[2].room = CONSENSUS_ROOM_SCARCE;
	M(1)->disk_stalled_until_ns = sim.now + 200 * HEARTBEAT_NS;
	run_beats(50);
	ck_assert(leads(3));
	ck_assert_uint_gt(M(3)->applied, M(1)->applied + 40);

	holders[2].room = holders[3].room = CONSENSUS_ROOM_EXHAUSTED;
	run_beats(200);
	ck_assert_uint_eq(cluster_leader()->status.hard.term, 2);
	expect_agreement(UP_TO(3));
}
