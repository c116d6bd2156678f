/* Commits on an engine that only stores rows: here, an array with a slot for each id. */
#include "table_help.h"

#include "table-server/driver/reading.h"
#include "table-server/driver/request.h"

#include <cell/internal/driver/provision.h>

#define IDS 2000
#define NOW 1000

enum { ID, PARENT, CODE, UNTIL, SCORE, COLUMNS };

static const struct driver_env env = { .arena = &test_arena, .err = &test_err };
static struct driver_view *view, *older, *known;
static struct value *stored[IDS];
static struct table_write writes[IDS];
static struct table_commit_request in;
static struct driver_commit commit;

static int get(struct driver_txn *, const struct driver_view *, const struct schema_key *key,
	       const struct value *values, struct driver_row *ret)
{
	for (size_t i = 0; i < IDS; i++)
		if (stored[i] && driver_key_compare(key, stored[i], values) == 0)
			ret->values = stored[i];
	return 0;
}

/* Only whole tables and single values are scanned here. */
static int scan(struct driver_txn *, const struct driver_scan *range,
		struct driver_sink *sink)
{
	int r = 0;

	for (size_t i = 0; !r && i < IDS; i++)
		if (stored[i] && (!range->n_from || driver_key_compare(range->key, stored[i],
								       range->from) == 0))
			r = sink->take(sink, &(struct driver_row){ .values = stored[i] }, 1);
	return r;
}

static int store(struct driver_txn *txn, const struct driver_view *,
		 const struct value *before, const struct value *after,
		 const struct schema_key **)
{
	struct driver_row other = { 0 };

	if (!after) {
		stored[before[ID].integer] = NULL;
		return 0;
	}
	if (after[CODE].kind != VALUE_NULL)
		(void)get(txn, view, &view->schema->keys[1], after, &other);
	if (other.values && other.values[ID].integer != after[ID].integer)
		return CELL_ALREADY_EXISTS;
	return driver_row_copy(&env, view, after, &stored[after[ID].integer]);
}

/* The older version lacks `score`. */
static void declare(enum table_on_delete on_delete)
{
	struct table_column columns[] = {
		{ .name = "id", .type = TABLE_COLUMN_TYPE_INT64 },
		{ .name = "parent", .type = TABLE_COLUMN_TYPE_INT64, .nullable = true },
		{ .name = "code", .type = TABLE_COLUMN_TYPE_INT64, .nullable = true },
		{ .name = "until", .type = TABLE_COLUMN_TYPE_TIME, .nullable = true },
		{ .name = "score",
		  .type = TABLE_COLUMN_TYPE_INT64,
		  .nullable = true,
		  .fallback = "7" },
	};
	const struct table_index indexes[] = {
		{ .name = "", .n_columns = 1, .columns = &columns[ID].number },
		{ .name = "code",
		  .n_columns = 1,
		  .columns = &columns[CODE].number,
		  .unique = true },
		{ .name = SCHEMA_EXPIRES, .n_columns = 1, .columns = &columns[UNTIL].number },
	};
	const struct table_reference reference = { .column = PARENT + 1,
						   .table = "node",
						   .on_delete = on_delete };
	const struct table_check check = { .text = "score > 0" };
	struct table_table table = { .store = "tree",
				     .name = "node",
				     .n_columns = COLUMNS,
				     .columns = columns_told(columns, COLUMNS),
				     .key = indexes,
				     .n_indexes = 2,
				     .indexes = indexes + 1,
				     .n_references = 1,
				     .references = &reference,
				     .n_checks = 1,
				     .checks = &check };

	ck_assert_ok(driver_view_new(&view, schema_must(&table), NULL, &test_err), &test_err);
	table.n_columns = SCORE;
	table.n_checks = 0;
	ck_assert_ok(driver_view_new(&older, schema_must(&table), view, &test_err),
		     &test_err);
	known = view;
	memset(stored, 0, sizeof stored);
}

static void teardown(void)
{
	driver_view_unref(older);
	driver_view_unref(view);
	teardown_arena();
}

TEST_DEFAULTS(.before = setup_arena, .after = teardown);

/* 0 stands for NULL. */
static struct cell_bytes encode(const int64_t numbers[static COLUMNS])
{
	struct value values[COLUMNS] = { 0 };
	struct cell_bytes bytes;

	for (size_t i = 0; i < COLUMNS; i++)
		if (numbers[i])
			values[i] = int_value(numbers[i]);
	ck_assert_ok(driver_row_encode(&env, view, values, &bytes), &test_err);
	return bytes;
}

static void add(enum table_write_kind kind, struct cell_bytes row)
{
	writes[in.n_writes++] =
		(struct table_write){ .kind = kind, .n_row = row.len, .row = row.at };
}

#define ROW(...)         encode((const int64_t[COLUMNS]){ __VA_ARGS__ })
#define WRITE(kind, ...) add(TABLE_WRITE_KIND_##kind, ROW(__VA_ARGS__))

static int run(void)
{
	static struct value *saved[IDS];
	struct driver_txn txn = {
		.commit = &commit, .get = get, .scan = scan, .write = store
	};
	int r;

	in.writes = writes;
	commit = (struct driver_commit){ .in = &in,
					 .env = env,
					 .moment.now_us = NOW,
					 .views = &view,
					 .n_views = 1,
					 .known = &known };
	memcpy(saved, stored, sizeof stored);
	r = request_commit(&commit) ?: driver_apply(&txn);
	if (r)
		memcpy(stored, saved, sizeof stored);
	in = (struct table_commit_request){ 0 };
	return r;
}

TEST(each_kind_of_write_says_whether_its_row_must_exist)
{
	declare(TABLE_ON_DELETE_RESTRICT);
	WRITE(UPDATE, 1);
	ck_assert_int_eq(run(), CELL_NOT_FOUND);
	WRITE(REMOVE, 1);
	ck_assert_int_eq(run(), CELL_NOT_FOUND);
	WRITE(DELETE, 1);
	WRITE(INSERT, 1);
	WRITE(PUT, 1);
	ck_assert_int_eq(run(), 0);
	ck_assert_uint_eq(commit.n_changes, 1);
	WRITE(INSERT, 1);
	ck_assert_int_eq(run(), CELL_ALREADY_EXISTS);
	WRITE(DELETE, 0);
	ck_assert_int_eq(run(), CELL_INVALID_ARGUMENT);
}

TEST(a_broken_rule_is_named)
{
	declare(TABLE_ON_DELETE_RESTRICT);
	WRITE(PUT, 1, [CODE] = 5);
	WRITE(PUT, 2, [CODE] = 5);
	ck_assert_int_eq(run(), CELL_ALREADY_EXISTS);
	ck_assert_str_eq(commit.violation.columns[0], "code");
	WRITE(PUT, 1, [SCORE] = -1);
	ck_assert_int_eq(run(), CELL_FAILED_PRECONDITION);
	ck_assert_has(test_err.text, "score > 0");
}

TEST(references_must_hold_when_the_commit_ends)
{
	declare(TABLE_ON_DELETE_RESTRICT);
	WRITE(PUT, 2, [PARENT] = 1);
	ck_assert_int_eq(run(), CELL_FAILED_PRECONDITION);
	ck_assert_str_eq(commit.violation.columns[0], "parent");
	WRITE(PUT, 2, [PARENT] = 1);
	WRITE(PUT, 1);
	ck_assert_int_eq(run(), 0);
	WRITE(DELETE, 1);
	ck_assert_int_eq(run(), CELL_FAILED_PRECONDITION);
	WRITE(DELETE, 1);
	WRITE(DELETE, 2);
	ck_assert_int_eq(run(), 0);
}

TEST(a_cascade_goes_round_a_long_cycle_once)
{
	declare(TABLE_ON_DELETE_CASCADE);
	WRITE(PUT, 1, [PARENT] = IDS - 1);
	for (int64_t id = 2; id < IDS; id++)
		WRITE(PUT, id, [PARENT] = id - 1);
	ck_assert_int_eq(run(), 0);
	WRITE(DELETE, 9);
	ck_assert_int_eq(run(), 0);
	ck_assert_uint_eq(commit.n_changes, IDS - 1);
	ck_assert_ptr_null(stored[8]);
}

TEST(a_deletion_clears_references)
{
	declare(TABLE_ON_DELETE_SET_NULL);
	WRITE(PUT, 1);
	WRITE(PUT, 2, [PARENT] = 1);
	WRITE(DELETE, 1);
	ck_assert_int_eq(run(), 0);
	ck_assert_int_eq(stored[2][PARENT].kind, VALUE_NULL);
}

TEST(an_expired_row_is_missing)
{
	declare(TABLE_ON_DELETE_RESTRICT);
	WRITE(PUT, 1, [UNTIL] = NOW);
	ck_assert_int_eq(run(), 0);
	WRITE(UPDATE, 1);
	ck_assert_int_eq(run(), CELL_NOT_FOUND);
	/* For a reference, it counts until it is deleted. */
	WRITE(PUT, 2, [PARENT] = 1);
	ck_assert_int_eq(run(), 0);
	WRITE(INSERT, 1);
	ck_assert_int_eq(run(), 0);
}

TEST(an_older_program_keeps_the_columns_that_it_does_not_know)
{
	declare(TABLE_ON_DELETE_RESTRICT);
	WRITE(PUT, 1, [SCORE] = 3);
	ck_assert_int_eq(run(), 0);
	known = older;
	WRITE(PUT, 1, [CODE] = 4);
	WRITE(PUT, 2);
	ck_assert_int_eq(run(), 0);
	ck_assert_int_eq(stored[1][SCORE].integer, 3);
	ck_assert_int_eq(stored[2][SCORE].integer, 7);
}

static int run_after_read(struct cell_bytes key, uint64_t version)
{
	static struct table_row_read read;

	read = (struct table_row_read){ .n_key = key.len, .key = key.at, .version = version };
	in.n_reads = 1;
	in.reads = &read;
	return run();
}

TEST(a_read_holds_until_a_value_changes)
{
	declare(TABLE_ON_DELETE_RESTRICT);
	WRITE(PUT, 1, [CODE] = 4);
	ck_assert_int_eq(run_after_read(ROW(1), 0), 0);
	ck_assert_int_eq(run_after_read(ROW(1), 0), CELL_ABORTED);
	WRITE(PUT, 1, [CODE] = 5);
	ck_assert_int_eq(run_after_read(ROW(1), reading_digest(ROW(1, [CODE] = 4))), 0);
	ck_assert_int_eq(run_after_read(ROW(1), reading_digest(ROW(1, [CODE] = 4))),
			 CELL_ABORTED);
}

TEST(a_range_holds_until_a_row_passes_its_filter)
{
	static uint8_t mark[DRIVER_MARK_SIZE];
	static const struct table_scan_request request = { .where = "code > 1" };
	static const struct table_range_read range = { .scan = &request, .mark = mark };
	struct reading nothing = { .scan = &(struct driver_scan){ 0 },
				   .is_filtered = true,
				   .has_mark = true };

	declare(TABLE_ON_DELETE_RESTRICT);
	(void)reading_begin(&nothing);
	reading_mark(&nothing, mark);
	for (int64_t id = 1; id <= 3; id++) {
		WRITE(PUT, id, [CODE] = id);
		in.n_ranges = 1;
		in.ranges = &range;
		ck_assert_int_eq(run(), id < 3 ? 0 : CELL_ABORTED);
	}
}

TEST(a_migration_gives_a_default_only_to_a_new_column)
{
	struct value row[COLUMNS] = { int_value(1) }, *converted;

	declare(TABLE_ON_DELETE_RESTRICT);
	ck_assert_ok(driver_convert(&env, older, view, row, &converted), &test_err);
	ck_assert_int_eq(converted[SCORE].integer, 7);
	ck_assert_ok(driver_convert(&env, view, view, row, &converted), &test_err);
	ck_assert_int_eq(converted[SCORE].kind, VALUE_NULL);
}
