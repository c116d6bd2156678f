/*
 * The log on disk: what was written is there when it is opened again, and nothing else.
 */
#include "consensus/wal/wal.h"
#include "quick_check.h"
#include "test.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char dir[64];
static struct wal *wal;
static struct wal_group *group;
static struct raft_log entries;
static struct cell_error err;
static struct wal_options options;
static struct cell_arena arena;

#define ck_ok(expression) ck_assert_msg((expression) == 0, "%s: %s", #expression, err.text)

static void open_it(void)
{
	ck_ok(wal_open(&wal, dir, &options, &err));
	ck_ok(wal_get_group(wal, 1, &group, &err));
	entries = wal_group_log(group);
}

static void setup(void)
{
	strcpy(dir, "/tmp/wal_test.XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(dir));
	options = (struct wal_options){ .file_bytes = 65536, .cache_bytes = 1 };
	open_it();
}

static void teardown(void)
{
	char command[96];

	cell_arena_deinit(&arena);
	wal_close(wal);
	wal = NULL;
	snprintf(command, sizeof command, "rm -rf %s", dir);
	ck_assert_int_eq(system(command), 0);
}

static void reopen(void)
{
	wal_close(wal);
	wal = NULL;
	open_it();
}

static void settle(void)
{
	uint64_t asked = wal_write(wal);
	struct pollfd ready = { .fd = wal_fd(wal), .events = POLLIN };
	int failed = 0;
	bool waits;

	while (wal_written(wal, &failed, &waits, &err) < asked && !failed)
		ck_assert_int_ge(poll(&ready, 1, 10000), 1);
	ck_assert_msg(failed == 0, "%s", err.text);
}

static void add(uint64_t index, uint64_t term, size_t len)
{
	uint8_t *data = malloc(len + 1);

	memset(data, (int)(index % 251), len);
	ck_ok(entries.append(entries.self,
			     &(struct consensus_entry){
				     .index = index, .term = term, .n_data = len, .data = data },
			     1));
	free(data);
}

static void has(uint64_t index, uint64_t term, size_t len)
{
	struct consensus_entry entry;

	ck_assert_uint_eq(entries.read(entries.self, index, 1, &entry, 1, &arena), 1);
	ck_assert_uint_eq(entry.index, index);
	ck_assert_uint_eq(entry.term, term);
	ck_assert_uint_eq(entry.n_data, len);
	for (size_t i = 0; i < len; i++)
		ck_assert_uint_eq(entry.data[i], index % 251);
	ck_assert_uint_eq(entries.term(entries.self, index), term);
}

#define STORY .before = setup, .after = teardown

TEST(has_what_was_written, STORY)
{
	add(1, 1, 10);
	add(2, 1, 0);
	add(3, 4, 5000);
	wal_set_hard(group, &(struct raft_hard){ .term = 5, .vote = 77 });
	settle();
	has(1, 1, 10);
	reopen();
	ck_assert_uint_eq(entries.first(entries.self), 1);
	ck_assert_uint_eq(entries.last(entries.self), 3);
	has(1, 1, 10);
	has(2, 1, 0);
	has(3, 4, 5000);
	ck_assert_uint_eq(wal_group_hard(group).term, 5);
	ck_assert_uint_eq(wal_group_hard(group).vote, 77);
	ck_assert_uint_eq(entries.term(entries.self, 4), 0);
}

TEST(goes_on_in_other_files, STORY)
{
	for (uint64_t i = 1; i <= 1000; i++) {
		add(i, i / 100 + 1, i % 700);
		if (i % 3 == 0)
			settle();
	}
	settle();
	for (uint64_t i = 1; i <= 1000; i++)
		has(i, i / 100 + 1, i % 700);
	reopen();
	ck_assert_uint_eq(entries.last(entries.self), 1000);
	for (uint64_t i = 1; i <= 1000; i++)
		has(i, i / 100 + 1, i % 700);
}
