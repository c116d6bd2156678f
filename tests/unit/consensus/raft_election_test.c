/* Elections, transfer and reads. "etcd:" names the scenario of etcd-io/raft with that
 * meaning. */
#include "raft_scene.h"

/* etcd: single_node */
SCENE(a_sole_voter_leads_at_once_and_commits_after_its_write)
{
	cluster_init(1, 1, ONLY(1));
	member_start(M(1));
	ck_assert_int_eq(member_propose(M(1)), 0);
	ck_assert_int_eq(member_read(M(1)), 0);
	ck_assert_uint_eq(M(1)->status.commit + M(1)->reads_served, 0);
	settle();
	ck_assert_uint_eq(M(1)->applied, 2);
	ck_assert_uint_eq(M(1)->reads_served, 1);
}

/* etcd: campaign */
SCENE(the_first_leader_logs_the_members)
{
	begin(3, 3);
	cluster_each(member) {
		ck_assert_uint_eq(member->status.leader, 1);
		ck_assert_uint_eq(member->status.hard.term, 1);
		ck_assert_uint_eq(member->status.members_index, 1);
	}
}

/* etcd: prevote */
SCENE(a_member_that_lags_cannot_start_a_term)
{
	begin(3, 3);
	cluster_split(ONLY(3));
	propose(1, 1);
	cluster_split(ONLY(1));
	forget_leader(2);
	campaign(3);
	settle();
	ck_assert_uint_eq(M(3)->status.hard.term, 1);
	elect(2);
	expect_agreement(ONLY(2) | ONLY(3));
}

SCENE(the_time_out_of_a_member_that_lags_starts_the_election_of_another)
{
	begin(3, 3);
	M(2)->is_patient = false;
	cluster_split(ONLY(3));
	propose(1, 1);
	member_crash(M(1), 0);
	cluster_split(0);
	cluster_run(ELECTION_NS);
	ck_assert_int_eq(M(2)->status.role, RAFT_FOLLOWER);
	campaign(3);
	settle();
	ck_assert(leads(2));
}

/* etcd: prevote_checkquorum, forget_leader_prevote_checkquorum */
SCENE(prevotes_are_granted_only_without_a_live_leader)
{
	begin(3, 3);
	campaign(3);
	settle();
	ck_assert_uint_eq(M(3)->status.hard.term, 1);
	forget_leader(2);
	campaign(3);
	settle();
	ck_assert(leads(3) && !leads(1));
}

/* etcd: forget_leader */
SCENE(a_member_that_was_cut_off_returns_without_an_election)
{
	begin(3, 3);
	M(3)->is_patient = false;
	cluster_split(ONLY(3));
	cluster_run(10 * ELECTION_NS);
	ck_assert_uint_eq(M(3)->status.leader, 0);
	cluster_split(0);
	expect_agreement(UP_TO(3));
	ck_assert_uint_eq(M(3)->status.leader, 1);
	ck_assert_uint_eq(M(3)->status.hard.term, 1);
}

/* etcd: checkquorum */
SCENE(votes_are_ignored_while_the_leader_lives)
{
	struct consensus_message vote = { .group = 1,
					  .kind = CONSENSUS_MESSAGE_KIND_VOTE,
					  .from = 3,
					  .term = 2,
					  .index = 1,
					  .index_term = 1 };

	begin(3, 3);
	for (vote.to = 1; vote.to <= 2; vote.to++) {
		ck_assert_int_eq(member_step(M(vote.to),
					     &(struct raft_event){ RAFT_RECEIVE,
								   .message = &vote }),
				 0);
		ck_assert_uint_eq(M(vote.to)->status.hard.term, 1);
	}
}

/* etcd: checkquorum */
SCENE(a_leader_steps_down_one_timeout_after_it_last_heard_a_majority)
{
	struct raft_progress progress;

	begin(5, 5);
	cluster_split(UP_TO(2));
	ck_assert(raft_get_progress(M(1)->raft, 3, &progress));
	cluster_run(progress.heard_ns + ELECTION_NS - member_now_ns(M(1)) - 1);
	ck_assert(leads(1));
	cluster_run(1);
	ck_assert_int_eq(member_propose(M(1)), CELL_ABORTED);
}

SCENE(heartbeats_fall_on_multiples_of_their_period)
{
	cluster_init(1, 3, UP_TO(3));
	M(1)->clock_offset_ns = 1234567;
	start();
	ck_assert_uint_eq(raft_next_ns(M(1)->raft) % HEARTBEAT_NS, 0);
}

SCENE(a_transfer_waits_until_the_successor_has_all)
{
	begin(3, 3);
	cluster_split(ONLY(3));
	propose(1, 3);
	cluster_split(0);
	ck_assert_int_eq(member_transfer(M(1), 3), 0);
	ck_assert_int_eq(member_propose(M(1)), CELL_ABORTED);
	expect_agreement(UP_TO(3));
	ck_assert(leads(3));
	ck_assert_uint_eq(M(3)->status.hard.term, 2);
}

SCENE(a_transfer_to_a_dead_member_is_given_up)
{
	begin(3, 3);
	member_crash(M(2), 0);
	ck_assert_int_eq(member_transfer(M(1), 7), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(member_transfer(M(1), 2), 0);
	cluster_run(ELECTION_NS);
	ck_assert_int_eq(member_transfer(M(1), 0), 0);
	settle();
	ck_assert(leads(3));
}

SCENE(a_leader_with_a_stalled_disk_can_transfer)
{
	begin(3, 3);
	M(1)->disk_stalled_until_ns = NEVER;
	propose(1, 2);
	ck_assert_int_eq(member_transfer(M(1), 2), 0);
	settle();
	ck_assert(M(2)->status.is_ready);
}

SCENE(a_member_whose_disk_failed_falls_silent)
{
	begin(3, 3);
	member_fail_disk(M(1));
	ck_assert_int_eq(member_propose(M(1)), CELL_ABORTED);
	elect(2);
	ck_assert_uint_eq(N_SENT(2, PREVOTE_REPLY), 1);
}

/* etcd: forget_leader_read_only_lease_based. Our reads trust no lease, so forgetting is safe.
 */
SCENE(a_leader_that_was_replaced_early_serves_no_read)
{
	begin(3, 3);
	cluster_split(ONLY(1));
	elect(2);
	propose(2, 1);
	ck_assert_int_eq(member_read(M(1)), 0);
	cluster_run(ELECTION_NS);
	ck_assert_uint_eq(M(1)->reads_served, 0);
	ck_assert_uint_eq(M(1)->reads_failed, 1);
}

SCENE(reads_share_a_round_to_the_quickest_majority_and_need_no_disk)
{
	begin(3, 3);
	cluster_each(member)
		member->disk_stalled_until_ns = NEVER;
	propose(1, 1);
	for (int i = 0; i < 100; i++)
		ck_assert_int_eq(member_read(M(1)), 0);
	settle();
	ck_assert_uint_eq(M(1)->reads_served, 100);
	ck_assert_uint_eq(N_SENT(2, HEARTBEAT), 2);
	ck_assert_uint_eq(N_SENT(3, HEARTBEAT), 1);

	member_crash(M(2), 0);
	ck_assert_int_eq(member_read(M(1)), 0);
	cluster_run(HEARTBEAT_NS);
	ck_assert_uint_eq(M(1)->reads_served, 101);
}
