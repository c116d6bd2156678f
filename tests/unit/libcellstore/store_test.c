#include "child.h"
#include "stored_fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chance.h"
#include "test.h"

static void setup(void)
{
	stored_init(&s);
	stored_open(&s, 0);
}

TEST_DEFAULTS(.before = setup, .after = stored_teardown, .timeout_s = 30);

TEST(what_was_committed_is_there_after_opening_again)
{
	ck_ok(stored_put(&s, "a", "one"));
	ck_ok(stored_put(&s, "b", ""));
	stored_close(&s);
	stored_open(&s, 0);
	ck_assert_str_eq(stored_get(&s, "a"), "one");
	ck_assert_str_eq(stored_get(&s, "b"), "");
	ck_assert_ptr_null(stored_get(&s, "c"));
}

static void lock_file_read(char bytes[static 4096])
{
	const int fd = open(stored_path(&s, "lock.mdb"), O_RDONLY | O_CLOEXEC);

	ck_assert_int_eq(read(fd, bytes, 4096), 4096);
	close(fd);
}

/* The kernel would write each change of it to the disk, also on an idle node. */
TEST(reads_without_a_commit_between_them_leave_the_lock_file_alone)
{
	char between[4096], during[4096];
	struct cell_store_txn txn;

	ck_ok(stored_put(&s, "a", "one"));
	ck_assert_str_eq(stored_get(&s, "a"), "one");
	lock_file_read(between);
	ck_ok(cell_store_read(s.store, &txn, &s.err));
	lock_file_read(during);
	ck_assert_mem_eq(between, during, sizeof during);

	/* It ends behind a commit, so nobody may get it again. */
	ck_ok(stored_put(&s, "a", "two"));
	cell_store_abort(&txn);
	ck_assert_str_eq(stored_get(&s, "a"), "two");
}

TEST(an_aborted_transaction_left_nothing)
{
	struct cell_store_txn txn;

	ck_ok(cell_store_write(s.store, &txn, &s.err));
	ck_ok(cell_store_put(&txn, stored_text("a"), stored_text("one"), &s.err));
	cell_store_abort(&txn);
	cell_store_abort(&txn);
	ck_assert_ptr_null(stored_get(&s, "a"));
	txn = (struct cell_store_txn){ 0 };
	cell_store_abort(&txn);
}

TEST(a_reader_sees_what_was_when_it_began)
{
	struct cell_store_txn old, renewed;
	struct cell_store_bytes value;

	ck_ok(stored_put(&s, "a", "one"));
	ck_ok(cell_store_read(s.store, &old, &s.err));
	ck_ok(cell_store_read(s.store, &renewed, &s.err));
	ck_ok(stored_put(&s, "a", "two"));
	ck_ok(cell_store_renew(&renewed, &s.err));
	ck_ok(cell_store_get(&old, stored_text("a"), &value, &s.err));
	ck_assert_mem_eq(value.at, "one", 3);
	ck_ok(cell_store_get(&renewed, stored_text("a"), &value, &s.err));
	ck_assert_mem_eq(value.at, "two", 3);
	cell_store_abort(&old);
	cell_store_abort(&renewed);
}

TEST(a_transaction_that_failed_once_is_inert)
{
	struct cell_store_txn txn;
	struct cell_store_bytes value;
	char key[CELL_STORE_KEY_MAX + 1];

	memset(key, 'k', sizeof key);
	ck_ok(stored_put(&s, "a", "one"));
	ck_ok(cell_store_write(s.store, &txn, &s.err));
	ck_ok(cell_store_put(&txn, stored_text("a"), stored_text("two"), &s.err));
	ck_assert_int_eq(cell_store_put(&txn, (struct cell_store_bytes){ key, sizeof key },
					stored_text("x"), &s.err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_str_eq(s.err.text, "a key of 512 bytes; it has 1 to 511");
	ck_assert_int_eq(cell_store_get(&txn, stored_text("a"), &value, &s.err),
			 CELL_INVALID_ARGUMENT);
	s.err.text[0] = '\0';
	ck_assert_int_eq(cell_store_commit(&txn, &s.err), CELL_INVALID_ARGUMENT);
	ck_assert_str_eq(s.err.text, "a key of 512 bytes; it has 1 to 511");
	ck_assert_str_eq(stored_get(&s, "a"), "one");
	/* And the next one is as good as new. */
	ck_ok(stored_put(&s, "a", "three"));
	ck_assert_str_eq(stored_get(&s, "a"), "three");
}

TEST(what_has_ended_says_so)
{
	struct cell_store_txn txn;
	struct cell_store_bytes value;

	ck_ok(cell_store_write(s.store, &txn, &s.err));
	ck_ok(cell_store_commit(&txn, &s.err));
	ck_assert_int_eq(cell_store_commit(&txn, &s.err), CELL_FAILED_PRECONDITION);
	ck_assert_int_eq(cell_store_get(&txn, stored_text("a"), &value, &s.err),
			 CELL_FAILED_PRECONDITION);
	ck_ok(cell_store_read(s.store, &txn, &s.err));
	ck_assert_int_eq(cell_store_put(&txn, stored_text("a"), stored_text("b"), &s.err),
			 CELL_INVALID_ARGUMENT);
	ck_ok(cell_store_commit(&txn, &s.err));
}

TEST(deleting_says_whether_it_was_there)
{
	struct cell_store_txn txn;

	ck_ok(stored_put(&s, "a", "one"));
	ck_ok(cell_store_write(s.store, &txn, &s.err));
	ck_ok(cell_store_delete(&txn, stored_text("a"), &s.err));
	ck_assert_int_eq(cell_store_delete(&txn, stored_text("a"), &s.err),
			 CELL_STORE_ABSENT);
	ck_ok(cell_store_commit(&txn, &s.err));
	ck_assert_ptr_null(stored_get(&s, "a"));
}

/* The cursor's step as one letter; '-' at the end. */
static char step(struct cell_store_cursor *cursor, bool backwards)
{
	struct cell_store_bytes key, value;
	int r = cell_store_next(cursor, backwards, &key, &value, &s.err);

	ck_assert_msg(r >= 0, "%s", s.err.text);
	return r == 0 ? *(const char *)key.at : '-';
}

static char seek(struct cell_store_cursor *cursor, const char *to, bool backwards)
{
	struct cell_store_bytes key, value;
	int r = cell_store_seek(cursor, stored_text(to), backwards, &key, &value, &s.err);

	ck_assert_msg(r >= 0, "%s", s.err.text);
	return r == 0 ? *(const char *)key.at : '-';
}

static void put_letters(const char *letters)
{
	char key[2] = "";

	for (; *letters; letters++) {
		key[0] = *letters;
		ck_ok(stored_put(&s, key, "x"));
	}
}

TEST(a_cursor_goes_both_ways)
{
	struct cell_store_cursor cursor;
	struct cell_store_txn txn;

	put_letters("bdf");
	ck_ok(cell_store_read(s.store, &txn, &s.err));
	ck_ok(cell_store_cursor_open(&txn, &cursor, &s.err));
	ck_assert_int_eq(step(&cursor, false), 'b');
	ck_assert_int_eq(step(&cursor, false), 'd');
	ck_assert_int_eq(step(&cursor, true), 'b');
	ck_assert_int_eq(step(&cursor, true), '-');
	ck_assert_int_eq(step(&cursor, true), '-');
	ck_assert_int_eq(step(&cursor, false), 'b');
	ck_assert_int_eq(seek(&cursor, "c", false), 'd');
	ck_assert_int_eq(seek(&cursor, "d", false), 'd');
	ck_assert_int_eq(seek(&cursor, "d", true), 'd');
	ck_assert_int_eq(seek(&cursor, "e", true), 'd');
	ck_assert_int_eq(seek(&cursor, "a", true), '-');
	ck_assert_int_eq(step(&cursor, false), 'b');
	ck_assert_int_eq(seek(&cursor, "g", false), '-');
	ck_assert_int_eq(step(&cursor, false), '-');
	ck_assert_int_eq(step(&cursor, true), 'f');
	ck_assert_int_eq(seek(&cursor, "g", true), 'f');
	ck_assert_int_eq(seek(&cursor, "", false), 'b');
	cell_store_cursor_close(&cursor);
	cell_store_cursor_close(&cursor);
	ck_ok(cell_store_cursor_open(&txn, &cursor, &s.err));
	ck_assert_int_eq(step(&cursor, true), 'f');
	cell_store_abort(&txn);
	cell_store_cursor_close(&cursor);
}

TEST(a_cursor_over_nothing_is_at_both_ends)
{
	struct cell_store_cursor cursor;
	struct cell_store_txn txn;

	ck_ok(cell_store_read(s.store, &txn, &s.err));
	ck_ok(cell_store_cursor_open(&txn, &cursor, &s.err));
	ck_assert_int_eq(step(&cursor, false), '-');
	ck_assert_int_eq(step(&cursor, true), '-');
	ck_assert_int_eq(seek(&cursor, "a", true), '-');
	ck_assert_int_eq(seek(&cursor, "a", false), '-');
	cell_store_cursor_close(&cursor);
	cell_store_abort(&txn);
}

TEST(a_cursor_goes_on_behind_what_was_deleted_under_it)
{
	struct cell_store_cursor cursor;
	struct cell_store_txn txn;

	put_letters("bdfh");
	ck_ok(cell_store_write(s.store, &txn, &s.err));
	ck_ok(cell_store_cursor_open(&txn, &cursor, &s.err));
	ck_assert_int_eq(step(&cursor, false), 'b');
	ck_ok(cell_store_delete(&txn, stored_text("b"), &s.err));
	ck_assert_int_eq(step(&cursor, false), 'd');
	ck_ok(cell_store_put(&txn, stored_text("e"), stored_text("x"), &s.err));
	ck_assert_int_eq(step(&cursor, false), 'e');
	ck_ok(cell_store_delete(&txn, stored_text("f"), &s.err));
	ck_assert_int_eq(step(&cursor, false), 'h');
	ck_ok(cell_store_delete(&txn, stored_text("h"), &s.err));
	ck_assert_int_eq(step(&cursor, true), 'e');
	ck_ok(cell_store_commit(&txn, &s.err));
	cell_store_cursor_close(&cursor);
}

/* Each pass deletes all that it sees, while pages merge and vanish under the cursor. */
TEST(a_cursor_deletes_all_of_many_pages, .times = 2)
{
	struct cell_store_bytes key, value;
	struct cell_store_cursor cursor;
	struct cell_store_stat stat;
	struct cell_store_txn txn;
	unsigned n = 0;
	int r;

	ck_ok(stored_fill(&s, 'a', 5000, 100));
	ck_ok(cell_store_write(s.store, &txn, &s.err));
	ck_ok(cell_store_cursor_open(&txn, &cursor, &s.err));
	while ((r = cell_store_next(&cursor, _i == 1, &key, &value, &s.err)) == 0) {
		ck_ok(cell_store_delete(&txn, key, &s.err));
		n++;
	}
	ck_assert_int_eq(r, CELL_STORE_ABSENT);
	cell_store_cursor_close(&cursor);
	ck_ok(cell_store_commit(&txn, &s.err));
	ck_assert_uint_eq(n, 5000);
	ck_ok(cell_store_stat(s.store, &stat, &s.err));
	ck_assert_uint_eq(stat.entries, 0);
}

TEST(a_value_may_be_put_under_another_key)
{
	struct cell_store_bytes value;
	struct cell_store_txn txn;

	ck_ok(stored_fill(&s, 'a', 30, 300));
	ck_ok(cell_store_write(s.store, &txn, &s.err));
	for (unsigned i = 0; i < 30; i++) {
		char from[16], to[16];

		snprintf(from, sizeof from, "a%08u", i);
		snprintf(to, sizeof to, "0%08u", i);
		ck_ok(cell_store_get(&txn, stored_text(from), &value, &s.err));
		ck_ok(cell_store_put(&txn, stored_text(to), value, &s.err));
		ck_ok(cell_store_get(&txn, stored_text(to), &value, &s.err));
		ck_assert_uint_eq(value.len, 300);
		ck_assert_int_eq(((const char *)value.at)[299], 'a');
	}
	ck_ok(cell_store_commit(&txn, &s.err));
}

/* The old value of "k" makes room, and that moves "l" within their page. */
TEST(a_value_may_be_put_while_its_page_changes)
{
	const char *text = "the value of l, which lies beside that of k";
	struct cell_store_bytes value;
	struct cell_store_txn txn;

	ck_ok(cell_store_write(s.store, &txn, &s.err));
	ck_ok(cell_store_put(&txn, stored_text("k"), stored_text("short"), &s.err));
	ck_ok(cell_store_put(&txn, stored_text("l"), stored_text(text), &s.err));
	ck_ok(cell_store_get(&txn, stored_text("l"), &value, &s.err));
	ck_ok(cell_store_put(&txn, stored_text("k"), value, &s.err));
	ck_ok(cell_store_commit(&txn, &s.err));
	ck_assert_str_eq(stored_get(&s, "k"), text);
}

TEST(a_second_opening_is_refused)
{
	struct cell_store *second = NULL;
	pid_t child;

	ck_assert_int_eq(cell_store_open(&second, s.dir, NULL, &s.err), CELL_ALREADY_EXISTS);
	ck_assert_ptr_nonnull(strstr(s.err.text, s.dir));
	ck_assert_int_eq(cell_store_open(&second, s.dir,
					 &(struct cell_store_options){ .is_read_only = true },
					 &s.err),
			 CELL_ALREADY_EXISTS);
	child = fork();
	if (child == 0)
		_exit(cell_store_open(&second, s.dir, NULL, NULL) == CELL_ALREADY_EXISTS ? 7
											 : 1);
	ck_assert_exited(child_wait(child), 7);
	stored_close(&s);
	ck_assert_int_eq(stored_try(&s), 0);
}

TEST(readers_share_and_write_nothing)
{
	struct cell_store_options options = { .is_read_only = true };
	struct cell_store *one, *two;
	int status;
	struct cell_store_bytes value;
	struct cell_store_txn txn;

	ck_ok(stored_put(&s, "a", "one"));
	stored_close(&s);
	ck_ok(cell_store_open(&one, s.dir, &options, &s.err));
	/* LMDB wants another process for that. */
	if (fork() == 0)
		_exit(cell_store_open(&two, s.dir, &options, NULL) == 0 ? 7 : 1);
	ck_assert_int_gt(wait(&status), 0);
	ck_assert_int_eq(WEXITSTATUS(status), 7);
	ck_assert_int_eq(stored_try(&s), CELL_ALREADY_EXISTS);
	ck_assert_int_eq(cell_store_write(one, &txn, &s.err), -EROFS);
	ck_ok(cell_store_read(one, &txn, &s.err));
	ck_ok(cell_store_get(&txn, stored_text("a"), &value, &s.err));
	ck_assert_mem_eq(value.at, "one", 3);
	cell_store_abort(&txn);
	cell_store_close(one);
}

TEST(the_map_is_full_and_then_larger)
{
	unsigned n = 0;

	stored_close(&s);
	stored_open(&s, 1024 * 1024);
	ck_ok(stored_put(&s, "kept", "well"));
	while (stored_fill(&s, (char)('a' + n), 100, 1000) == 0)
		n++;
	ck_assert_int_eq(s.err.code, CELL_RESOURCE_EXHAUSTED);
	ck_assert_has(s.err.text, "has 1048576 bytes, which is its limit");
	ck_assert_uint_gt(n, 3);
	/* It goes on living: reads, and writes that fit. */
	ck_assert_str_eq(stored_get(&s, "kept"), "well");
	stored_close(&s);
	stored_open(&s, 16 * 1024 * 1024);
	ck_ok(stored_fill(&s, (char)('a' + n), 100, 1000));
	ck_assert_str_eq(stored_get(&s, "kept"), "well");
}

static int delete_some(char base, unsigned from, unsigned n)
{
	struct cell_store_txn txn;
	char key[16];

	ck_ok(cell_store_write(s.store, &txn, &s.err));
	for (unsigned i = from; i < from + n; i++) {
		snprintf(key, sizeof key, "%c%08u", base, i);
		ck_ok(cell_store_delete(&txn, stored_text(key), &s.err));
	}
	cell_store_make_room(&txn);
	return cell_store_commit(&txn, &s.err);
}

TEST(what_is_full_can_be_emptied)
{
	unsigned n = 0;

	stored_close(&s);
	stored_open(&s, 1024 * 1024);
	while (stored_fill(&s, (char)('a' + n), 100, 1000) == 0)
		n++;
	/* And what still fits, to the last page. */
	for (unsigned i = 0; stored_fill(&s, (char)('A' + i), 1, getpagesize() / 4) == 0;)
		ck_assert_uint_lt(++i, 26);
	ck_assert_int_eq(s.err.code, CELL_RESOURCE_EXHAUSTED);
	for (unsigned i = 0; i < n; i++)
		for (unsigned from = 0; from < 100; from += 20)
			ck_ok(delete_some((char)('a' + i), from, 20));
	ck_ok(stored_fill(&s, 'a', 100, 1000));
}

TEST(a_limit_of_readers_is_told)
{
	struct cell_store_txn txns[4];
	struct cell_store_stat stat;

	stored_close(&s);
	ck_ok(cell_store_open(&s.store, s.dir, &(struct cell_store_options){ .readers = 3 },
			      &s.err));
	for (unsigned i = 0; i < 3; i++)
		ck_ok(cell_store_read(s.store, &txns[i], &s.err));
	ck_assert_int_eq(cell_store_read(s.store, &txns[3], &s.err), CELL_RESOURCE_EXHAUSTED);
	ck_assert_has(s.err.text, "3 read transactions");
	cell_store_abort(&txns[0]);
	ck_ok(cell_store_stat(s.store, &stat, &s.err));
	ck_assert_uint_eq(stat.readers, 2);
	cell_store_abort(&txns[1]);
	cell_store_abort(&txns[2]);
}

TEST(figures_are_right)
{
	struct cell_store_stat stat;
	struct cell_store_txn txn;

	ck_ok(stored_fill(&s, 'a', 1000, 200));
	ck_ok(cell_store_read(s.store, &txn, &s.err));
	ck_ok(stored_put(&s, "b", "x"));
	ck_ok(stored_put(&s, "b", "y"));
	ck_ok(cell_store_stat(s.store, &stat, &s.err));
	ck_assert_uint_eq(stat.entries, 1001);
	ck_assert_uint_eq(stat.readers, 1);
	ck_assert_uint_eq(stat.oldest_reader, 2);
	ck_assert_uint_ge(stat.file_bytes, 200 * 1000);
	ck_assert_uint_gt(stat.max_bytes, stat.file_bytes);
	ck_assert_uint_lt(stat.free_bytes, stat.file_bytes);
	cell_store_abort(&txn);
	ck_ok(cell_store_stat(s.store, &stat, &s.err));
	ck_assert_uint_eq(stat.readers, 0);
	ck_assert_uint_eq(stat.oldest_reader, 0);
}

TEST(a_backup_is_a_store_without_holes)
{
	struct cell_store_stat before, after;
	struct stored copy;
	int fd;

	ck_ok(stored_fill(&s, 'a', 2000, 300));
	ck_ok(stored_fill(&s, 'a', 2000, 30));
	ck_ok(cell_store_stat(s.store, &before, &s.err));
	stored_init(&copy);
	ck_assert_int_eq(mkdir(copy.dir, 0700), 0);
	fd = open(stored_path(&copy, "data.mdb"), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	ck_assert_int_ge(fd, 0);
	ck_ok(cell_store_backup(s.store, fd, &s.err));
	close(fd);
	stored_open(&copy, 0);
	ck_ok(cell_store_stat(copy.store, &after, &s.err));
	ck_assert_uint_eq(after.entries, 2000);
	ck_assert_uint_lt(after.file_bytes, before.file_bytes / 3 * 2);
	ck_assert_uint_eq(after.free_bytes, 0);
	ck_assert_uint_eq(strlen(stored_get(&copy, "a00001999")), 30);
	stored_deinit(&copy);
}

#define PAIRS   400
#define READERS 16

static atomic_bool is_written;

/* A busy machine stops a reader anywhere, and for some commits. */
static void preempt(int signal)
{
	int saved = errno;

	(void)signal;
	(void)nanosleep(&(struct timespec){ .tv_nsec = 3000000 }, NULL);
	errno = saved;
}

/* Both values are of one commit, and no commit is older than one that was seen before. */
static void *read_pairs(void *unused)
{
	unsigned last = 0;
	const char *bad = NULL;
	struct cell_store_txn txn;

	(void)unused;
	while (!atomic_load(&is_written) || last < PAIRS) {
		struct cell_store_bytes a, b;
		unsigned x, y;

		if (cell_store_read(s.store, &txn, NULL) < 0)
			return (void *)"reading";
		if (cell_store_get(&txn, stored_text("a"), &a, NULL) == 0 &&
		    cell_store_get(&txn, stored_text("b"), &b, NULL) == 0) {
			memcpy(&x, a.at, sizeof x);
			memcpy(&y, b.at, sizeof y);
			if (x != y || x < last)
				bad = x != y ? "a half commit"
					     : "an older commit than before";
			last = x;
		}
		cell_store_abort(&txn);
	}
	return (void *)bad;
}

TEST(readers_in_other_threads_see_whole_commits)
{
	pthread_t threads[READERS];
	void *what;

	/* On a disk, a commit is half done for long enough to be met. */
	stored_deinit(&s);
	stored_init_in(&s, "/tmp");
	stored_open(&s, 0);
	atomic_store(&is_written, false);
	(void)signal(SIGUSR1, preempt);
	for (size_t i = 0; i < READERS; i++)
		ck_assert_int_eq(pthread_create(&threads[i], NULL, read_pairs, NULL), 0);
	for (unsigned i = 1; i <= PAIRS; i++) {
		struct cell_store_bytes value = { &i, sizeof i };
		struct cell_store_txn txn;

		ck_ok(cell_store_write(s.store, &txn, &s.err));
		ck_ok(cell_store_put(&txn, stored_text("a"), value, &s.err));
		ck_ok(cell_store_put(&txn, stored_text("b"), value, &s.err));
		ck_ok(cell_store_commit(&txn, &s.err));
		(void)pthread_kill(threads[i % READERS], SIGUSR1);
	}
	atomic_store(&is_written, true);
	for (size_t i = 0; i < READERS; i++) {
		ck_assert_int_eq(pthread_join(threads[i], &what), 0);
		ck_assert_msg(what == NULL, "%s", (const char *)what);
	}
}

TEST(verifying_counts_what_is_good)
{
	struct cell_store_txn txn;
	uint64_t entries = 0;

	ck_ok(cell_store_verify(s.dir, &entries, &s.err));
	ck_assert_uint_eq(entries, 0);
	/* Values of all sizes, deletions, and pages that are free. */
	ck_ok(stored_fill(&s, 'a', 3000, 50));
	ck_ok(stored_fill(&s, 'b', 30, 20000));
	ck_ok(stored_fill(&s, 'c', 300, 2500));
	ck_ok(stored_fill(&s, 'b', 30, 9000));
	ck_ok(cell_store_write(s.store, &txn, &s.err));
	for (unsigned i = 0; i < 3000; i += 3) {
		char key[16];

		snprintf(key, sizeof key, "a%08u", i);
		ck_ok(cell_store_delete(&txn, stored_text(key), &s.err));
	}
	ck_ok(cell_store_commit(&txn, &s.err));
	ck_ok(cell_store_verify(s.dir, &entries, &s.err));
	ck_assert_uint_eq(entries, 2330);
	stored_close(&s);
	ck_ok(cell_store_verify(s.dir, &entries, &s.err));
	ck_assert_uint_eq(entries, 2330);
	ck_assert_int_eq(cell_store_verify(s.root, &entries, &s.err), -ENOENT);
}

/* Put or delete one of N_KEYS keys. Keys and values have any length. */
static void change_any(struct cell_store_txn *txn, unsigned n_keys)
{
	static const char zeros[1 << 17];
	char name[CELL_STORE_KEY_MAX] = "";
	const unsigned number = (unsigned)draw(n_keys);
	const struct cell_store_bytes key = { name, 8 + number * 37 % (sizeof name - 8) };
	const struct cell_store_bytes value = { zeros, draw(sizeof zeros >> draw(16)) };

	snprintf(name, sizeof name, "%08u", number);
	if (draw(3) == 0)
		ck_assert_int_ge(cell_store_delete(txn, key, &s.err), 0);
	else
		ck_ok(cell_store_put(txn, key, value, &s.err));
}

/* The walk has its own idea of a sound file. Whatever LMDB writes must fit it. */
TEST(no_changes_look_like_damage, .times = 4)
{
	for (unsigned commit = 0; commit < 30; commit++) {
		struct cell_store_txn txn;
		uint64_t entries;

		ck_ok(cell_store_write(s.store, &txn, &s.err));
		for (uint64_t n = draw(400); n > 0; n--)
			change_any(&txn, 2u << 3 * _i);
		ck_ok(cell_store_commit(&txn, &s.err));
		ck_ok(cell_store_verify(s.dir, &entries, &s.err));
	}
}

TEST(what_cannot_be_opened_says_why)
{
	struct cell_store *store = NULL;

	ck_assert_int_eq(cell_store_open(&store, "/nowhere/at/all", NULL, &s.err), -ENOENT);
	ck_assert_has(s.err.text, "/nowhere/at/all");
	ck_assert_int_eq(cell_store_open(&store, "/dev/null", NULL, &s.err), -ENOTDIR);
	ck_assert_ptr_null(store);
}
