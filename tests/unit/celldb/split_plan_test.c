/* Which database gets which part of a commit. */
#include "celldb/split/plan.h"

#include "base.h"
#include "test.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>

#define N_SHARDS 4

enum { LOCAL, RAFT, GOSSIP, SHARDED, FENCE, N_TABLES };

static const struct table_table purse = {
	.store = "bank",
	.name = "purse",
	.schema = "replicate=sharded key=1",
	.n_columns = 1,
	.columns = &(const struct table_column){ 1, "id", .type = TABLE_COLUMN_TYPE_UINT32 },
	.key = &(const struct table_index){ "", 1, .columns = (const uint32_t[]){ 1 } },
};
static const struct table_table_ref refs[N_TABLES] = {
	{ "bank", "till", 1 },  { "bank", "vault", 2 },       { "bank", "tip", 3 },
	{ "bank", "purse", 4 }, { "coord", "cell_fence", 0 },
};

static struct base base;
static struct schema *schema;
static struct plan plan;

static void setup(void)
{
	struct cell_bytes body;

	cell_arena_init(&base.arena, 0);
	body = message_encode(&base.arena, &table_table_type, &purse);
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
	const struct plan_table tables[N_TABLES] = { [RAFT] = { .mode = TABLE_RAFT },
						     [GOSSIP] = { .mode = TABLE_GOSSIP },
						     [SHARDED] = { TABLE_SHARDED, schema } };

	in.n_tables = N_TABLES;
	in.tables = refs;
	return plan_make(&plan, &in, tables, &(struct shard_map){ .n_common = N_SHARDS },
			 true, &base.arena, &base.err);
}

#define ROW(id)                                                                              \
	2, (const uint8_t[])                                                                 \
	{                                                                                    \
		0x08, id                                                                     \
	}
#define PUT(to, id)                                                                          \
	{                                                                                    \
		to, TABLE_WRITE_KIND_PUT, ROW(id)                                            \
	}
#define READ(of)                                                                             \
	{                                                                                    \
		of, ROW(1), 7                                                                \
	}
#define LIST(what, type, ...)                                                                \
	.what = (const struct type[]){ __VA_ARGS__ },                                        \
	.n_##what = sizeof((const struct type[]){ __VA_ARGS__ }) / sizeof(struct type)
#define WRITES(...) LIST(writes, table_write, __VA_ARGS__)
#define READS(...)  LIST(reads, table_row_read, __VA_ARGS__)
#define MAKE(...)   make((struct table_commit_request){ __VA_ARGS__ })

TEST(each_write_goes_to_its_database_in_its_order)
{
	struct table_write writes[60];
	size_t n = 0;

	for (uint8_t i = 0; i < 60; i++)
		writes[i] = (struct table_write){
			.table = i % 5 ? SHARDED : i % 2,
			.n_row = 2,
			.row = arena_copy(&base.arena, (uint8_t[]){ 0x08, i }, 2),
		};
	BASE_OK(&base, MAKE(.n_writes = 60, .writes = writes));
	ck_assert_uint_eq(plan.n_pieces, 2 + N_SHARDS);
	for (uint32_t at = 0; at < plan.n_pieces; at++) {
		const struct piece *piece = &plan.pieces[at];
		int table = at == 0 ? RAFT : at <= N_SHARDS ? SHARDED : LOCAL;

		ck_assert_uint_eq(piece->place, table == LOCAL ? PLACE_LOCAL : at);
		ck_assert_uint_eq(piece->commit.n_tables, 1);
		ck_assert_str_eq(piece->commit.tables->name, refs[table].name);
		for (size_t i = 0; i < piece->commit.n_writes; i++, n++) {
			const struct value id = { .kind = VALUE_UINT,
						  .natural = piece->origins[i] };

			ck_assert_uint_eq(piece->commit.writes[i].table, 0);
			ck_assert_uint_eq(piece->commit.writes[i].row[1], piece->origins[i]);
			ck_assert(i == 0 || piece->origins[i - 1] < piece->origins[i]);
			ck_assert(table != SHARDED ||
				  shard_hash(&id) % N_SHARDS == at - PLACE_SHARDS);
		}
	}
	ck_assert_uint_eq(n, 60);
}

TEST(each_shard_checks_a_range_against_its_own_mark)
{
	static const uint8_t marks[N_SHARDS * SHARD_MARK_SIZE] = {
		[8] = 1, [16] = 2, [24] = 3
	};
	const struct table_scan_request scan = { .where = "" };

	BASE_OK(&base, MAKE(LIST(ranges, table_range_read,
				 { SHARDED, &scan, sizeof marks, marks })));
	ck_assert_uint_eq(plan.n_pieces, N_SHARDS);
	for (size_t i = 0; i < N_SHARDS; i++)
		ck_assert_uint_eq(plan.pieces[i].commit.ranges->mark[0], i);
}

TEST(a_fence_does_not_make_the_local_database_take_part)
{
	BASE_OK(&base, MAKE(READS(READ(FENCE)), WRITES(PUT(RAFT, 1))));
	ck_assert_uint_eq(plan.n_pieces, 1);
	ck_assert_uint_eq(plan.pieces->place, PLACE_RAFT);
	ck_assert_uint_eq(plan.n_fences, 1);
	BASE_OK(&base, MAKE(READS(READ(FENCE)), WRITES(PUT(RAFT, 1), PUT(LOCAL, 1))));
	ck_assert_uint_eq(plan.n_pieces, 2);
	ck_assert_uint_eq(plan.pieces[1].commit.n_reads, 1);
	ck_assert_uint_eq(plan.n_fences, 1);
}

TEST(gossip_is_written_alone)
{
	ck_assert_int_eq(MAKE(WRITES(PUT(GOSSIP, 1), PUT(SHARDED, 1))),
			 CELL_FAILED_PRECONDITION);
	ck_assert_ptr_nonnull(strstr(base.err.text, "tip together with purse"));
	BASE_OK(&base, MAKE(READS(READ(GOSSIP)), WRITES(PUT(RAFT, 1))));
	ck_assert_uint_eq(plan.n_pieces, 1);
	BASE_OK(&base, MAKE(READS(READ(RAFT)), WRITES(PUT(GOSSIP, 1))));
	ck_assert_uint_eq(plan.n_pieces, 2);
}

TEST(advice_fits_a_transaction_that_the_program_cannot_split, .times = 3)
{
	static const char *const cases[][2] = { { "cell_inbox", "remove db::atomic" },
						{ "cell_job_steps", "remove db::atomic" },
						{ "cell_events", "outside of projections" } };

	BASE_OK(&base, MAKE(WRITES(PUT(GOSSIP, 1))));
	ck_assert_int_eq(plan_refuse_gossip(plan.pieces, cases[_i][0], &base.err),
			 CELL_FAILED_PRECONDITION);
	ck_assert_ptr_nonnull(strstr(base.err.text, "replicate = \"raft\""));
	ck_assert_ptr_nonnull(strstr(base.err.text, cases[_i][1]));
}

TEST(gossip_is_not_fenced)
{
	BASE_OK(&base, MAKE(READS(READ(FENCE)), WRITES(PUT(GOSSIP, 1))));
	ck_assert_uint_eq(plan.n_pieces, 1);
	ck_assert_uint_eq(plan.pieces->commit.n_reads, 0);
}

TEST(an_empty_commit_asks_for_each_table)
{
	BASE_OK(&base, MAKE());
	ck_assert_uint_eq(plan.n_pieces, 4);
}

TEST(refuses_what_has_no_place)
{
	ck_assert_int_eq(MAKE(WRITES(PUT(N_TABLES, 1))), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(MAKE(READS(READ(N_TABLES))), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(MAKE(WRITES({ .table = SHARDED })), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(MAKE(LIST(ranges, table_range_read, { .table = SHARDED })),
			 CELL_INVALID_ARGUMENT);
}
