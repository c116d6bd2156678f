#include "consensus/place/layout.h"

#include "chance.h"
#include "test.h"

#define N_LOGS 16

static struct layout_log logs[N_LOGS];
static struct layout layout;

static void begin(size_t n_members, struct layout_log each)
{
	layout = (struct layout){ .n_members = n_members, .logs = logs, .n_logs = N_LOGS };
	for (size_t i = 0; i < RAFT_MEMBERS_MAX; i++)
		layout.members[i].region = "";
	for (size_t i = 0; i < N_LOGS; i++)
		logs[i] = each;
}

/* Carry out a plan. Returns how many copies that makes. */
static int move(void)
{
	int n = 0;

	layout_make(&layout);
	for (size_t i = 0; i < layout.n_logs; i++) {
		n += __builtin_popcount(logs[i].wanted & ~logs[i].holders);
		logs[i].holders = logs[i].wanted;
	}
	return n;
}

static int share_of(size_t member)
{
	int n = 0;

	for (size_t i = 0; i < layout.n_logs; i++)
		n += (int)(logs[i].holders >> member & 1);
	return n;
}

TEST(goes_from_three_members_to_five_and_back_with_the_fewest_moves)
{
	begin(3, (struct layout_log){ .copies = 3 });
	ck_assert_int_eq(move(), 48);
	layout.n_members = 5;
	ck_assert_int_eq(move(), 18);
	for (size_t i = 0; i < 5; i++)
		ck_assert_int_eq(share_of(i), i < 3 ? 10 : 9);
	ck_assert_int_eq(move(), 0);
	layout.members[0].is_leaving = true;
	ck_assert_int_eq(move(), 10);
	layout.members[3].is_leaving = true;
	ck_assert_int_eq(move(), 12);
	ck_assert_int_eq(share_of(1) + share_of(2) + share_of(4), 48);
}

TEST(gives_a_silent_member_only_what_no_other_can_take)
{
	begin(4, (struct layout_log){ .copies = 3 });
	layout.members[1].is_silent = true;
	(void)move();
	ck_assert_int_eq(share_of(1), 0);
	layout.members[0].is_leaving = true;
	(void)move();
	ck_assert_int_eq(share_of(1), N_LOGS);
}

TEST(leaves_its_copies_with_a_silent_member)
{
	begin(4, (struct layout_log){ .copies = 3 });
	(void)move();
	layout.members[1].is_silent = true;
	ck_assert_int_eq(move(), 0);
}

TEST(puts_one_copy_in_each_region_that_has_a_member)
{
	static const char *const regions[] = { "eu", "us", "asia" };

	begin(4, (struct layout_log){ .copies = 3, .regions = regions, .n_regions = 3 });
	layout.members[0].region = layout.members[1].region = "eu";
	layout.members[2].region = "us";
	(void)move();
	for (size_t i = 0; i < 4; i++)
		ck_assert_int_eq(share_of(i), ((int[]){ 8, 8, 16, 0 })[i]);

	layout.members[2].region = NULL;
	(void)move();
	ck_assert_int_eq(share_of(2), 16);

	layout.members[3].region = "us";
	layout.members[2].region = "asia";
	ck_assert_int_eq(move(), 16);
	ck_assert_int_eq(share_of(3), 16);
}

TEST(keeps_a_log_whose_regions_have_no_member)
{
	static const char *const regions[] = { "eu" };

	begin(2, (struct layout_log){ .regions = regions, .n_regions = 1, .holders = 1 });
	ck_assert_int_eq(move(), 0);
	ck_assert_int_eq(share_of(0), N_LOGS);
	layout.members[0].is_leaving = true;
	ck_assert_int_eq(move(), N_LOGS);
}

static void check_even(void)
{
	uint32_t staying = layout_members_in(&layout, NULL);
	int n = __builtin_popcount(staying), least = N_LOGS, most = 0;

	for (size_t i = 0; i < N_LOGS; i++) {
		ck_assert_int_eq(__builtin_popcount(logs[i].holders),
				 (int)logs[i].copies < n ? (int)logs[i].copies : n);
		ck_assert_uint_eq(logs[i].holders & ~staying, 0);
	}
	for (size_t i = 0; i < layout.n_members; i++)
		if (staying >> i & 1) {
			least = share_of(i) < least ? share_of(i) : least;
			most = share_of(i) > most ? share_of(i) : most;
		}
	ck_assert_int_le(most - least, 1);
}

TEST(evens_out_any_coming_and_going_and_then_rests)
{
	begin(9, (struct layout_log){ .copies = 3 });
	for (int round = 0; round < 2000; round++) {
		layout.members[1 + draw(8)].is_leaving = draw(2);
		logs[draw(N_LOGS)].copies = 1 + (unsigned)draw(5);
		(void)move();
		check_even();
		ck_assert_int_eq(move(), 0);
	}
}

TEST(keeps_a_log_with_a_home_in_its_region)
{
	begin(6, (struct layout_log){ .copies = 3,
				      .regions = (const char *const[]){ "eu" },
				      .n_regions = 1,
				      .has_home = true });
	for (size_t i = 0; i < 4; i++)
		layout.members[i].region = "eu";
	(void)move();
	for (size_t i = 0; i < 4; i++)
		ck_assert_int_eq(share_of(i), 12);
	layout.members[1].region = layout.members[2].region = "us";
	layout.members[3].is_leaving = true;
	(void)move();
	layout.members[0].is_leaving = true;
	ck_assert_int_eq(move(), 0);
	for (size_t i = 0; i < N_LOGS; i++)
		ck_assert_uint_eq(logs[i].holders, 1);
	logs[0].holders = 0;
	ck_assert_int_eq(move(), 0);
}
