#include "quick_check.h"
#include "test.h"

#include "consensus/kv/inside.h"
#include "keys.h"

static struct keys k;

static void before(void)
{
	keys_init(&k);
}

static void after(void)
{
	keys_deinit(&k);
}

#define KV_TEST(claim, ...)                                                                  \
	TEST(claim, .before = before, .after = after, .timeout_s = 100, ##__VA_ARGS__)

static int commit(const struct kv_transaction *in)
{
	return keys_run(&k, (struct kv_command){ .kind = KV_COMMIT, .commit = in });
}

KV_TEST(a_put_has_revisions_and_a_version)
{
	const struct kv_pair *pair;

	ck_assert_uint_eq(kv_revision(k.kv), 1);
	keys_put(&k, "a", "1");
	keys_put(&k, "b", "2");
	keys_put(&k, "a", "3");
	pair = keys_get(&k, "a");
	ck_assert_ptr_nonnull(pair);
	ck_assert_uint_eq(pair->created, 2);
	ck_assert_uint_eq(pair->modified, 4);
	ck_assert_uint_eq(pair->version, 2);
	ck_assert(keys_has(&k, "a", "3"));
	ck_assert_uint_eq(k.answer.outcome.revision, 4);
	ck_assert_ptr_null(keys_get(&k, "c"));
}

KV_TEST(what_was_applied_is_there_after_opening_again)
{
	uint64_t hash, term;

	keys_put(&k, "a", "1");
	keys_put(&k, "b", "");
	ck_ok(keys_apply(&k, NULL, 0), &k);
	hash = kv_hash(k.kv);
	keys_reopen(&k);
	ck_assert_uint_eq(k.index, 3);
	ck_assert_uint_eq(kv_durable(k.kv, &term), 3);
	ck_assert_uint_eq(term, 1);
	ck_assert_uint_eq(kv_hash(k.kv), hash);
	ck_assert(keys_has(&k, "a", "1") && keys_has(&k, "b", ""));
}

KV_TEST(compares_and_sets)
{
	struct kv_comparison is_one = { TEXT(key, "a"), TEXT(value, "1") };
	struct kv_comparison is_new = { TEXT(key, "a"), .field = KV_FIELD_CREATED };
	struct kv_operation one = { .action = KV_ACTION_PUT,
				    TEXT(key, "a"),
				    TEXT(value, "1") };
	struct kv_operation two = {
		.action = KV_ACTION_PUT, TEXT(key, "a"), TEXT(value, "2"), .previous = true
	};
	struct kv_operation get = { TEXT(key, "a") };
	struct kv_transaction first = { .n_comparisons = 1,
					.comparisons = &is_new,
					.n_then = 1,
					.then = &one,
					.n_otherwise = 1,
					.otherwise = &get };
	struct kv_transaction second = {
		.n_comparisons = 1, .comparisons = &is_one, .n_then = 1, .then = &two
	};

	ck_ok(commit(&first), &k);
	ck_assert(k.answer.outcome.held);
	ck_ok(commit(&first), &k);
	ck_assert(!k.answer.outcome.held);
	ck_assert_uint_eq(k.answer.outcome.results[0].n_pairs, 1);
	ck_ok(commit(&second), &k);
	ck_assert(k.answer.outcome.held);
	ck_assert_mem_eq(k.answer.outcome.results[0].pairs[0].value, "1", 1);
	ck_ok(commit(&second), &k);
	ck_assert(!k.answer.outcome.held);
	ck_assert(keys_has(&k, "a", "2"));
}

KV_TEST(a_repeated_request_gets_the_first_answer)
{
	struct kv_operation put = {
		.action = KV_ACTION_PUT, TEXT(key, "a"), TEXT(value, "1"), .previous = true
	};
	struct kv_transaction in = { TEXT(request, "0123456789abcdef"), .n_then = 1,
				     .then = &put };

	keys_put(&k, "a", "0");
	ck_ok(commit(&in), &k);
	keys_put(&k, "a", "2");
	keys_reopen(&k);
	ck_ok(commit(&in), &k);
	ck_assert_uint_eq(k.answer.outcome.revision, 3);
	ck_assert_mem_eq(k.answer.outcome.results[0].pairs[0].value, "0", 1);
	ck_assert(keys_has(&k, "a", "2"));
}

KV_TEST(deletes_by_prefix_and_tells_of_more)
{
	struct kv_operation delete = {
		.action = KV_ACTION_DELETE, TEXT(key, "a"), .prefix = true, .limit = 2
	};

	keys_put(&k, "a1", "1");
	keys_put(&k, "a2", "2");
	keys_put(&k, "a3", "3");
	keys_put(&k, "b", "4");
	ck_ok(keys_operate(&k, &delete), &k);
	ck_assert_uint_eq(k.answer.outcome.results[0].deleted, 2);
	ck_assert(k.answer.outcome.results[0].more);
	ck_ok(keys_operate(&k, &delete), &k);
	ck_assert_uint_eq(k.answer.outcome.results[0].deleted, 1);
	ck_assert(!k.answer.outcome.results[0].more);
	ck_assert(keys_has(&k, "b", "4"));
	ck_assert_ptr_null(keys_get(&k, "a3"));
}

KV_TEST(tells_changes_in_order_and_none_twice)
{
	struct kv_operation delete = { .action = KV_ACTION_DELETE, TEXT(key, "a") };
	struct kv_watch_request all = { .prefix = true };
	struct kv_changes changes;

	keys_put(&k, "a", "1");
	keys_put(&k, "b", "2");
	ck_ok(keys_operate(&k, &delete), &k);
	ck_ok(kv_changes(k.kv, &all, 2, &k.arena, &changes, &k.err), &k);
	ck_assert_uint_eq(changes.revision, 4);
	ck_assert_uint_eq(changes.n_events, 2);
	ck_assert_mem_eq(changes.events[0].pair->key, "b", 1);
	ck_assert(changes.events[1].deleted && changes.events[1].pair->modified == 4);
	ck_ok(kv_changes(k.kv, &all, 4, &k.arena, &changes, &k.err), &k);
	ck_assert_uint_eq(changes.n_events, 0);
}

KV_TEST(a_lease_ends_with_its_keys_unless_it_is_kept)
{
	struct kv_grant_request grant = { .lease = 7, .ttl_ms = 1000 };
	struct kv_operation put = { .action = KV_ACTION_PUT, TEXT(key, "a"), .lease = 7 };
	struct kv_lease_request end = { .lease = 7 };
	struct kv_command expire = { .kind = KV_EXPIRE, .revoke = &end };
	uint64_t now = 5, s = 1000000000;
	struct kv_lease lease;

	ck_ok(kv_leases_begin(k.kv, &k.err), &k);
	ck_assert_int_eq(keys_operate(&k, &put), CELL_NOT_FOUND);
	ck_ok(keys_run(&k, (struct kv_command){ .kind = KV_GRANT, .grant = &grant }), &k);
	ck_ok(keys_operate(&k, &put), &k);
	keys_put(&k, "b", "stays");
	ck_assert_uint_eq(kv_lease_expired(k.kv, now), 0);
	ck_ok(kv_lease_keep(k.kv, 7, now + s / 2, &lease, &k.err), &k);
	ck_assert_uint_eq(lease.left_ms, 1000);
	ck_assert_uint_eq(lease.keys, 1);
	ck_assert_uint_eq(kv_lease_expired(k.kv, now + s), 0);
	ck_assert_uint_eq(kv_lease_expired(k.kv, now + 2 * s), 7);
	ck_assert_int_eq(kv_lease_keep(k.kv, 7, now + 2 * s, &lease, &k.err), CELL_ABORTED);
	ck_ok(keys_run(&k, expire), &k);
	ck_assert_ptr_null(keys_get(&k, "a"));
	ck_assert(keys_has(&k, "b", "stays"));
	ck_assert_int_eq(kv_lease_keep(k.kv, 7, now + 2 * s, &lease, &k.err), CELL_NOT_FOUND);
}

static void grant(uint64_t lease, uint64_t ttl_ms)
{
	struct kv_grant_request in = { .lease = lease, .ttl_ms = ttl_ms };

	ck_ok(keys_run(&k, (struct kv_command){ .kind = KV_GRANT, .grant = &in }), &k);
}

static int end(enum kv_command_kind kind, uint64_t lease)
{
	struct kv_lease_request in = { .lease = lease };

	return keys_run(&k, (struct kv_command){ .kind = kind, .revoke = &in });
}

KV_TEST(a_new_leader_gives_each_lease_its_full_time)
{
	uint64_t s = 1000000000, now = 1000 * s;
	struct kv_lease lease;

	for (uint64_t i = 1; i <= 100; i++)
		grant(i * 37 % 101, i * 1000);
	ck_assert_int_eq(kv_lease_keep(k.kv, 37, now, &lease, &k.err), CELL_ABORTED);
	ck_ok(kv_leases_begin(k.kv, &k.err), &k);
	ck_assert_uint_eq(kv_lease_expired(k.kv, now), 0);
	for (uint64_t i = 1; i <= 100; i++) {
		ck_assert_uint_eq(kv_lease_next_ns(k.kv), now + i * s);
		ck_assert_uint_eq(kv_lease_expired(k.kv, now + i * s), i * 37 % 101);
		ck_ok(end(KV_EXPIRE, i * 37 % 101), &k);
	}
}

KV_TEST(an_expiry_does_not_end_a_later_grant)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct kv_command expire = { .kind = KV_EXPIRE,
				     .revoke = &(struct kv_lease_request){ .lease = 7 } };
	struct cell_bytes data;

	ck_ok(kv_leases_begin(k.kv, &k.err), &k);
	grant(7, 1000);
	ck_ok(kv_encode(k.kv, &expire, &arena, &data, &k.err), &k);
	grant(7, 1000);
	ck_ok(keys_apply(&k, data.at, data.len), &k);
	ck_ok(keys_fill(&k, 1, 0, 7), &k);
}

KV_TEST(a_lease_with_many_keys_ends_in_steps)
{
	ck_ok(kv_leases_begin(k.kv, &k.err), &k);
	grant(7, 60000);
	for (unsigned i = 0; i < 10005; i++)
		ck_ok(keys_fill(&k, i, 0, 7), &k);
	ck_ok(end(KV_REVOKE, 7), &k);
	ck_assert_uint_eq(keys_stat(&k).keys, 5);
	ck_assert_int_eq(keys_fill(&k, 1, 0, 7), CELL_NOT_FOUND);
	ck_assert_uint_eq(kv_lease_expired(k.kv, 1), 7);
	ck_ok(end(KV_EXPIRE, 7), &k);
	ck_assert_uint_eq(keys_stat(&k).store_bytes, 0);
}

KV_TEST(an_answer_stays_five_minutes_whatever_the_clock_of_a_new_leader_shows)
{
	struct kv_operation put = { .action = KV_ACTION_PUT, TEXT(key, "a") };
	struct kv_transaction in = { TEXT(request, "0123456789abcdef"), .n_then = 1,
				     .then = &put };

	keys_put(&k, "b", "");
	k.clock_ms += 99990;
	ck_ok(commit(&in), &k);
	k.term++;
	k.clock_ms += 3600000;
	ck_ok(commit(&in), &k);
	k.term++;
	k.clock_ms = 5;
	ck_ok(commit(&in), &k);
	k.clock_ms += 300000;
	ck_ok(commit(&in), &k);
	ck_assert_uint_eq(keys_get(&k, "a")->version, 1);
	k.clock_ms += 100000;
	ck_ok(commit(&in), &k);
	ck_assert_uint_eq(keys_get(&k, "a")->version, 2);
}

KV_TEST(beyond_a_limit_large_answers_are_kept_without_pairs)
{
	struct kv_operation both[] = { { TEXT(key, "k1") },
				       { .action = KV_ACTION_PUT, TEXT(key, "a") } };
	struct kv_transaction in = { TEXT(request, "0123456789abcdef"), .n_then = 2,
				     .then = both };

	ck_ok(keys_fill(&k, 1, 5000, 0), &k);
	k.kv->state.epochs[0].sum.bytes = 129 << 20;
	ck_ok(commit(&in), &k);
	ck_assert_uint_eq(k.answer.outcome.results[0].n_pairs, 1);
	ck_ok(commit(&in), &k);
	ck_assert(!k.answer.outcome.results[0].n_pairs && k.answer.outcome.results[0].more);
	ck_assert_uint_eq(k.answer.outcome.revision, 3);
}

KV_TEST(a_full_store_takes_deletes_and_then_puts_again)
{
	k.options.max_bytes = 100000;
	keys_reopen(&k);
	for (unsigned i = 0; i < 10; i++)
		ck_ok(keys_fill(&k, i, 10000, 0), &k);
	ck_assert_int_eq(keys_fill(&k, 10, 1, 0), CELL_RESOURCE_EXHAUSTED);
	ck_assert(keys_stat(&k).is_full);
	keys_delete(&k, "k3");
	ck_ok(keys_fill(&k, 10, 1, 0), &k);
}

KV_TEST(forgets_old_changes_by_itself_and_on_request)
{
	struct kv_compact_request in = { .revision = 11500 };
	struct kv_watch_request all = { .prefix = true };
	struct kv_changes changes;

	for (unsigned i = 0; i < 12000; i++)
		ck_ok(keys_fill(&k, 1, 100, 0), &k);
	ck_assert_int_eq(kv_changes(k.kv, &all, 1000, &k.arena, &changes, &k.err),
			 CELL_FAILED_PRECONDITION);
	ck_ok(kv_changes(k.kv, &all, 2001, &k.arena, &changes, &k.err), &k);
	ck_assert_uint_eq(changes.events[0].pair->modified, 2002);
	ck_ok(keys_run(&k, (struct kv_command){ .kind = KV_COMPACT, .compact = &in }), &k);
	for (unsigned i = 0; i < 20; i++)
		ck_ok(keys_fill(&k, 1, 100, 0), &k);
	ck_assert_int_eq(kv_changes(k.kv, &all, 11499, &k.arena, &changes, &k.err),
			 CELL_FAILED_PRECONDITION);
	ck_ok(kv_changes(k.kv, &all, 11500, &k.arena, &changes, &k.err), &k);
	ck_assert_uint_eq(changes.n_events, 521);
}

KV_TEST(a_resumed_watch_passes_a_compaction_while_its_changes_are_there)
{
	struct kv_watch_request all = { .prefix = true, .resumes = true };
	struct kv_compact_request in = { .revision = 2001 };
	struct kv_changes changes;

	for (unsigned i = 0; i < 2000; i++)
		ck_ok(keys_fill(&k, 1, 1000, 0), &k);
	ck_ok(keys_run(&k, (struct kv_command){ .kind = KV_COMPACT, .compact = &in }), &k);
	for (unsigned i = 0; i < 20; i++)
		ck_ok(keys_fill(&k, 1, 1, 0), &k);
	ck_ok(kv_changes(k.kv, &all, 1900, &k.arena, &changes, &k.err), &k);
	ck_assert_uint_eq(changes.n_events, 121);
	ck_assert_int_eq(kv_changes(k.kv, &all, 500, &k.arena, &changes, &k.err),
			 CELL_FAILED_PRECONDITION);
}

KV_TEST(dead_records_leave_the_file)
{
	struct kv_operation put = { .action = KV_ACTION_PUT, TEXT(key, "a") };
	uint64_t id[2] = { 0 };
	struct kv_transaction in = { .n_request = sizeof id,
				     .request = (const uint8_t *)id,
				     .n_then = 1,
				     .then = &put };
	struct cell_store_stat stat;

	for (; id[0] < 15000; id[0]++)
		ck_ok(commit(&in), &k);
	k.clock_ms += 400000;
	ck_ok(commit(&in), &k);
	ck_ok(kv_settle(k.kv, &k.err), &k);
	while (cell_store_stat(k.kv->view->txn.store, &stat, NULL) == 0 && stat.entries > 100)
		usleep(5000);
	ck_ok(commit(&in), &k);
	ck_assert_uint_eq(keys_get(&k, "a")->version, 15001);
}

KV_TEST(a_key_that_changed_in_the_file_is_found_and_not_passed_on)
{
	struct kv_key key;
	uint64_t hash;

	keys_put(&k, "a", "1");
	kv_key_set(&key, KV_TYPE_PAIR, 1, "a", 1);
	ck_ok(kv_map_set(k.kv->map, kv_key_bytes(&key), NULL, &k.err), &k);
	hash = kv_hash(k.kv);
	keys_reopen(&k);
	while (!keys_stat(&k).trouble)
		usleep(5000);
	ck_assert_uint_ne(kv_hash(k.kv), hash);
	ck_assert_int_eq(keys_install(&k, keys_snapshot(&k)), CELL_DATA_LOSS);
}

KV_TEST(a_later_format_is_refused_and_not_called_damage)
{
	keys_put(&k, "a", "1");
	k.kv->state.version++;
	kv_close(cell_steal(&k.kv));
	ck_assert_int_eq(kv_open(&k.kv, k.dir, NULL, &k.err), CELL_FAILED_PRECONDITION);
}
