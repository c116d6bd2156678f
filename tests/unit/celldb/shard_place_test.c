/* Which shard has a row: stored rows depend on every number here. */
#include "celldb/shard/place.h"

#include "base.h"
#include "test.h"

#include <cell/internal/encode.h>
#include <math.h>

#define INT(n)  (&(struct value){ .kind = VALUE_INT, .integer = (n) })
#define UINT(n) (&(struct value){ .kind = VALUE_UINT, .natural = (n) })
#define REAL(n) (&(struct value){ .kind = VALUE_REAL, .real = (n) })
#define TEXT(s)                                                                              \
	(&(struct value){                                                                    \
		.kind = VALUE_TEXT, .bytes = (const uint8_t *)(s), .len = strlen(s) })

#define COLUMN(n, called, of)                                                                \
	{                                                                                    \
		.number = n, .name = called, .type = TABLE_COLUMN_TYPE_##of                  \
	}
#define INDEX(called, n, ...)                                                                \
	{                                                                                    \
		.name = called, .n_columns = n, .columns = (const uint32_t[])                \
		{                                                                            \
			__VA_ARGS__                                                          \
		}                                                                            \
	}

/* Sharded by its second key column. Index 1 begins with that column; index 2 lacks it. */
static const struct table_table loan = {
	.store = "library",
	.name = "loan",
	.schema = "replicate=sharded key=2",
	.n_columns = 3,
	.columns = (const struct table_column[]){ COLUMN(1, "branch", TEXT),
						  COLUMN(2, "member", INT32),
						  COLUMN(3, "book", TEXT) },
	.key = &(const struct table_index)INDEX("", 3, 1, 2, 3),
	.n_indexes = 2,
	.indexes = (const struct table_index[]){ INDEX("by_member", 2, 2, 3),
						 INDEX("by_book", 1, 3) },
};

static const struct shard_map sixteen = { .n_common = 16 };
/* From range(). */
#define SHARD_ALL UINT32_MAX

static struct base base;
static struct schema *schema;

static void loan_open(void)
{
	struct cell_bytes body;

	cell_arena_init(&base.arena, 0);
	body = message_encode(&base.arena, &table_table_type, &loan);
	BASE_OK(&base, schema_new(&schema, body.at, body.len, &base.err));
}

static void loan_close(void)
{
	schema_free(schema);
	cell_arena_deinit(&base.arena);
}

#define ROW(...) base_row(&base, &loan, __VA_ARGS__, NULL)

static uint32_t range(uint32_t index, struct cell_bytes from, struct cell_bytes to,
		      bool prefix)
{
	struct table_scan_request scan = { .index = index,
					   .from = from.at,
					   .n_from = from.len,
					   .to = to.at,
					   .n_to = to.len,
					   .prefix = prefix };
	struct shard_span span;
	struct shard_key key;

	BASE_OK(&base, shard_key_of_range(schema, &scan, &key, &base.arena, &base.err));
	span = shard_span_of(&key, &sixteen);
	return span.end - span.first == 16 ? SHARD_ALL : span.first;
}

TEST(the_hash_never_changes)
{
	ck_assert_uint_eq(shard_hash(INT(0)), 0xe220a8397b1dcdaf);
	ck_assert_uint_eq(shard_hash(INT(1)), 0x910a2dec89025cc1);
	ck_assert_uint_eq(shard_hash(INT(-1)), 0xe4d971771b652c20);
	ck_assert_uint_eq(shard_hash(UINT(UINT64_C(1) << 63)), 0x481ec0a212a9f3db);
	ck_assert_uint_eq(shard_hash(REAL(1.5)), 0xd6dab18e1392608a);
	ck_assert_uint_eq(shard_hash(TEXT("")), 0xc3817c016ba4ff30);
	ck_assert_uint_eq(shard_hash(TEXT("Ada")), 0x2d3fd3e269416f9b);
}

TEST(equal_values_of_different_types_have_one_hash)
{
	ck_assert_uint_eq(shard_hash(UINT(7)), shard_hash(INT(7)));
	ck_assert_uint_eq(shard_hash(REAL(-7)), shard_hash(INT(-7)));
	ck_assert_uint_eq(shard_hash(REAL(0x1p63)), shard_hash(UINT(UINT64_C(1) << 63)));
	ck_assert_uint_eq(shard_hash(REAL(-0.0)), shard_hash(REAL(0.0)));
	ck_assert_uint_eq(shard_hash(REAL(NAN)), shard_hash(REAL(-NAN)));
}

TEST(keys_in_steps_of_the_number_of_shards_spread_evenly)
{
	unsigned rows[16] = { 0 };

	for (int64_t i = 0; i < 16000; i++)
		rows[shard_hash(INT(16 * i)) % 16]++;
	for (size_t i = 0; i < 16; i++)
		ck_assert_msg(rows[i] > 900 && rows[i] < 1100, "%zu has %u", i, rows[i]);
}

TEST(the_shard_key_alone_places_a_row)
{
	struct cell_bytes row;
	struct shard_key key;

	loan_open();
	row = ROW("branch", "\"north\"", "member", "7", "book", "\"Emma\"");
	BASE_OK(&base,
		shard_key_of_row(schema, row.at, row.len, &key, &base.arena, &base.err));
	ck_assert_uint_eq(shard_span_of(&key, &sixteen).first, 7);
	row = ROW("branch", "\"north\"");
	ck_assert_int_eq(shard_key_of_row(schema, row.at, row.len, &key, &base.arena,
					  &base.err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_ptr_nonnull(strstr(base.err.text, "loan.member is missing"));
	loan_close();
}

TEST(a_range_has_one_shard_only_if_it_fixes_the_key)
{
	struct cell_bytes none = { 0 }, seven, north, south, emma;

	loan_open();
	seven = ROW("member", "7");
	north = ROW("branch", "\"north\"", "member", "7");
	south = ROW("branch", "\"south\"", "member", "7");
	emma = ROW("member", "7", "book", "\"Em\"");
	ck_assert_uint_eq(range(0, north, north, false), 7);
	ck_assert_uint_eq(range(1, seven, emma, false), 7);
	ck_assert_uint_eq(range(1, emma, none, true), 7);
	ck_assert_uint_eq(range(0, none, none, false), SHARD_ALL);
	ck_assert_uint_eq(range(0, north, south, false), SHARD_ALL);
	ck_assert_uint_eq(range(1, seven, none, false), SHARD_ALL);
	ck_assert_uint_eq(range(1, seven, none, true), SHARD_ALL);
	ck_assert_uint_eq(range(1, seven, ROW("member", "8"), false), SHARD_ALL);
	ck_assert_uint_eq(range(2, emma, emma, false), SHARD_ALL);
	loan_close();
}

TEST(each_shard_checks_its_own_part_of_a_mark)
{
	uint8_t mark[3 * SHARD_MARK_SIZE];
	struct table_range_read read = { .mark = mark, .n_mark = sizeof mark }, own;
	const struct shard_span all = { .end = 3 }, last = { .first = 2, .end = 3 };
	const struct shard_key key = { 0 };
	struct cell_error err;

	ck_assert_int_eq(shard_range_read(&read, &key, all, 2, &own, &err), 0);
	ck_assert_ptr_eq(own.mark, mark + 2 * SHARD_MARK_SIZE);
	ck_assert_uint_eq(own.n_mark, SHARD_MARK_SIZE);
	ck_assert_int_eq(shard_range_read(&read, &key, last, 2, &own, &err),
			 CELL_INVALID_ARGUMENT);
	read.n_mark = SHARD_MARK_SIZE;
	ck_assert_int_eq(shard_range_read(&read, &key, last, 2, &own, &err), 0);
	ck_assert_ptr_eq(own.mark, mark);
}

TEST(a_home_has_shards_of_its_own)
{
	const struct shard_map map = { .n_common = 16,
				       .n_homes = 2,
				       .homes = { "eu-west", "eu" } };
	char name[SHARD_NAME_SIZE], home[HOME_NAME_MAX + 1];

	ck_assert_str_eq(shard_name(&map, shard_of_key(&map, INT(7), NULL), name), "shard-7");
	ck_assert_str_eq(shard_name(&map, shard_of_key(&map, INT(7), TEXT("eu")), name),
			 "home-eu-3");
	ck_assert_str_eq(shard_name(&map, shard_of_key(&map, INT(1), TEXT("eu-west")), name),
			 "home-eu-west-1");
	ck_assert_uint_eq(shard_of_key(&map, INT(7), TEXT("e")), 0);
	ck_assert(home_of_name(name, home));
	ck_assert_str_eq(home, "eu-west");
	ck_assert(!home_of_name("home-eu-4", home));
	ck_assert(!home_of_name("home--0", home));
	ck_assert(!home_of_name("home-../x-0", home));
	ck_assert(!home_is_valid("eu\0x", 4));
}
