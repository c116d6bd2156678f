#include "quick_check.h"
#include "test.h"

#include "keys.h"

static struct keys from, to;

static void before(void)
{
	keys_init(&from);
	keys_init(&to);
	keys_put(&to, "old", "old");
	for (int i = 0; i < 3000; i++) {
		char key[16];

		snprintf(key, sizeof key, "key%d", i % 1000);
		keys_put(&from, key, "a value that is a little longer than that");
	}
}

static void after(void)
{
	keys_deinit(&from);
	keys_deinit(&to);
}

#define SNAPSHOT_TEST(claim) TEST(claim, .before = before, .after = after, .timeout_s = 100)

/* Send FROM to TO while FROM changes. CUT bytes of the first piece end it early. */
static int snapshot(size_t cut)
{
	struct kv_snapshot *snapshot;
	struct kv_install *install;
	uint64_t index, term;
	const void *data;
	size_t len;

	ck_ok(kv_snapshot_begin(from.kv, &snapshot, &index, &term, &from.err), &from);
	ck_ok(kv_install_begin(to.kv, &install, &to.err), &to);
	while (kv_snapshot_read(snapshot, 10000, &data, &len, &from.err) == 0 && len) {
		keys_put(&from, "new", "new");
		/* A piece may come in parts. */
		ck_ok(kv_install_write(install, data, len / 3, &to.err), &to);
		ck_ok(kv_install_write(install, (const char *)data + len / 3,
				       len - len / 3 - cut, &to.err),
		      &to);
		if (cut)
			break;
	}
	kv_snapshot_end(snapshot);
	return kv_install_finish(install, &to.err);
}

SNAPSHOT_TEST(takes_the_place_of_what_was_there)
{
	uint64_t hash = kv_hash(from.kv), index = kv_applied(from.kv);

	ck_ok(snapshot(0), &to);
	ck_assert_uint_eq(kv_hash(to.kv), hash);
	ck_assert_uint_eq(kv_applied(to.kv), index);
	ck_assert_ptr_null(keys_get(&to, "old"));
	ck_assert_ptr_null(keys_get(&to, "new"));
	keys_reopen(&to);
	ck_assert_uint_eq(kv_hash(to.kv), hash);
	keys_put(&to, "key1", "more");
	keys_reopen(&to);
	ck_assert(keys_has(&to, "key1", "more"));
}

SNAPSHOT_TEST(a_leader_times_the_leases_of_the_snapshot)
{
	struct kv_grant_request grant = { .lease = 7, .ttl_ms = 5000 };
	const struct kv_command command = { .kind = KV_GRANT, .grant = &grant };
	struct kv_lease lease;

	ck_ok(kv_leases_begin(to.kv, &to.err), &to);
	ck_ok(keys_run(&to, command), &to);
	grant.ttl_ms = 9000;
	ck_ok(keys_run(&from, command), &from);
	ck_ok(snapshot(0), &to);
	ck_ok(kv_lease_keep(to.kv, 7, 1, &lease, &to.err), &to);
	ck_assert_uint_eq(lease.left_ms, 9000);
}

SNAPSHOT_TEST(half_of_one_changes_nothing)
{
	ck_assert_int_eq(snapshot(1), CELL_DATA_LOSS);
	ck_assert(keys_has(&to, "old", "old"));
	keys_put(&to, "old", "goes on");
	keys_reopen(&to);
	ck_assert(keys_has(&to, "old", "goes on"));
}

SNAPSHOT_TEST(a_snapshot_of_a_store_that_was_replaced_fails)
{
	struct kv_snapshot *old = keys_snapshot(&to);
	const void *data;
	size_t len;

	ck_ok(snapshot(0), &to);
	ck_assert_int_eq(kv_snapshot_read(old, 100, &data, &len, &to.err), CELL_ABORTED);
	kv_snapshot_end(old);
}
