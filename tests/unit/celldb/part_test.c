/* One database's part of a split commit, and its fences. */
#include "celldb/engine/part.h"

#include "accounts.h"
#include "base.h"
#include "test.h"

#define account (&accounts_told[0])

static struct base base;
static struct split_promise promise;

static void setup(void)
{
	base_init(&base);
	BASE_OK(&base, base_alter(&base, account, false, NULL));
}

static void teardown(void)
{
	base_deinit(&base);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

/* The commit ID inserts one row, in the transaction TXN and under TOKEN unless that is -1. */
static enum split_promise_state part(enum split_part_step step, uint8_t id, uint8_t txn,
				     int token)
{
	struct cell_bytes row =
		base_row(&base, account, "id", "1", "owner", "\"Ada\"", "balance", "5", NULL);
	const struct table_table_ref table = base_ref(account);
	const struct table_commit_request commit = {
		.n_id = 16,
		.id = (const uint8_t[16]){ id },
		.n_tables = 1,
		.tables = &table,
		.n_writes = 1,
		.writes =
			&(struct table_write){ 0, TABLE_WRITE_KIND_INSERT, row.len, row.at },
		.want_rows = true,
	};
	const struct split_part in = {
		.step = step,
		.commit = &commit,
		.n_fences = token >= 0,
		.fences = &(struct split_token){ "job", (uint64_t)token, "coord" },
		.joined = &(struct split_joined){ 16, (const uint8_t[16]){ txn }, 7, 3000 },
	};

	promise = (struct split_promise){ 0 };
	base_begin(&base);
	BASE_OK(&base,
		engine_part(base.engine, &base_owner, &in, &promise, &base.arena, &base.err));
	base_end(&base);
	return promise.state;
}

#define PART_IS(step, id, txn, token, state)                                                 \
	ck_assert_int_eq(part(SPLIT_PART_STEP_##step, id, txn, token),                       \
			 SPLIT_PROMISE_STATE_##state)

static uint64_t decide(uint8_t txn, bool commit)
{
	const struct table_decision in = { 16, (const uint8_t[16]){ txn }, commit };
	struct table_decided out = { 0 };

	base_begin(&base);
	BASE_OK(&base, engine_decide(base.engine, NULL, &in, &out, &base.arena, &base.err));
	base_end(&base);
	return out.version;
}

static int fence(const char *lock, uint64_t token)
{
	const struct split_tokens in = { 1, &(struct split_token){ lock, token, "coord" } };
	int r;

	base_begin(&base);
	r = engine_fence(base.engine, &in, &base.err);
	base_end(&base);
	return r;
}

TEST(an_id_is_committed_once_in_whichever_transaction)
{
	uint64_t version;

	PART_IS(ASK, 1, 0, -1, UNKNOWN);
	PART_IS(PREPARE, 1, 1, -1, PREPARED);
	base_reopen(&base);
	PART_IS(PREPARE, 1, 1, -1, PREPARED);
	PART_IS(PREPARE, 1, 2, -1, BUSY);
	PART_IS(ASK, 1, 0, -1, BUSY);
	(void)decide(1, false);
	PART_IS(PREPARE, 1, 2, -1, PREPARED);
	version = decide(2, true);
	base_reopen(&base);
	for (uint8_t txn = 1; txn <= 3; txn++) {
		PART_IS(PREPARE, 1, txn, -1, COMMITTED);
		ck_assert_uint_eq(promise.version, version);
		ck_assert_uint_eq(promise.n_rows, 1);
	}
	ck_assert_uint_eq(base_entries(&base, 'P'), 0);
}

TEST(an_older_token_is_refused_unless_its_commit_was_done)
{
	BASE_OK(&base, fence("job", 5));
	BASE_OK(&base, fence("job", 3));
	BASE_OK(&base, fence("other", 9));
	PART_IS(COMMIT, 1, 0, 4, FENCED);
	ck_assert_uint_eq(promise.newer->token, 5);
	PART_IS(PREPARE, 1, 1, 4, FENCED);
	PART_IS(COMMIT, 1, 0, 5, COMMITTED);
	BASE_OK(&base, fence("job", 6));
	PART_IS(COMMIT, 1, 0, 5, COMMITTED);
}

TEST(a_claim_that_is_gone_is_refused)
{
	PART_IS(COMMIT, 1, 0, 0, FENCED);
}

TEST(a_new_token_waits_for_what_the_old_holder_has_prepared)
{
	PART_IS(PREPARE, 1, 1, 5, PREPARED);
	base_reopen(&base);
	ck_assert_int_eq(fence("job", 6), CELL_ABORTED);
	(void)decide(1, true);
	BASE_OK(&base, fence("job", 6));
}

/* As version 1 of the format has it. */
TEST(reads_a_stored_part)
{
	static const char stored[] = "\3\0\0\0txn"
				     "\11\0\0\0\0\0\0\0"
				     "\0\0\0\0"
				     "\0\0\0\0"
				     "\0\0\0\0"
				     "\0\0\0\0"
				     "the commit's id."
				     "\7\0\0\0\0\0\0\0"
				     "\270\13\0\0";
	struct record_prepared record;

	BASE_OK(&base,
		record_prepared_decode(&record,
				       (struct cell_store_bytes){ stored, sizeof stored - 1 },
				       &base.arena, &base.err));
	ck_assert_mem_eq(record.id, "the commit's id.", 16);
	ck_assert_uint_eq(record.lease, 7);
	ck_assert_uint_eq(record.timeout_ms, 3000);
}

TEST(tokens_stay_where_they_are_stored)
{
	struct layout_key key;
	char hex[2 * (1 + LAYOUT_DIGEST) + 1];

	layout_fence(&key, "coord", "mutex/job");
	ck_assert_str_eq(
		sodium_bin2hex(hex, sizeof hex, key.bytes, key.len),
		"46c378d03b63aa494a17bc1a7f62ef020d48193c63eb27b0985089012e113a87e0");
}
