/* Updates that yrs alone would keep waiting, or would miscount. */
#include "collab/worker/replica.h"

#include "test.h"

#include <string.h>

#define BYTES(...)                                                                           \
	((struct cell_bytes){ .at = (const uint8_t[]){ __VA_ARGS__ },                        \
			      .len = sizeof((const uint8_t[]){ __VA_ARGS__ }) })
/* The parts of an update: N blocks of CLIENT; a block of the text "t", without its string. */
#define RUN(n, client, clock) n, client, clock
#define FIRST                 4, 1, 1, 't'
#define AFTER(client, clock)  0x84, client, clock
#define SMILE                 0xf0, 0x9f, 0x98, 0x80

static struct replica replica;

static int apply(struct cell_bytes update, bool may_trim)
{
	const int r = replica_apply(&replica, update, may_trim, NULL);

	ck_assert_int_eq(replica_commit(&replica, NULL), 0);
	return r;
}

static void ends_as(const char *expected)
{
	struct cell_bytes bytes;

	ck_assert_int_eq(replica_snapshot(&replica, &bytes, NULL), 0);
	ck_assert_int_eq(replica_show(&replica, &bytes, NULL), 0);
	ck_assert_str_eq(cell_arena_strndup(&replica.arena, (const char *)bytes.at,
					    bytes.len),
			 expected);
	replica_deinit(&replica);
}

TEST(takes_runs_that_need_each_other_in_turn)
{
	replica_init(&replica);
	ck_assert_int_eq(apply(BYTES(2, RUN(2, 2, 0), FIRST, 1, 'a', AFTER(1, 0), 1, 'c',
				     RUN(2, 1, 0), AFTER(2, 0), 1, 'b', AFTER(2, 1), 1, 'd',
				     0),
			       false),
			 0);
	ends_as("{\"t\":\"abcd\"}");
}

TEST(drops_a_cycle)
{
	replica_init(&replica);
	ck_assert_int_eq(apply(BYTES(2, RUN(1, 2, 0), AFTER(1, 0), 1, 'a', RUN(1, 1, 0),
				     AFTER(2, 0), 1, 'b', 0),
			       true),
			 REPLICA_INCOMPLETE);
	ends_as("{}");
}

TEST(lets_no_block_and_no_deletion_wait)
{
	const struct cell_bytes early =
		BYTES(1, RUN(2, 1, 0), FIRST, 1, 'a', AFTER(2, 0), 1, 'c', 1, 2, 1, 0, 1);

	replica_init(&replica);
	ck_assert_int_eq(apply(early, false), REPLICA_INCOMPLETE);
	ck_assert_uint_eq(replica.n_changes, 0);
	ck_assert_int_eq(apply(early, true), REPLICA_INCOMPLETE);
	ck_assert_int_eq(apply(BYTES(1, RUN(1, 2, 0), AFTER(1, 0), 1, 'b', 0), false), 0);
	ends_as("{\"t\":\"ab\"}");
}

TEST(replaces_split_surrogate_pairs_as_yjs_does)
{
	replica_init(&replica);
	ck_assert_int_eq(apply(BYTES(1, RUN(1, 1, 0), FIRST, 12, SMILE, SMILE, SMILE, 0),
			       false),
			 0);
	ck_assert_int_eq(apply(BYTES(0, 1, 1, 1, 1, 1), false), 0);
	ck_assert_int_eq(apply(BYTES(1, RUN(1, 2, 0), 0xc4, 1, 4, 1, 5, 1, 'x', 0), false),
			 0);
	ends_as("{\"t\":\"\ufffd\U0001f600\ufffdx\ufffd\"}");
}

TEST(keeps_malformed_updates_from_yrs)
{
	const struct cell_bytes cases[] = {
		BYTES(0),
		BYTES(0, 0, 0),
		BYTES(0xff, 0xff, 0xff, 0xff, 0x0f),
		BYTES(1, RUN(1, 1, 0), FIRST, 1, 0xff, 0),
		BYTES(1, RUN(1, 1, 0), AFTER(1, 0), 1, 'a', 0),
		BYTES(1, RUN(1, 1, 0), 0, 0xff, 0xff, 0xff, 0xff, 0x0f, 0),
		BYTES(2, RUN(1, 1, 0), 0, 1, RUN(1, 1, 0), 0, 1, 0),
		/* Yjs cannot read these: a hook's name, a subdocument's options, and 2^53. */
		BYTES(1, RUN(1, 1, 0), 7, 1, 1, 't', 5, 1, 0xff, 0),
		BYTES(1, RUN(1, 1, 0), 9, 1, 1, 't', 1, 'g', 126, 0),
		BYTES(1, RUN(1, 1, 0), 8, 1, 1, 't', 1, 125, 0x80, 0x80, 0x80, 0x80, 0x80,
		      0x80, 0x80, 0x20, 0),
	};

	replica_init(&replica);
	for (size_t i = 0; i < COUNT(cases); i++)
		ck_assert_msg(apply(cases[i], true) == REPLICA_MALFORMED, "case %zu", i);
	ck_assert(!replica.is_touched);
	ends_as("{}");
}
