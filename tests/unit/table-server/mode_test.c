/* replicate, key, regions and merge: what they declare, and what each mode refuses. */
#include "fixture.h"

#include <cell/internal/table/former.h>
#include <cell/internal/table/migrate.h>
#include <cell/internal/table/mode.h>

#include "test.h"

#define TABLE(arguments) "struct [[db::table(" arguments ")]] t {\n[[db::key]] uint64_t id;\n"
#define GOSSIP           TABLE("replicate = \"gossip\"")
#define SHARDED          TABLE("replicate = \"sharded\", key = id")
#define STATE(arguments) "struct [[cell::service(\"s\"), db::persist(" arguments ")]] s {\n"
#define OR_RAFT          "; or take replicate = \"raft\"\n"
#define ACCEPTED         .said = ""

static const struct expansion_case cases[] = {
	{ TABLE("replicate = \"rafd\"") "};",
	  .refuses =
		  "1:20: error: 'rafd' is not a known replicate (did you mean 'raft'?)\n" },
	{ TABLE("replicat = \"raft\"") "};",
	  .said = "1:20: error: no argument 'replicat' (did you mean 'replicate'?)\n" },
	{ TABLE("replicate = 3") "};",
	  .said = "1:20: error: 'replicate' is not a mode\n"
		  "note: write replicate = \"raft\", \"gossip\", \"sharded\" or \"custom\"\n" },
	{ TABLE("replicate = \"raft\", key = id") "};",
	  .said = "1:40: error: only a sharded table has 'key', and this one is raft\n"
		  "note: write replicate = \"sharded\", or leave 'key' out\n" },
	{ TABLE("regions = [\"eu\"]") "};",
	  .refuses = "only a sharded table has 'regions', and this one is local\n" },

	/* ---- merges ---- */
	{ TABLE("replicate = \"raft\"") "[[db::merge(newest)]] int64_t n; };",
	  .said = "3:3: error: only a gossip table merges writes, and this one is raft\n"
		  "note: leave db::merge out, or write replicate = \"gossip\" at the table\n" },
	{ GOSSIP "[[db::merge(summ)]] int64_t n; };", .refuses = "(did you mean 'sum'?)" },
	{ GOSSIP "[[db::merge(1)]] int64_t n; };",
	  .refuses = "the rule is newest, sum or max" },
	{ GOSSIP "[[db::merge]] int64_t n; };", .refuses = "needs 'rule'" },
	{ GOSSIP "[[db::merge(sum)]] double n; };",
	  .said = "3:3: error: 'n' is not an integer: it cannot be merged by sum\n"
		  "note: sum takes a plain integer that always has a value; without db::merge the "
		  "newest value wins\n" },
	{ "enum e { A };" GOSSIP "[[db::merge(sum)]] enum e n; };",
	  .refuses = "is not an integer" },
	{ GOSSIP "[[db::merge(max)]] const char *n; };",
	  .refuses = "'n' is not a number: it cannot be merged by max" },
	{ GOSSIP "bool has_n; [[db::merge(max)]] int32_t n; };",
	  .refuses = "'n' may be absent" },
	{ GOSSIP "size_t n_n; [[db::merge(max)]] const int32_t *n; };",
	  .refuses = "'n' is a list" },
	{ GOSSIP "[[db::key, db::merge(sum)]] int32_t n; };",
	  .refuses = "'n' is in the key" },
	{ GOSSIP "[[db::encrypted, db::merge(sum)]] int32_t n; };",
	  .refuses = "'n' is encrypted" },
	{ GOSSIP "[[db::computed(id), db::merge(max)]] uint64_t n; };",
	  .refuses = "'n' is computed" },

	/* ---- gossip ---- */
	{ GOSSIP "[[db::unique]] const char *mail; };",
	  .said = "3:3: error: a gossip table cannot keep 'mail' unique: two nodes could each take "
		  "the same value\nnote: make it the key, or write db::index" OR_RAFT },
	{ "struct [[db::table(replicate = true),\ndb::unique(a, b)]] t { [[db::key]] uint64_t id; "
	  "int32_t a, b; };",
	  .refuses = "2:1: error: a gossip table cannot keep 'a_b' unique" },
	{ GOSSIP "[[db::serial]] uint64_t n; };",
	  .said = "3:3: error: a gossip table cannot have a serial column: two nodes would give the "
		  "same number\nnote: write [[db::default(uuid())]] uint8_t n[16]" OR_RAFT },
	{ GOSSIP "[[db::ref(\"other\")]] uint64_t other; };",
	  .said = "3:3: error: a gossip table cannot have a reference: one node could delete the "
		  "row that another refers to\nnote: write db::index in its place" OR_RAFT },
	{ GOSSIP "[[db::foreign_key(\"other\")]] uint64_t other; };",
	  .refuses = "3:3: error: a gossip table cannot have a reference" },
	{ GOSSIP "[[db::merge(sum), db::check(n >= 0)]] int64_t n; };",
	  .said = "3:19: error: a merge could break this check: 'n' is a sum of what all nodes "
		  "add\nnote: leave the check out" OR_RAFT },
	{ GOSSIP "int64_t a; [[db::check(b > 0), db::check(b > 1 && a < b)]] int64_t b; };",
	  .said = "3:32: error: a merge could break this check: one node may change 'a', and "
		  "another 'b'\nnote: check each member by itself" OR_RAFT },
	{ GOSSIP "int64_t a, b; [[db::computed(a + b), db::check(c < 9)]] int64_t c; };",
	  .refuses = "one node may change 'a', and another 'b'" },
	{ GOSSIP "int64_t a; [[db::check(a > 0 || b > 0)]] int64_t b; };",
	  .refuses = "a merge could break this check" },
	{ GOSSIP "int64_t a; [[db::merge(max), db::check(a > 0 && b > id)]] uint64_t b; };",
	  ACCEPTED },
	{ GOSSIP "[[db::index, db::merge(sum)]] int64_t a; [[db::encrypted]] int32_t b; };",
	  ACCEPTED },

	/* ---- sharded ---- */
	{ STATE("replicate = \"sharded\", key = n") "int64_t n; };",
	  .said = "1:42: error: a persistent state is one row: it cannot be sharded\n"
		  "note: write replicate = \"raft\" or \"gossip\"\n" },
	{ TABLE("replicate = \"sharded\", key = idd") "};",
	  .said = "1:43: error: no column 'idd' (did you mean 'id'?)\n" },
	{ TABLE("replicate = \"sharded\"") "[[db::key]] int32_t n; };",
	  .said = "1:20: error: the key has several members: say which one picks the shard\n"
		  "note: add key = id\n" },
	{ TABLE("replicate = \"sharded\", key = n") "int32_t n; };",
	  .said = "1:43: error: the shard key 'n' is not in the primary key: two shards could hold "
		  "the same key\nnote: put [[db::key]] on 'n' too, or shard by 'id'\n" },
	{ TABLE("replicate = \"sharded\", key = n") "bool has_n; int32_t n; };",
	  .refuses = "the shard key 'n' is not in the primary key" },
	{ SHARDED "[[db::unique]] const char *mail; };",
	  .said = "3:3: error: 'mail' cannot be unique without the shard key 'id': each shard sees "
		  "only its own rows\nnote: add 'id' to the index, or write db::index" OR_RAFT },
	{ SHARDED "[[db::ref(\"other\")]] uint64_t other; };",
	  .said = "3:3: error: 'other' is not the shard key 'id', so the row that it refers to may "
		  "be in another shard\nnote: write db::index in place of the reference" OR_RAFT },
	{ "struct [[db::table(replicate = \"sharded\", key = user), db::unique(user, title)]] t {\n"
	  "[[db::key, db::ref(\"user\")]] uint64_t user; [[db::key, db::serial]] uint64_t n;\n"
	  "[[db::index]] const char *title; };",
	  ACCEPTED },
	{ TABLE("replicate = \"sharded\", regions = []") "};",
	  .refuses = "list of regions is empty" },
	{ TABLE("replicate = \"sharded\", regions = [\"eu\", \"eu\"]") "};",
	  .refuses = "'eu' is named twice" },
	{ TABLE("replicate = \"sharded\", regions = [\"eu,us\"]") "};",
	  .refuses = "'eu,us' is not a valid region" },
	{ TABLE("replicate = \"sharded\", regions = \"eu\"") "};",
	  .refuses = "'regions' must be a list" },
};

static struct cell_arena arena;

static void setup(void)
{
	fixture_setup();
	cell_arena_init(&arena, 1 << 20);
}

static void teardown(void)
{
	cell_arena_deinit(&arena);
	fixture_teardown();
}

TEST_DEFAULTS(.before_all = expansion_prepare_types, .before = setup, .after = teardown,
	      .timeout_s = 60);

TEST(a_mode_says_what_it_cannot_do, .times = sizeof cases / sizeof *cases)
{
	expansion_check(&fixture.db, &fixture, "", &cases[_i], 1);
}

TEST(a_database_without_modes_names_the_way_out)
{
	static const struct expansion_case refused[] = {
		{ GOSSIP "};",
		  .said = "1:20: error: Cell does not replicate the tables of db::\n"
			  "note: do this\n" },
		{ STATE("replicate = \"raft\"") "int32_t n; };",
		  .refuses = "note: do this\n" },
		{ TABLE("key = id") "};", .refuses = "note: do this\n" },
		{ TABLE("") "[[db::merge(sum)]] int32_t n; };",
		  .refuses = "note: do this\n" },
	};

	fixture.provider.no_modes = "do this";
	expansion_check(&fixture.db, &fixture, "", refused, sizeof refused / sizeof *refused);
}

static struct table_table declare(const char *source)
{
	struct table_table table;

	fixture_expand(source);
	ck_assert_str_eq(fixture.result.diagnostics, "");
	ck_assert_int_eq(table_table_type.decode(&table, fixture.result.declared,
						 fixture.result.declared_len, 0, &arena,
						 NULL),
			 0);
	return table;
}

TEST(the_declaration_has_the_mode)
{
	struct table_table t =
		declare(TABLE("replicate = true") "[[db::merge(sum)]] int32_t a;"
						  "[[db::merge(max)]] double b; "
						  "[[db::merge(newest)]] bool c; };");
	const char *const *regions;
	size_t n;

	ck_assert_int_eq(table_mode_of(&t), TABLE_GOSSIP);
	ck_assert_int_eq(table_merge_of(&t.columns[1]), MERGE_SUM);
	ck_assert_int_eq(table_merge_of(&t.columns[2]), MERGE_MAX);
	ck_assert_str_eq(t.columns[3].native, "");
	ck_assert_str_eq(schema_type_print(&t.columns[1], &arena), "int32");
	t = declare(STATE("replicate = \"raft\"") "int32_t n; };");
	ck_assert_int_eq(table_mode_of(&t), TABLE_RAFT);
	ck_assert_uint_eq(table_shard_column(&t), 0);
	t = declare(TABLE(
		"replicate = \"sharded\", key = \"n\", regions = [\"eu\", \"us-1\"]") "[[db::key]] int32_t n; };");
	ck_assert_str_eq(t.schema, "replicate=sharded key=2 regions=eu,us-1");
	ck_assert_uint_eq(table_shard_column(&t), 2);
	ck_assert_int_eq(table_regions(&t, &arena, &regions, &n), 0);
	ck_assert_uint_eq(n, 2);
	ck_assert_str_eq(regions[1], "us-1");
}

TEST(a_local_table_is_declared_as_before)
{
	struct table_table t = declare(TABLE("replicate = false") "};");

	ck_assert_str_eq(t.schema, "");
	ck_assert_uint_eq(t.n_dropped, 0);
}

/* An older celldb takes the last dropped name for the table's former one. */
TEST(an_older_database_finds_a_name_that_it_refuses)
{
	struct table_table t =
		declare("struct [[db::table(replicate = \"raft\"), "
			"db::renamed(\"old\")]] t { [[db::key]] uint64_t id; };");

	ck_assert_str_eq(former_name(&t), "old");
	ck_assert(former_name_set(&t, "older", &arena));
	ck_assert_uint_eq(t.n_dropped, 2);
	ck_assert_str_eq(former_name(&t), "older");
	ck_assert(!strncmp(t.dropped[1], FORMER_PREFIX, strlen(FORMER_PREFIX)));
	ck_assert(!schema_name_is_valid(t.dropped[1] + strlen(FORMER_PREFIX)));
	ck_assert(table_mode_set(&t, TABLE_LOCAL, 0, NULL, &arena));
	ck_assert_uint_eq(t.n_dropped, 1);
}

/* ---- what the database checks ---- */

static struct schema *schema_of(const struct table_table *table, struct cell_error *err)
{
	uint8_t *body = cell_arena_alloc(&arena, table_table_type.bound(table));
	struct schema *schema = NULL;

	(void)schema_new(&schema, body, (size_t)(table_table_type.encode(table, body) - body),
			 err);
	return schema;
}

static const struct {
	const char *mode, *native, *said;
} sent[] = {
	{ "replicate=gossip", "", "t.mail: a gossip table cannot keep 'mail' unique" },
	{ "replicate=sharded key=1", "",
	  "t.mail: 'mail' cannot be unique without the shard key" },
	{ "replicate=sharded key=2", "",
	  "t: the shard key 'mail' is not in the primary key" },
	{ "replicate=sharded key=9", "",
	  "t: the shard key is column number 9, which does not" },
	{ "replicate=sharded", "",
	  "t: 'replicate=sharded' is not a mode that this celldb knows" },
	{ "replicate=sharded key=1 regions=a,,b", "", "is not a mode" },
	{ "replicate=rafting", "", "is not a mode" },
	{ "replicate=local", "", "is not a mode" },
	{ "replicate=raft", "merge=sum", "t.mail: only a gossip table merges writes" },
	{ "", "merge=min",
	  "t.mail: 'mail' has 'merge=min', which this celldb does not know" },
};

TEST(the_database_refuses_the_same, .times = sizeof sent / sizeof *sent)
{
	struct table_table t = declare(TABLE("") "[[db::unique]] int32_t mail; };");
	struct table_column columns[] = { t.columns[0], t.columns[1] };
	struct cell_error err = { 0 };

	t.schema = sent[_i].mode;
	t.columns = columns;
	columns[1].native = sent[_i].native;
	ck_assert_ptr_null(schema_of(&t, &err));
	ck_assert_int_eq(err.code, CELL_INVALID_ARGUMENT);
	ck_assert_msg(strstr(err.text, sent[_i].said), "%s", err.text);
}

static void on_refused(void *userdata, const struct migration_step *, const char *text,
		       const char *note)
{
	*(const char **)userdata = cell_arena_printf(&arena, "%s | %s", text, note);
}

static const struct {
	const char *before, *after, *refused, *harm;
} changes[] = {
	{ GOSSIP "int32_t n; };", GOSSIP "[[db::merge(sum)]] int32_t n; };",
	  "'n' is merged by newest, and cannot change to sum: the nodes would disagree | keep "
	  "[[db::merge(newest)]], and add a member of another name",
	  "built with t.n merged by newest, which is merged by sum now" },
	{ SHARDED "[[db::key]] int32_t n; };",
	  TABLE("replicate = \"sharded\", key = n") "[[db::key]] int32_t n; };",
	  "the shard key of t is 'id', and cannot become 'n': rows never change their shard | keep "
	  "key = id, or make a table of another name and copy the rows",
	  "built with another shard key of t" },
	{ TABLE("") "};", SHARDED "};", "",
	  "built with t as a local table, which is sharded now" },
	{ GOSSIP "};", GOSSIP "[[db::merge(sum), db::default(0)]] int32_t n; };", "", "" },
};

TEST(a_merge_and_a_shard_key_never_change, .times = sizeof changes / sizeof *changes)
{
	struct cell_error err = { 0 };
	struct table_table t = declare(changes[_i].before);
	cell_cleanup(schema_freep) struct schema *before = schema_of(&t, &err), *after = NULL;
	struct migration migration;
	const char *refused = "";

	t = declare(changes[_i].after);
	after = schema_of(&t, &err);
	ck_assert_int_eq(migration_plan(&migration, before, after, NULL, &arena), 0);
	(void)migration_judge(&migration, "db", on_refused, &refused);
	ck_assert_str_eq(refused, changes[_i].refused);
	(void)migration_harms(before, after, &err);
	ck_assert_str_eq(err.text, changes[_i].harm);
}
