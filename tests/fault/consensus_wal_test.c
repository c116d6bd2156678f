/* The log of consensus on a disk that fails, fills up, stalls and loses power. */
#include "consensus/wal/wal.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../unit/consensus/wal_model.h"
#include "disk.h"

#define STEPS 24

/* The models since the last write that was reported durable. Shared with the writer. */
static struct {
	_Atomic unsigned n;
	struct model models[STEPS + 1][GROUPS];
} * past;

static void past_restart(void)
{
	if (!past)
		past = mmap(NULL, sizeof *past, PROT_READ | PROT_WRITE,
			    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	ck_assert_ptr_ne(past, MAP_FAILED);
	memcpy(past->models[0], models, sizeof models);
	past->n = 1;
}

/* The disk stalls during the changes, so that it never has more than PAST. */
static int change_until_trouble(void)
{
	for (;;) {
		int r;

		volume_set("disk.stalls", true);
		for (unsigned n = 1 + draw(STEPS); n > 0; n--) {
			change();
			memcpy(past->models[past->n], models, sizeof models);
			past->n++;
			if (!draw(10))
				(void)wal_write(wal);
		}
		volume_set("disk.stalls", false);
		r = settle();
		if (r != 0)
			return r;
		past_restart();
	}
}

/* Each group must be as it was at some time since the last durable write. */
static void recover(void)
{
	disk = (struct disk){ 0 };
	ck_ok(reopen());
	for (unsigned g = 0; g < GROUPS; g++) {
		unsigned i = 0;

		while (i < past->n && !matches(g, &past->models[i][g]))
			i++;
		ck_assert_msg(i < past->n, "group %u has lost a durable change", g + 1);
		models[g] = past->models[i][g];
	}
}

WAL_TEST(keeps_durable_changes_through_power_losses)
{
	unsigned sectors = 0;

	seed_set(0);
	volume_mount(dir);
	volume_set("disk.volatile", true);
	for (int loss = 0; loss < 200; loss++) {
		unsigned at = 1 + draw(8);
		int status;

		wal_close(cell_steal(&wal));
		past_restart();
		if (fork() == 0) {
			disk = (struct disk){ .trouble = DISK_KILLS_LATE,
					      .calls = DISK_WRITES,
					      .at = at };
			ck_ok(reopen());
			_exit(change_until_trouble());
		}
		ck_assert(wait(&status) > 0 && WIFSIGNALED(status) &&
			  WTERMSIG(status) == SIGKILL);
		sectors += volume_lose_power((unsigned)draw(UINT32_MAX));
		recover();
	}
	ck_assert_uint_gt(sectors, 200);
}

WAL_TEST(stops_at_the_first_write_that_fails)
{
	volume_mount(dir);
	for (unsigned at = 1; at < 16; at++) {
		past_restart();
		disk = (struct disk){
			.trouble = DISK_FAILS, .calls = DISK_ALL, .at = at, .error = EIO
		};
		ck_assert_int_eq(change_until_trouble(), -EIO);
		append(0, 1, false);
		ck_assert_int_eq(settle(), -EIO);
		recover();
	}
}

WAL_TEST(waits_on_a_full_disk_and_then_goes_on)
{
	volume_mount(dir);
	volume_set("disk.full", true);
	past_restart();
	ck_assert_int_eq(change_until_trouble(), 1);
	recover();
	past_restart();
	ck_assert_int_eq(change_until_trouble(), 1);
	all_match();
	volume_set("disk.full", false);
	while (settle() == 1)
		(void)poll(&(struct pollfd){ .fd = wal_fd(wal), .events = POLLIN }, 1, -1);
	ck_ok(reopen());
	all_match();
}

WAL_TEST(reuses_its_files_on_a_full_disk)
{
	volume_mount(dir);
	for (int i = 0; i < 60; i++) {
		if (i == 10)
			volume_set("disk.full", true);
		append(0, 10000, false);
		compact(0, models[0].last - 1);
		ck_ok(settle());
	}
}

WAL_TEST(takes_a_bounded_amount_while_the_disk_stalls)
{
	static const uint8_t data[DATA_MAX - 1000];
	struct consensus_entry entry = { .index = 1, .n_data = sizeof data, .data = data };
	struct raft_log log = wal_group_log(group_of(0));
	int r;

	volume_mount(dir);
	volume_set("disk.stalls", true);
	while ((r = log.append(log.self, &entry, 1)) == 0) {
		ck_assert_uint_lt(entry.index++ * sizeof data, 65 << 20);
		(void)wal_write(wal);
	}
	ck_assert_int_eq(r, CELL_RESOURCE_EXHAUSTED);
	volume_set("disk.full", true);
	volume_set("disk.stalls", false);
}
