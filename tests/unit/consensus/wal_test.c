/* The log on disk: it has what was written, and it notices damage. */
#include "wal_model.h"

#include "consensus/wal/record.h"

WAL_TEST(follows_its_model_through_random_changes, .times = 3)
{
	seed_set(_i);
	for (int step = 0; step < 6000; step++) {
		change();
		if (!draw(5))
			(void)wal_write(wal);
		if (!draw(30))
			ck_ok(settle());
		if (!draw(300))
			ck_ok(reopen());
		if (!draw(30))
			all_match();
	}
}

WAL_TEST(a_quiet_group_does_not_keep_old_files)
{
	struct wal_stat stat;

	append(1, 0, true);
	for (int i = 0; i < 200; i++) {
		append(0, DATA_MAX / 2, false);
		compact(0, models[0].last);
		append(2, 10, false);
		ck_ok(settle());
	}
	wal_get_stat(wal, &stat);
	ck_assert_uint_le(stat.file_bytes / FILE_BYTES, 7);
	ck_ok(reopen());
	all_match();
}

WAL_TEST(a_turn_of_all_groups_takes_one_sync)
{
	struct wal_stat before, after;

	wal_get_stat(wal, &before);
	for (unsigned i = 0; i < 90; i++)
		append(i % GROUPS, 256, false);
	ck_ok(settle());
	ck_ok(settle());
	wal_get_stat(wal, &after);
	ck_assert_uint_eq(after.syncs, before.syncs + 1);
}

WAL_TEST(takes_a_turn_that_is_larger_than_a_page)
{
	shell("rm log.*");
	options.file_bytes = 2 << 20;
	ck_ok(reopen());
	for (unsigned i = 0; i < 600; i++) {
		append(i % GROUPS, draw(i % 2 ? DATA_MAX : 100), false);
		if (i % 150 == 0)
			ck_ok(settle());
	}
	all_match();
	ck_ok(reopen());
	all_match();
}

WAL_TEST(a_bad_entry_changes_nothing, .times = 4)
{
	static const uint8_t junk[DATA_MAX + 1] = { 0xff, 0xff };
	const struct consensus_entry bad[] = {
		{ .index = 4, .term = 2 },
		{ .index = 3, .term = 1 },
		{ .index = 3, .term = 2, .n_data = sizeof junk, .data = junk },
		{ .index = 3,
		  .term = 2,
		  .kind = CONSENSUS_ENTRY_KIND_MEMBERS,
		  .n_data = 2,
		  .data = junk },
	};
	struct consensus_entry entries[] = { { .index = 2, .term = 2 }, bad[_i] };
	struct raft_log log = wal_group_log(group_of(0));

	append(0, 10, false);
	ck_assert_int_eq(log.append(log.self, entries, 2), CELL_INVALID_ARGUMENT);
	all_match();
	ck_ok(reopen());
	all_match();
}

WAL_TEST(only_one_may_open_it)
{
	struct wal *second;

	ck_assert_int_eq(wal_open(&second, dir, NULL, &err), CELL_ALREADY_EXISTS);
}

/* Three files, with 12, 12 and 6 writes of one entry. */
static void fill(void)
{
	for (int i = 0; i < 30; i++) {
		append(0, 5000, false);
		ck_ok(settle());
	}
}

#define ZEROS(file, at, n)                                                                   \
	"dd if=/dev/zero of=" file " bs=1 conv=notrunc status=none seek=" #at " count=" #n

WAL_TEST(repairs_a_tail_that_was_cut, .times = 3)
{
	static const struct {
		const char *command;
		uint64_t last;
	} cuts[] = { { ZEROS("log.3", 30000, 1), 29 },
		     { "truncate -s 12345 log.3", 26 },
		     { "truncate -s 70 log.3", 24 } };

	fill();
	shell(cuts[_i].command);
	models[0].last = cuts[_i].last;
	ck_ok(reopen());
	all_match();
	fill();
	ck_ok(reopen());
	all_match();
}

WAL_TEST(refuses_damage_before_the_tail, .times = 8)
{
	static const char *const damages[][2] = {
		{ ZEROS("log.3", 7000, 1), "log.3' is damaged at byte 5264" },
		{ ZEROS("log.2", 60000, 1), "log.2' is damaged" },
		{ ZEROS("log.1", 0, 1), "log.1' is damaged at byte 0" },
		{ ZEROS("log.3", 0, 4096), "log.3' is damaged at byte 0" },
		{ "rm log.2 log.3; " ZEROS("log.1", 0, 4096), "log.1' is damaged at byte 0" },
		{ "truncate -s 20000 log.2", "log.2' is damaged" },
		{ "cp log.2 log.4", "is damaged at byte 0" },
		{ "rm log.2", "a file is missing" },
	};

	fill();
	shell(damages[_i][0]);
	for (int again = 0; again < 2; again++) {
		ck_assert_int_eq(reopen(), CELL_DATA_LOSS);
		ck_assert_msg(strstr(err.text, damages[_i][1]), "%s", err.text);
	}
}

WAL_TEST(damage_that_a_read_finds_stops_the_log)
{
	fill();
	shell(ZEROS("log.1", 7000, 1));
	ck_assert(!matches(0, &models[0]));
	ck_assert_int_eq(settle(), CELL_DATA_LOSS);
}

/* Two torn writes at one place: sectors of the first must not complete the second. */
WAL_TEST(does_not_mix_two_torn_writes)
{
	unsigned len = 512 - sizeof(struct wal_head) - 4 * sizeof(struct wal_record) -
		       sizeof(struct wal_state);

	shell("cp log.1 empty");
	for (int i = 0; i < 2; i++) {
		shell("cp log.1 first; cp empty log.1");
		ck_ok(reopen());
		append(0, len, false);
		append(0, 100, false);
		ck_ok(settle());
		models[0] = (struct model){ 0 };
	}
	shell("dd if=first of=log.1 skip=1 seek=1 count=1 conv=notrunc status=none");
	ck_ok(reopen());
	all_match();
}
