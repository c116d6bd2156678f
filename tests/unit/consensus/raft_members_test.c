/* Changes of members. "etcd:" names the scenario of etcd-io/raft with that meaning. */
#include "raft_scene.h"

static struct member_sets sets_of(unsigned id)
{
	return member_sets(&M(id)->status.members);
}

static void change(unsigned voters, unsigned learners)
{
	ck_assert_int_eq(member_change(cluster_leader(), voters, learners), 0);
	settle();
}

static void expect_members(unsigned voters, unsigned learners)
{
	expect_agreement(voters | learners);
	cluster_each(member) {
		if (!((voters | learners) & ONLY(member->id)))
			continue;
		ck_assert_uint_eq(sets_of(member->id).voters, voters);
		ck_assert_uint_eq(sets_of(member->id).all, voters | learners);
		ck_assert(!member->status.is_changing && !member->status.is_removed);
	}
}

/* etcd: confchange_v1_add_single, confchange_v2_add_single_auto */
SCENE(one_voter_is_added_with_one_entry)
{
	begin(2, 1);
	change(UP_TO(2), 0);
	expect_members(UP_TO(2), 0);
	ck_assert_uint_eq(member_last(M(1)), 2);
}

/* etcd: confchange_v2_add_double_auto */
SCENE(two_voters_come_and_go_through_a_joint_configuration)
{
	begin(3, 1);
	member_compact(M(1), 1);
	change(UP_TO(3), 0);
	expect_members(UP_TO(3), 0);
	ck_assert_uint_eq(member_last(M(1)), 3);
	change(ONLY(1), ONLY(2));
	expect_members(ONLY(1), ONLY(2));
	ck_assert(M(3)->status.is_removed);
}

/* etcd: confchange_v2_add_single_explicit, confchange_v2_add_double_implicit */
SCENE(a_joint_configuration_needs_both_majorities_and_a_new_leader_ends_it)
{
	const unsigned wanted = ONLY(1) | ONLY(4) | ONLY(5);

	begin(5, 3);
	cluster_split(wanted);
	change(wanted, 0);
	ck_assert_uint_eq(sets_of(4).outgoing, UP_TO(3));
	ck_assert_uint_eq(M(1)->status.commit, 1);
	ck_assert_int_eq(member_change(M(1), UP_TO(3), 0), CELL_FAILED_PRECONDITION);
	restart(1);
	cluster_split(0);
	elect(4);
	expect_members(wanted, 0);
}

/* etcd: confchange_v1_remove_leader, confchange_v1_remove_leader_stepdown */
SCENE(a_leader_that_removes_itself_does_not_count_and_hands_over)
{
	begin(3, 3);
	M(3)->disk_stalled_until_ns = NEVER;
	change(ONLY(2) | ONLY(3), 0);
	propose(1, 1);
	ck_assert_uint_eq(M(1)->status.commit, 1);
	M(3)->disk_stalled_until_ns = 0;
	settle();
	ck_assert(leads(2) || leads(3));
	ck_assert(M(1)->status.is_removed);
	ck_assert_uint_eq(M(1)->applied, 3);
}

/* etcd: confchange_v2_replace_leader, confchange_v2_replace_leader_stepdown */
SCENE(a_replaced_leader_does_not_campaign_again)
{
	begin(4, 3);
	change(UP_TO(4) - ONLY(1), 0);
	expect_members(UP_TO(4) - ONLY(1), 0);
	campaign(1);
	ck_assert_int_eq(M(1)->status.role, RAFT_FOLLOWER);
	ck_assert_uint_eq(N_SENT(2, PREVOTE), 0);
}

/* etcd: campaign_learner_must_vote */
SCENE(a_learner_votes_before_it_knows_of_its_promotion)
{
	begin(3, 2);
	change(UP_TO(2), ONLY(3));
	cluster_split(ONLY(3));
	change(UP_TO(3), 0);
	cluster_split(ONLY(1));
	elect(2);
	expect_agreement(ONLY(3));
}

SCENE(a_learner_neither_counts_nor_leads)
{
	begin(3, 2);
	change(UP_TO(2), ONLY(3));
	ck_assert_int_eq(member_transfer(M(1), 3), CELL_INVALID_ARGUMENT);
	cluster_split(ONLY(2));
	propose(1, 1);
	ck_assert_uint_eq(M(1)->status.commit, 2);
	campaign(3);
	ck_assert_int_eq(M(3)->status.role, RAFT_FOLLOWER);
}

SCENE(members_that_were_away_learn_of_their_removal_and_can_return)
{
	begin(4, 3);
	change(UP_TO(3), ONLY(4));
	cluster_split(UP_TO(2));
	change(UP_TO(2), 0);
	cluster_split(0);
	campaign(3);
	campaign(4);
	settle();
	ck_assert(M(3)->status.is_removed && M(4)->status.is_removed && leads(1));
	change(UP_TO(4), 0);
	expect_members(UP_TO(4), 0);
}

SCENE(a_removed_voter_campaigns_if_only_it_has_its_removal)
{
	begin(2, 2);
	cluster_split(ONLY(1));
	change(ONLY(2), 0);
	restart(1);
	cluster_split(0);
	elect(1);
	expect_members(ONLY(2), 0);
}

SCENE(a_change_that_is_cut_from_the_log_is_undone)
{
	begin(4, 3);
	cluster_split(ONLY(1));
	change(UP_TO(4), 0);
	elect(2);
	cluster_split(ONLY(4));
	expect_members(UP_TO(3), 0);
}

SCENE(a_new_leader_changes_nothing_before_its_first_commit)
{
	begin(4, 3);
	win(2);
	ck_assert_int_eq(member_change(M(2), UP_TO(4), 0), CELL_FAILED_PRECONDITION);
}

static int change_to(const struct consensus_member *list, size_t n)
{
	return member_step(M(1), &(struct raft_event){
					 RAFT_CHANGE,
					 .members = &(struct consensus_members){ n, list } });
}

SCENE(a_change_may_rename_a_node_but_must_make_sense)
{
	struct consensus_member list[RAFT_MEMBERS_MAX + 1];

	begin(1, 1);
	for (size_t i = 0; i <= RAFT_MEMBERS_MAX; i++)
		list[i] = (struct consensus_member){ .id = i + 1,
						     .node = "new",
						     .votes = true };
	ck_assert_int_eq(change_to(list, RAFT_MEMBERS_MAX + 1), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(member_change(M(1), 0, ONLY(1)), CELL_INVALID_ARGUMENT);
	for (list[1].id = 0; list[1].id <= 1; list[1].id++)
		ck_assert_int_eq(change_to(list, 2), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(change_to(list, 1), 0);
	ck_assert_str_eq(M(1)->status.members.members[0].node, "new");
}
