/* A store whose caller keeps the log. */
#include "stored_fixture.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

static const struct cell_store_options options = { .max_bytes = 64 << 20,
						   .journal_bytes = 65536 };

static void setup(void)
{
	stored_init(&s);
}

TEST_DEFAULTS(.before = setup, .after = stored_teardown, .timeout_s = 60);

static void on_change(void *heard, struct cell_store_bytes key,
		      const struct cell_store_bytes *value)
{
	(void)sprintf((char *)heard + strlen(heard), "%.*s=%.*s ", (int)key.len,
		      (const char *)key.at, value ? (int)value->len : 1,
		      value ? (const char *)value->at : "-");
}

TEST(the_caller_hears_of_each_change_also_in_a_direct_transaction)
{
	struct cell_store_txn txn;
	char heard[64] = "";

	ck_ok(cell_store_open_logged(&s.store, s.dir, &options, &s.err));
	cell_store_on_change(s.store, on_change, heard);
	ck_ok(cell_store_write(s.store, &txn, &s.err));
	ck_ok(cell_store_put(&txn, stored_text("a"), stored_text("1"), &s.err));
	ck_ok(cell_store_make_direct(&txn, &s.err));
	ck_ok(cell_store_delete(&txn, stored_text("a"), &s.err));
	cell_store_on_change(s.store, NULL, NULL);
	ck_ok(cell_store_put(&txn, stored_text("b"), stored_text("2"), &s.err));
	ck_ok(cell_store_commit(&txn, &s.err));
	ck_assert_str_eq(heard, "a=1 a=- ");
	ck_assert_int_ne(access(stored_path(&s, "journal.0"), F_OK), 0);
}

static int settled_number(void)
{
	struct cell_store_bytes value = { 0 };
	struct cell_store_txn txn;
	char text[16] = "0";

	ck_ok(cell_store_read_settled(s.store, &txn, &s.err));
	if (cell_store_get(&txn, stored_text("last"), &value, &s.err) == 0)
		memcpy(text, value.at, value.len);
	cell_store_abort(&txn);
	return atoi(text);
}

/* Commit N puts the key N, and says that it is the last. Dies without a close. */
static void write_and_die(int fd)
{
	int settled;

	ck_ok(cell_store_open_logged(&s.store, s.dir, &options, &s.err));
	for (int n = 1; n <= 5000; n++) {
		struct cell_store_txn txn;
		char text[16];

		(void)snprintf(text, sizeof text, "%d", n);
		ck_ok(cell_store_write(s.store, &txn, &s.err));
		ck_ok(cell_store_put(&txn, stored_text(text), stored_text(""), &s.err));
		ck_ok(cell_store_put(&txn, stored_text("last"), stored_text(text), &s.err));
		ck_ok(cell_store_commit(&txn, &s.err));
	}
	ck_assert_str_eq(stored_get(&s, "last"), "5000");
	settled = settled_number();
	ck_assert_int_eq(write(fd, &settled, sizeof settled), sizeof settled);
	(void)raise(SIGKILL);
}

TEST(a_crash_leaves_all_commits_up_to_one_and_at_least_the_settled_ones)
{
	int ends[2], settled = 0, last;
	struct cell_store_stat stat;
	pid_t child;

	ck_assert_int_eq(pipe(ends), 0);
	child = fork();
	if (child == 0)
		write_and_die(ends[1]);
	(void)close(ends[1]);
	ck_assert_int_eq(read(ends[0], &settled, sizeof settled), sizeof settled);
	(void)close(ends[0]);
	ck_assert_int_eq(waitpid(child, NULL, 0), child);
	/* Memory has a limit, so most commits went to the map by themselves. */
	ck_assert_int_gt(settled, 2500);
	ck_ok(cell_store_open_logged(&s.store, s.dir, &options, &s.err));
	last = atoi(stored_get(&s, "last"));
	ck_assert_int_ge(last, settled);
	ck_ok(cell_store_stat(s.store, &stat, &s.err));
	ck_assert_uint_eq(stat.entries, (unsigned)last + 1);
}

static void branch_begin(struct cell_store_txn *branch, char *heard)
{
	ck_ok(cell_store_branch(s.store, on_change, heard, branch, &s.err));
	ck_ok(cell_store_put(branch, stored_text("a"), stored_text("2"), &s.err));
	ck_ok(cell_store_delete(branch, stored_text("b"), &s.err));
}

static void one_commit(const char *key, const char *value)
{
	struct cell_store_txn txn;

	ck_ok(cell_store_write(s.store, &txn, &s.err));
	ck_ok(cell_store_put(&txn, stored_text(key), stored_text(value), &s.err));
	ck_ok(cell_store_commit(&txn, &s.err));
}

TEST(a_branch_is_seen_only_after_its_merge_and_others_write_meanwhile)
{
	struct cell_store_txn branch, txn, before;
	struct cell_store_bytes value;
	char heard[64] = "";

	ck_ok(cell_store_open_logged(&s.store, s.dir, &options, &s.err));
	one_commit("b", "1");
	branch_begin(&branch, heard);
	one_commit("c", "3");
	ck_assert_str_eq(heard, "a=2 b=- ");
	ck_assert_ptr_null(stored_get(&s, "a"));
	ck_ok(cell_store_read(s.store, &before, &s.err));

	ck_ok(cell_store_write(s.store, &txn, &s.err));
	ck_ok(cell_store_put(&txn, stored_text("d"), stored_text("4"), &s.err));
	ck_ok(cell_store_merge(&txn, &branch, &s.err));
	one_commit("e", "5");
	ck_assert_int_eq(cell_store_get(&before, stored_text("a"), &value, &s.err),
			 CELL_STORE_ABSENT);
	cell_store_abort(&before);
	for (int i = 0; i < 2; i++) {
		ck_assert_str_eq(stored_get(&s, "a"), "2");
		ck_assert_ptr_null(stored_get(&s, "b"));
		ck_assert_str_eq(stored_get(&s, "c"), "3");
		ck_assert_str_eq(stored_get(&s, "d"), "4");
		ck_assert_str_eq(stored_get(&s, "e"), "5");
		ck_ok(cell_store_settle(s.store, &s.err));
	}
}

TEST(a_branch_that_is_not_merged_leaves_nothing)
{
	struct cell_store_txn branch, txn;
	char heard[64] = "";

	ck_ok(cell_store_open_logged(&s.store, s.dir, &options, &s.err));
	one_commit("b", "1");
	branch_begin(&branch, heard);
	ck_assert_int_eq(cell_store_commit(&branch, &s.err), CELL_INVALID_ARGUMENT);
	branch_begin(&branch, heard);
	ck_ok(cell_store_write(s.store, &txn, &s.err));
	ck_ok(cell_store_make_direct(&txn, &s.err));
	ck_assert_int_eq(cell_store_merge(&txn, &branch, &s.err), CELL_RESOURCE_EXHAUSTED);
	one_commit("c", "3");
	ck_assert_ptr_null(stored_get(&s, "a"));
	ck_assert_str_eq(stored_get(&s, "b"), "1");
}
