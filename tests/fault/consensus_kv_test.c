/* The key-value store of consensus on a disk that fails, fills up, stalls and loses power. */
#include "consensus/kv/kv.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "disk.h"
#include "quick_check.h"
#include "test.h"

#include "../unit/consensus/keys.h"

/* Only the disk of TROUBLED is a volume. */
static struct keys leader, troubled;

static void before(void)
{
	keys_init(&troubled);
	kv_close(troubled.kv);
	volume_mount(troubled.dir);
	keys_open(&troubled);
	keys_init(&leader);
}

static void after(void)
{
	keys_deinit(&leader);
	keys_deinit(&troubled);
}

#define KV_TEST(claim) TEST(claim, .before = before, .after = after, .timeout_s = 100)

/* Apply the next N entries of one fixed log. ENCODER checks them. */
static void follow(struct keys *keys, struct keys *encoder, uint64_t n)
{
	static uint8_t value[3000];

	while (n-- > 0) {
		uint64_t id[2] = { keys->index % 200, keys->index };
		struct kv_operation put = { .action = KV_ACTION_PUT,
					    .n_key = 8,
					    .key = (const uint8_t *)id,
					    .n_value = keys->index * 77 % sizeof value,
					    .value = value };
		struct kv_transaction in = { .n_request = sizeof id,
					     .request = (const uint8_t *)id,
					     .n_then = 1,
					     .then = &put };
		struct kv_command command = { .kind = KV_COMMIT,
					      .clock_ms = keys->index * 2000,
					      .commit = &in };
		struct cell_bytes data;

		cell_arena_reset(&keys->arena);
		ck_ok(kv_encode(encoder->kv, &command, &keys->arena, &data, &keys->err),
		      keys);
		ck_ok(keys_apply(keys, data.at, data.len), keys);
	}
}

static void agree(void)
{
	follow(&leader, &leader, troubled.index - leader.index);
	ck_assert_uint_eq(kv_hash(troubled.kv), kv_hash(leader.kv));
}

static uint64_t durable(void)
{
	uint64_t term;

	return kv_durable(troubled.kv, &term);
}

KV_TEST(nothing_waits_for_a_disk_that_stalls)
{
	volume_set("disk.stalls", true);
	for (int i = 0; i < 3; i++) {
		follow(&troubled, &troubled, 1500);
		ck_assert_ptr_null(keys_get(&troubled, "none"));
		ck_assert_uint_eq(keys_stat(&troubled).keys, 200);
		ck_assert_uint_eq(durable(), 0);
		kv_snapshot_end(keys_snapshot(&troubled));
	}
	agree();
	ck_ok(keys_install(&leader, keys_snapshot(&troubled)), &leader);
	follow(&troubled, &troubled, 10);
	volume_set("disk.stalls", false);
	while (durable() < troubled.index)
		usleep(5000);
	keys_reopen(&troubled);
	agree();
}

KV_TEST(a_member_with_a_full_disk_applies_entries_and_writes_them_later)
{
	volume_set("disk.full", true);
	follow(&troubled, &leader, 3000);
	ck_assert_int_eq(kv_settle(troubled.kv, &troubled.err), CELL_RESOURCE_EXHAUSTED);
	ck_assert(keys_stat(&troubled).is_disk_full && durable() == 0);
	agree();
	ck_assert_int_eq(keys_install(&troubled, keys_snapshot(&leader)),
			 CELL_RESOURCE_EXHAUSTED);
	ck_assert_int_eq(keys_fill(&troubled, 1, 1, 0), CELL_RESOURCE_EXHAUSTED);
	keys_delete(&troubled, "\1");
	volume_set("disk.full", false);
	while (durable() < troubled.index || keys_stat(&troubled).is_full)
		usleep(5000);
	ck_ok(keys_fill(&troubled, 1, 1, 0), &troubled);
	keys_reopen(&troubled);
	ck_assert_uint_eq(keys_stat(&troubled).keys, 200);
}

KV_TEST(a_failed_sync_stops_the_store)
{
	follow(&troubled, &troubled, 10);
	disk = (struct disk){
		.trouble = DISK_FAILS, .calls = DISK_SYNCS, .at = 1, .error = EIO
	};
	ck_assert_int_eq(kv_settle(troubled.kv, &troubled.err), -EIO);
	ck_assert_int_eq(keys_apply(&troubled, NULL, 0), -EIO);
	ck_assert(keys_stat(&troubled).trouble && durable() == 0);
	keys_reopen(&troubled);
	agree();
}

static _Noreturn void work(unsigned dies_at, uint64_t *ret_durable)
{
	disk = (struct disk){ .trouble = DISK_KILLS_LATE, .calls = DISK_ALL, .at = dies_at };
	keys_open(&troubled);
	for (;;) {
		follow(&troubled, &troubled, 20);
		ck_ok(kv_settle(troubled.kv, &troubled.err), &troubled);
		*ret_durable = durable();
		ck_ok(keys_install(&troubled, keys_snapshot(&troubled)), &troubled);
	}
}

KV_TEST(a_power_loss_leaves_the_store_as_of_one_entry)
{
	uint64_t *told = mmap(NULL, sizeof *told, PROT_READ | PROT_WRITE,
			      MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	unsigned sectors = 0;

	ck_assert_ptr_ne(told, MAP_FAILED);
	volume_set("disk.volatile", true);
	for (unsigned at = 1; at < 40; at++) {
		int status;

		kv_close(cell_steal(&troubled.kv));
		kv_close(cell_steal(&leader.kv));
		if (fork() == 0)
			work(at, told);
		ck_assert(wait(&status) > 0 && WIFSIGNALED(status) &&
			  WTERMSIG(status) == SIGKILL);
		sectors += volume_lose_power(at);
		keys_open(&troubled);
		keys_open(&leader);
		ck_assert_uint_ge(troubled.index, *told);
		agree();
	}
	ck_assert_uint_gt(sectors, 100);
}
