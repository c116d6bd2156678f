/* The replies that an engine stores, for commits that are sent again. */
#include "scratch.h"
#include "table_help.h"

#include <cell/internal/driver/commit.h>
#include <cell/internal/table/seal.h>

#define ROW "\x12\x04hush"

static uint8_t id[DRIVER_ID_SIZE];
static struct seal *seal;
static struct driver_view view = { .now = &view, .has_encrypted = true };
static struct driver_commit commit = {
	.in = &(struct table_commit_request){ .id = id, .n_writes = 1, .want_rows = true },
	.env = { .arena = &test_arena, .err = &test_err },
	.writes = &(struct driver_write){ .view = &view },
	.rows = &(struct cell_bytes){ .at = (const uint8_t *)ROW, .len = sizeof ROW - 1 },
};

static void setup(void)
{
	setup_arena();
	scratch_setup();
	ck_assert_ok(seal_open(&seal, scratch_path("keys"), &test_err), &test_err);
	ck_assert_ok(seal_add(seal, &(struct seal_key){ .number = 2 }, &test_err), &test_err);
	commit.env.seal = seal;
	id[0] = 0;
}

static void teardown(void)
{
	seal_close(seal);
	scratch_teardown();
	teardown_arena();
}

TEST_DEFAULTS(.before = setup, .after = teardown);

static void check_has_row(struct cell_bytes reply)
{
	struct table_committed out;

	ck_assert_ok(driver_reply_read(&commit, reply, &out), &test_err);
	ck_assert_uint_eq(out.n_rows, 1);
	ck_assert_uint_eq(out.rows->len, strlen(ROW));
	ck_assert_mem_eq(out.rows->at, ROW, strlen(ROW));
}

static struct cell_bytes stored(const char *path)
{
	struct cell_bytes reply;

	reply.at = (uint8_t *)file_get(path_in(getenv("CELL_TOP") ?: ".", path), &reply.len);
	return reply;
}

TEST(a_reply_hides_encrypted_columns_and_opens_only_under_its_id)
{
	struct table_committed out;
	struct cell_bytes reply;

	ck_assert_ok(driver_commit_reply(&commit, &reply), &test_err);
	ck_assert_ptr_null(memmem(reply.at, reply.len, ROW, strlen(ROW)));
	check_has_row(reply);
	id[0] = 1;
	ck_assert_int_eq(driver_reply_read(&commit, reply, &out), CELL_DATA_LOSS);
}

TEST(plain_and_sealed_replies_stay_readable)
{
	check_has_row(stored("tests/formats/reply-1"));
	check_has_row(stored("tests/formats/reply-2"));
}
