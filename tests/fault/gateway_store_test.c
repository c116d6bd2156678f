/*
 * The disk fails, or the gateway dies, at each write and sync of what it keeps: who looks
 * afterwards finds the old file or the new one, and the new one if it was said to be there.
 */
#include "disk.h"
#include "gateway/store.h"
#include "quick_check.h"

#include <cell/cell.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "scratch.h"
#include "test.h"

static struct identity us, them;
static struct cell_error err;

static void set_up(void)
{
	scratch_setup();
	identity_from_seed(&us, (const uint8_t[IDENTITY_KEY_SIZE]){ 1 });
	identity_from_seed(&them, (const uint8_t[IDENTITY_KEY_SIZE]){ 2 });
}

static void tear_down(void)
{
	static const char *const names[] = { "members", "members.new", "gateway.conf",
					     "gateway.conf.new" };

	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		(void)unlink(scratch_path(names[i]));
	ck_assert_int_eq(rmdir(scratch), 0);
}

static struct roster *roster_make(bool is_larger)
{
	struct roster *roster;

	ck_assert_int_eq(roster_new(&roster, &us, "node1", 1000, NULL, NULL, &err), 0);
	if (is_larger)
		ck_assert_int_eq(roster_add(roster, them.key, "node2",
					    &(struct roster_addresses){ 0 }, 2000, NULL,
					    &err),
				 0);
	return roster;
}

/* Whether both were said to be kept. */
static bool write_both(bool is_larger)
{
	struct store_settings settings = { .is_discoverable = is_larger };
	struct roster *roster = roster_make(is_larger);
	struct cell_call *call = cell_open("gateway-fault");
	struct store *store;
	bool is_kept;

	ck_assert_int_eq(store_open(&store, scratch, &err), 0);
	is_kept = store_write_roster(store, call, roster, &err) == 0;
	is_kept = store_write_settings(store, call, &settings, &err) == 0 && is_kept;
	store_close(store);
	cell_close(call);
	roster_free(roster);
	return is_kept;
}

static void look(bool is_new_there, unsigned at)
{
	struct roster *roster = roster_make(false);
	struct store_settings settings;
	struct store *store;

	ck_assert_int_eq(store_open(&store, scratch, &err), 0);
	ck_assert_msg(store_read_roster(store, roster, &err) == 0, "call %u: %s", at,
		      err.text);
	ck_assert_msg(store_read_settings(store, &settings, &err) == 0, "call %u: %s", at,
		      err.text);
	if (is_new_there) {
		ck_assert_uint_eq(roster_count(roster), 2);
		ck_assert(settings.is_discoverable);
	}
	store_close(store);
	roster_free(roster);
}

TEST_DEFAULTS(.before = set_up, .after = tear_down);

TEST(a_disk_that_fails_leaves_one_or_the_other)
{
	static const enum disk_trouble troubles[] = { DISK_FAILS, DISK_CUTS,
						      DISK_FAILS_LATE };

	for (size_t i = 0; i < sizeof troubles / sizeof *troubles; i++)
		for (unsigned at = 1; at < 100; at++) {
			bool is_kept;

			disk = (struct disk){ 0 };
			ck_assert(write_both(false));
			disk = (struct disk){ .trouble = troubles[i],
					      .calls = DISK_ALL,
					      .at = at,
					      .error = ENOSPC };
			is_kept = write_both(true);
			if (!disk.happened) {
				ck_assert(is_kept && at > 4);
				break;
			}
			look(is_kept, at);
		}
}

TEST(dies_at_each_write_and_sync)
{
	int status = -1;

	for (unsigned at = 1; status != 0; at++) {
		pid_t child;

		disk = (struct disk){ 0 };
		ck_assert(write_both(false));
		child = fork();
		if (child == 0) {
			disk = (struct disk){ .trouble =
						      at % 2 ? DISK_KILLS : DISK_KILLS_LATE,
					      .calls = DISK_ALL,
					      .at = (at + 1) / 2 };
			_exit(!write_both(true));
		}
		ck_assert_int_eq(waitpid(child, &status, 0), child);
		ck_assert(status == 0 ||
			  (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL));
		ck_assert(status != 0 || at > 8);
		look(status == 0, at);
	}
}
