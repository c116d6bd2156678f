#include "consensus/member/voters.h"

#include <stdio.h>

#include "test.h"

static const char *const names[] = { "a", "b", "c", "d", "e", "f" };

/*
 * One letter for each node from a on. MESH: s = a linked server, u = an unlinked one, p = a
 * plain member, r = removed, - = unknown. CLUSTER: v = votes, q = votes but is quiet, l = a
 * learner.
 */
static const char *plan_for(size_t n_wanted, const char *mesh, const char *cluster,
			    const char *spared, unsigned turn)
{
	static char text[16];
	struct gateway_member nodes[6];
	struct gateway_member_list list = { .members = nodes };
	struct voters_change change;
	struct voter members[6];
	size_t n = 0;

	for (size_t i = 0; mesh[i]; i++) {
		if (mesh[i] != '-')
			nodes[list.n_members++] = (struct gateway_member){
				.node = names[i],
				.server = mesh[i] == 's' || mesh[i] == 'u',
				.linked = mesh[i] == 's' || mesh[i] == 'p',
				.removed = mesh[i] == 'r',
			};
		if (cluster[i] != '-')
			members[n++] = (struct voter){ .node = names[i],
						       .votes = cluster[i] != 'l',
						       .answers = cluster[i] != 'q' };
	}
	change = voters_plan(members, n, n_wanted, &list, spared, turn);
	(void)snprintf(text, sizeof text, "+%s -%s", change.add ?: "", change.remove ?: "");
	return text;
}

static const char *plan(const char *mesh, const char *cluster, const char *spared,
			unsigned turn)
{
	return plan_for(VOTERS_FEW, mesh, cluster, spared, turn);
}

TEST(grows_to_five_if_that_is_wanted)
{
	ck_assert_str_eq(plan_for(VOTERS_FEW, "sssss", "vvv--", "", 0), "+ -");
	ck_assert_str_eq(plan_for(VOTERS_MANY, "sssss", "vvv--", "", 0), "+e -");
	ck_assert_str_eq(plan_for(VOTERS_MANY, "sssss", "vvv-v", "", 0), "+d -");
	ck_assert_str_eq(plan_for(VOTERS_MANY, "ssssss", "vvvvv-", "", 0), "+ -");
	ck_assert_str_eq(plan_for(VOTERS_MANY, "rsssss", "qvvvv-", "", 0), "+f -a");
}

TEST(takes_no_vote_from_a_server)
{
	ck_assert_str_eq(plan_for(VOTERS_FEW, "sssss", "vvvvv", "", 0), "+ -");
}

TEST(grows_to_three_with_servers_only)
{
	ck_assert_str_eq(plan("ss", "v-", "", 0), "+b -");
	ck_assert_str_eq(plan("sss", "vvl", "", 0), "+c -");
	ck_assert_str_eq(plan("ssss", "vvv-", "", 0), "+ -");
	ck_assert_str_eq(plan("spu", "v--", "", 0), "+ -");
	ck_assert_str_eq(plan("ss", "v-", "b", 0), "+ -");
}

TEST(tries_each_server_in_turn)
{
	ck_assert_str_eq(plan("sss", "v--", "", 0), "+c -");
	ck_assert_str_eq(plan("sss", "v--", "", 2), "+b -");
}

TEST(replaces_a_voter_only_when_it_is_removed)
{
	ck_assert_str_eq(plan("usss", "qvv-", "", 0), "+ -");
	ck_assert_str_eq(plan("-sss", "qvv-", "", 0), "+ -");
	ck_assert_str_eq(plan("rsss", "qvv-", "", 0), "+d -a");
	ck_assert_str_eq(plan("rss", "qvv", "", 0), "+ -a");
	ck_assert_str_eq(plan("rssss", "qvvv-", "", 0), "+ -a");
}

TEST(invites_a_linked_voter_that_is_silent_again)
{
	ck_assert_str_eq(plan("sss", "qvv", "", 0), "+a -");
}

TEST(leaves_a_mesh_without_servers_alone)
{
	ck_assert_str_eq(plan("rppp", "qvv-", "", 0), "+ -");
}
