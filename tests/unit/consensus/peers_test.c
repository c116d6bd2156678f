/* Whose packets a member takes. */
#include "consensus/group/peers.h"
#include "test.h"

#include <limits.h>

static const uint8_t ours[16] = { 1 }, theirs[16] = { 2 };
static struct cell_call *call;
static struct peers *peers;

/* This is member 1, and member 2 is on node b. */
static void begin(void)
{
	static const struct consensus_member list[] = { { .id = 1, .node = "a" },
							{ .id = 2, .node = "b" } };

	call = cell_open("test");
	ck_assert_int_eq(peers_new(&peers,
				   &(struct peers_config){
					   .call = call, .cluster = ours, .member = 1 },
				   NULL),
			 0);
	peers_list(peers, (struct consensus_members){ .n_members = 2, .members = list });
}

static void end(void)
{
	cell_close(call);
	peers_free(peers);
}

static int hear(const char *node, const uint8_t *cluster, uint64_t from, uint64_t to,
		bool may_be_unlisted)
{
	const struct consensus_packet packet = {
		.n_cluster = 16, .cluster = cluster, .from = from, .to = to
	};

	return peers_hear(peers, node, &packet, may_be_unlisted, NULL);
}

TEST(takes_packets_only_from_a_members_own_node)
{
	begin();
	ck_assert_int_eq(hear("b", ours, 2, 1, false), 0);
	ck_assert_int_eq(hear("c", ours, 2, 1, true), CELL_PERMISSION_DENIED);
	ck_assert_int_eq(hear("c", ours, 1, 1, true), CELL_PERMISSION_DENIED);
	ck_assert_int_eq(hear("b", theirs, 2, 1, true), CELL_FAILED_PRECONDITION);
	ck_assert_int_eq(hear("b", ours, 2, 7, true), CELL_FAILED_PRECONDITION);
	end();
}

TEST(a_stranger_that_was_heard_once_stays_a_stranger)
{
	begin();
	ck_assert_int_eq(hear("c", ours, 3, 1, false), CELL_PERMISSION_DENIED);
	ck_assert_int_eq(hear("c", ours, 3, 1, true), 0);
	ck_assert_int_eq(hear("c", ours, 3, 1, false), CELL_PERMISSION_DENIED);
	peers_unlist(peers);
	ck_assert_int_eq(hear("b", ours, 2, 1, false), CELL_PERMISSION_DENIED);
	end();
}

TEST(only_a_packet_that_is_taken_ends_the_silence)
{
	begin();
	peers_beat(peers, false);
	peers_beat(peers, false);
	(void)hear("c", ours, 2, 1, false);
	ck_assert_uint_eq(peers_silent_beats(peers, 2), 2);
	(void)hear("b", ours, 2, 1, false);
	ck_assert_uint_eq(peers_silent_beats(peers, 2), 0);
	ck_assert_uint_eq(peers_silent_beats(peers, 3), UINT_MAX);
	end();
}
