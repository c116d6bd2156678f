/* The plan of a commit sends no value of a row to a shard outside its home. */
#include "celldb/split/plan.h"

#include "base.h"
#include "test.h"

#include <cell/internal/encode.h>

static const struct table_table person = {
	.store = "shop",
	.name = "person",
	.schema = "replicate=sharded key=1 home=2",
	.n_columns = 2,
	.columns =
		(const struct table_column[]){
			{ .number = 1, .name = "mail", .type = TABLE_COLUMN_TYPE_TEXT },
			{ .number = 2, .name = "region", .type = TABLE_COLUMN_TYPE_TEXT } },
	.key = &(const struct table_index){ .n_columns = 2,
					    .columns = (const uint32_t[]){ 1, 2 } },
};
static const struct shard_map map = { .n_common = 3, .n_homes = 2, .homes = { "eu", "us" } };

static struct base base;
static struct schema *schema;
static struct plan plan;

static void setup(void)
{
	struct cell_bytes body;

	cell_arena_init(&base.arena, 0);
	body = message_encode(&base.arena, &table_table_type, &person);
	BASE_OK(&base, schema_new(&schema, body.at, body.len, &base.err));
}

static void teardown(void)
{
	schema_free(schema);
	cell_arena_deinit(&base.arena);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

static int make(struct table_commit_request in)
{
	static const struct table_table_ref ref = { .store = "shop", .name = "person" };
	const struct plan_table table = { .mode = TABLE_SHARDED, .schema = schema };

	in.n_tables = 1;
	in.tables = &ref;
	return plan_make(&plan, &in, &table, &map, true, &base.arena, &base.err);
}

TEST(a_range_over_all_homes_loses_its_bounds_and_checks_a_new_home_from_its_start)
{
	const struct cell_bytes ada = base_row(&base, &person, "mail", "\"ada\"", NULL);
	const struct table_scan_request scan = {
		.from = ada.at, .n_from = ada.len, .to = ada.at, .n_to = ada.len
	};
	uint8_t mark[(1 + HOME_SHARDS) * SHARD_MARK_SIZE];
	const struct table_range_read range = { .scan = &scan,
						.mark = mark,
						.n_mark = sizeof mark };

	memset(mark, 1, sizeof mark);
	BASE_OK(&base,
		make((struct table_commit_request){ .ranges = &range, .n_ranges = 1 }));
	ck_assert(plan.needs_all_homes);
	ck_assert_uint_eq(plan.n_pieces, 2 * HOME_SHARDS);
	for (size_t i = 0; i < plan.n_pieces; i++) {
		const struct table_range_read *part = plan.pieces[i].commit.ranges;

		ck_assert_uint_eq(plan.pieces[i].place, PLACE_SHARDS + map.n_common + i);
		ck_assert_uint_eq(part->scan->n_from + part->scan->n_to, 0);
		ck_assert_uint_eq(part->mark[0], i < HOME_SHARDS);
	}
}

TEST(no_shard_gets_the_key_of_a_region_without_shards)
{
	const struct cell_bytes li =
		base_row(&base, &person, "mail", "\"li\"", "region", "\"asia\"", NULL);
	const struct table_row_read read = { .key = li.at, .n_key = li.len };
	const struct table_write write = { .row = li.at, .n_row = li.len };

	BASE_OK(&base, make((struct table_commit_request){ .reads = &read, .n_reads = 1 }));
	ck_assert(plan.needs_all_homes);
	ck_assert_uint_eq(plan.n_pieces, 1);
	ck_assert_uint_eq(plan.pieces->commit.n_reads, 0);
	ck_assert_int_eq(make((struct table_commit_request){ .writes = &write,
							     .n_writes = 1 }),
			 PLAN_NEW_HOME);
	ck_assert_mem_eq(plan.new_home.bytes, "asia", 4);
}
