/* Whose files may become a new cluster without --force. */
#include "consensus/repair/judge.h"
#include "test.h"

#include <string.h>

static const struct found_record voter = { .member = 7,
					   .state = FOUND_MEMBER,
					   .cluster = { 't', 'w', 'e', 'l', 'v', 'e', ' ', 'b', 'y', 't', 'e', 's', [15] = 1 },
					   .has_voted = true };

static struct consensus_standing member(const char *node, uint64_t term, uint64_t index)
{
	return (struct consensus_standing){ .role = CONSENSUS_ROLE_MEMBER,
					    .n_cluster = 16,
					    .cluster = voter.cluster,
					    .node = node,
					    .leader_node = "",
					    .term = 9,
					    .last_term = term,
					    .last_index = index };
}

/* Why not, when "a" with entry 10 of term 2 and the two others answer; "" = it may. */
static const char *verdict(const struct found_record *record, const char *node,
			   struct consensus_standing b, struct consensus_standing c)
{
	static struct cell_error err;
	const struct consensus_standing all[] = { b, c, member("a", 2, 10) };
	const struct consensus_answers answers = { .n_standings = 3,
						   .standings = all,
						   .doubt = "" };

	return judge_recovery(record, node, &answers, &err) ? err.text : "";
}

#define assert_has(text, part) ck_assert_ptr_nonnull(strstr(text, part))

TEST(the_newest_log_wins_and_a_later_term_beats_a_longer_log)
{
	ck_assert_str_eq(verdict(&voter, "a", member("b", 2, 10), member("c", 1, 99)), "");
	assert_has(verdict(&voter, "a", member("b", 2, 11), member("c", 3, 5)),
		   "c has a newer log");
}

TEST(only_the_same_cluster_and_its_successors_count)
{
	struct consensus_standing other = member("b", 5, 50);

	other.cluster = (const uint8_t *)"other twelve\0\0\0\7";
	ck_assert_str_eq(verdict(&voter, "a", other, other), "");
	other.cluster = (const uint8_t *)"twelve bytes\0\0\0\7";
	assert_has(verdict(&voter, "a", other, other),
		   "b is in a cluster that was recovered");
}

TEST(what_cannot_be_compared_is_refused)
{
	assert_has(verdict(&voter, "a", member("b", 0, 0), member("c", 2, 1)),
		   "b does not tell");
	assert_has(verdict(&voter, NULL, member("b", 2, 1), member("c", 2, 1)),
		   "b is a member that answers");
}

TEST(a_leader_that_is_gone_does_not_show_that_the_cluster_works)
{
	struct consensus_standing other = member("b", 2, 10);

	other.in_contact = true;
	other.leader_node = "a";
	ck_assert(!judge_works_without("a", voter.cluster, &other, 1));
	other.leader_node = "c";
	ck_assert(judge_works_without("a", voter.cluster, &other, 1));
	ck_assert(!judge_works_without("a", (const uint8_t *)"other twelve\0\0\0\7", &other,
				       1));
}
