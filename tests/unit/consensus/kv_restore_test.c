#include "quick_check.h"
#include "test.h"

#include "keys.h"

static struct keys from, to;
static uint8_t *backup;
static size_t backup_len;

static int run(struct keys *keys, const void *piece, size_t len, bool replace)
{
	struct kv_piece in = { .n_data = len, .data = piece, .replace = replace };

	return keys_run(keys, (struct kv_command){ .kind = KV_REPLACE, .replace = &in });
}

static void backup_make(void)
{
	struct kv_snapshot *snapshot;
	const void *data;
	size_t len;

	backup_len = 0;
	ck_ok(kv_backup_begin(from.kv, &snapshot, &from.err), &from);
	while (kv_snapshot_read(snapshot, 1000, &data, &len, &from.err) == 0 && len) {
		backup = realloc(backup, backup_len + len);
		memcpy(backup + backup_len, data, len);
		backup_len += len;
	}
	kv_snapshot_end(snapshot);
}

static void before(void)
{
	struct kv_grant_request grant = { .lease = 7, .ttl_ms = 5000 };
	struct kv_operation put = { .action = KV_ACTION_PUT,
				    TEXT(key, "leased"),
				    .lease = 7 };

	keys_init(&from);
	keys_init(&to);
	for (int i = 0; i < 300; i++) {
		char key[16];

		snprintf(key, sizeof key, "key%d", i % 100);
		keys_put(&from, key, "a value that is a little longer than that");
	}
	ck_ok(keys_run(&from, (struct kv_command){ .kind = KV_GRANT, .grant = &grant }),
	      &from);
	ck_ok(keys_operate(&from, &put), &from);
	backup_make();
}

static void after(void)
{
	keys_deinit(&from);
	keys_deinit(&to);
	free(backup);
}

#define RESTORE_TEST(claim) TEST(claim, .before = before, .after = after, .timeout_s = 100)

/* Returns the code of the first piece that is refused, or 0. */
static int restore(bool replace)
{
	size_t size, at = 0;
	int r = 0;

	while (r == 0 && at < backup_len) {
		ck_ok(kv_piece_size(backup + at, backup_len - at, &size, &to.err), &to);
		ck_assert_uint_gt(size, 0);
		r = run(&to, backup + at, size, replace);
		at += size;
	}
	return r;
}

RESTORE_TEST(a_backup_is_there_at_once_and_whole)
{
	struct kv_lease_list leases;
	struct kv_changes changes;
	struct kv_watch_request all = { .prefix = true };
	const struct kv_pair *pair;

	ck_ok(restore(false), &to);
	ck_assert_uint_eq(to.answer.restored.keys, 101);
	ck_assert_uint_gt(to.answer.restored.revision, kv_revision(from.kv));
	pair = keys_get(&to, "key7");
	ck_assert_ptr_nonnull(pair);
	ck_assert_uint_eq(pair->version, 3);
	ck_ok(kv_lease_list(to.kv, 0, &to.arena, &leases, &to.err), &to);
	ck_assert_uint_eq(leases.n_leases, 1);
	ck_assert_uint_eq(leases.leases[0].keys, 1);
	ck_assert_int_eq(kv_changes(to.kv, &all, 1, &to.arena, &changes, &to.err),
			 CELL_FAILED_PRECONDITION);
	keys_reopen(&to);
	ck_assert_ptr_nonnull(keys_get(&to, "leased"));
}

RESTORE_TEST(no_watch_resumes_across_a_restore)
{
	struct kv_watch_request all = { .prefix = true, .resumes = true };
	struct kv_changes changes;

	/* The second restore raises the revision by one only. */
	ck_ok(restore(false), &to);
	keys_put(&to, "old", "old");
	uint64_t seen = kv_revision(to.kv);

	ck_ok(restore(true), &to);
	for (int i = 0; i < 2; i++) {
		ck_assert_int_eq(kv_changes(to.kv, &all, seen, &to.arena, &changes, &to.err),
				 CELL_FAILED_PRECONDITION);
		keys_put(&to, "new", "new");
	}
}

RESTORE_TEST(keys_that_are_there_are_replaced_only_if_that_was_said)
{
	struct kv_stat stat;

	keys_put(&to, "old", "old");
	ck_assert_int_eq(restore(false), CELL_FAILED_PRECONDITION);
	ck_assert(keys_has(&to, "old", "old"));
	ck_ok(restore(true), &to);
	ck_assert_ptr_null(keys_get(&to, "old"));
	keys_put(&to, "new", "new");
	kv_get_stat(to.kv, &stat);
	ck_assert_uint_eq(stat.keys, 102);
	/* No restore sees the keys of an earlier one. */
	for (int i = 0; i < 300; i++)
		ck_ok(restore(true), &to);
	kv_get_stat(to.kv, &stat);
	ck_assert_uint_eq(stat.keys, 101);
}

RESTORE_TEST(a_damaged_backup_changes_nothing)
{
	size_t size, last = 0, at = 0;

	keys_put(&to, "old", "old");
	while (at < backup_len) {
		ck_ok(kv_piece_size(backup + at, backup_len - at, &size, &to.err), &to);
		last = at;
		at += size;
	}
	/* Without its middle, then with a changed byte. */
	ck_ok(kv_piece_size(backup, backup_len, &size, &to.err), &to);
	ck_ok(run(&to, backup, size, true), &to);
	ck_assert_int_eq(run(&to, backup + last, backup_len - last, true), CELL_DATA_LOSS);
	backup[size / 2] ^= 1;
	ck_assert_int_eq(run(&to, backup, size, true), CELL_DATA_LOSS);
	ck_assert(keys_has(&to, "old", "old"));
	ck_assert_uint_eq(kv_revision(to.kv), 2);
	backup[size / 2] ^= 1;
	ck_ok(restore(true), &to);
}

RESTORE_TEST(an_empty_store_has_a_backup)
{
	keys_deinit(&from);
	keys_init(&from);
	backup_make();
	keys_put(&to, "old", "old");
	ck_ok(restore(true), &to);
	ck_assert_ptr_null(keys_get(&to, "old"));
}

RESTORE_TEST(a_restore_goes_on_after_a_snapshot)
{
	for (size_t size, at = 0, n = 0; at < backup_len; at += size, n++) {
		if (n == 3)
			ck_ok(keys_install(&to, keys_snapshot(&to)), &to);
		ck_ok(kv_piece_size(backup + at, backup_len - at, &size, &to.err), &to);
		ck_ok(run(&to, backup + at, size, false), &to);
	}
	ck_assert_uint_eq(keys_stat(&to).store_bytes, keys_stat(&from).store_bytes);
	ck_assert_ptr_nonnull(keys_get(&to, "key0"));
}
