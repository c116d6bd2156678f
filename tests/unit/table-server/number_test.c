/* Which number a column gets, what the lock keeps of it, and the state that it depends on. */
#include "fixture.h"
#include "test.h"

#define SOURCE                                                                                     \
	"struct [[db::table]] t { [[db::key]] uint64_t id; int64_t a; "                            \
	"[[db::renamed(from = \"old\")]] int64_t b; };"

#define OWN "\n# 1 \"t.c\"\n"
#define DIGEST_NONE "0000000000000000000000000000000000000000000000000000000000000000"

static void with_lock(const struct macro_kept *kept, size_t n)
{
	const struct expansion_project project = { .program = "bank", .kept = kept, .n_kept = n,
						   .kept_ns = "db" };

	fixture_expand_in(&project, SOURCE);
}

TEST_DEFAULTS(.before_all = expansion_prepare, .before = fixture_setup, .after = fixture_teardown, .timeout_s = 60);

TEST(a_new_table_counts_from_1)
{
	fixture_expand(SOURCE);
	ck_assert_str_eq(fixture.result.kept, "column a = 2\ncolumn b = 3\ncolumn id = 1\n");
	ck_assert_str_eq(fixture.result.states, "state table default/t " DIGEST_NONE "\n");
	ck_assert_ptr_nonnull(strstr(fixture.result.planned, "reads table default/t\n"));
	ck_assert_str_eq(fixture.asked, "default/t");
}

TEST(the_program_names_the_store)
{
	with_lock(NULL, 0);
	ck_assert_str_eq(fixture.asked, "bank/t");
	ck_assert_ptr_nonnull(strstr(fixture.result.text, ".store = \"bank\""));
	fixture_expand("struct [[db::table(\"rows\", shared = \"global.config\")]] t { [[db::key]] int64_t id; };");
	ck_assert_str_eq(fixture.asked, "global.config/rows");
	ck_assert_str_eq(fixture.result.declared_name, "table rows");
}

TEST(the_lock_is_followed_and_gone_columns_stay_reserved)
{
	static const struct macro_kept kept[] = {
		{ "column a", "7" }, { "column gone", "2" }, { "column id", "1" },
		{ "column old", "5" }, { "reserved 3", "older" },
	};

	with_lock(kept, 5);
	ck_assert_str_eq(fixture.result.diagnostics, "");
	ck_assert_str_eq(fixture.result.kept, "column a = 7\ncolumn b = 5\ncolumn id = 1\n"
					      "reserved 2 = gone\nreserved 3 = older\n");
}

TEST(the_next_number_is_one_that_nobody_had)
{
	static const struct macro_kept kept[] = { { "column gone", "2" }, { "column id", "1" },
						  { "reserved 4", "older" } };

	with_lock(kept, 3);
	ck_assert_str_eq(fixture.result.kept, "column a = 3\ncolumn b = 5\ncolumn id = 1\n"
					      "reserved 2 = gone\nreserved 4 = older\n");
}

TEST(the_live_table_knows_better_than_the_lock)
{
	static const struct table_column columns[] = {
		{ .number = 4, .name = "id", .type = TABLE_COLUMN_TYPE_UINT64, .fallback = "",
		  .computed = "", .native = "", .renamed_from = "" },
		{ .number = 9, .name = "old", .type = TABLE_COLUMN_TYPE_INT64, .fallback = "",
		  .computed = "", .native = "", .renamed_from = "" },
		{ .number = 7, .name = "others", .type = TABLE_COLUMN_TYPE_INT64, .fallback = "",
		  .computed = "", .native = "", .renamed_from = "" },
	};
	static const struct table_table live = { .store = "bank", .name = "t", .n_columns = 3,
						 .columns = columns, .doc = "" };
	static const struct macro_kept kept[] = { { "column a", "7" }, { "column id", "1" } };

	fixture.live = &live;
	with_lock(kept, 2);
	/* 7 is another program's column, so that a gets the next; the lock does not name it.
	 */
	ck_assert_str_eq(fixture.result.kept,
			 "column a = 2\ncolumn b = 9\ncolumn id = 4\nreserved 1 = id\n"
			 "reserved 7 = a\n");
	ck_assert_ptr_nonnull(strstr(fixture.result.states, "state table bank/t "));
	ck_assert_ptr_null(strstr(fixture.result.states, DIGEST_NONE));
	/* Of one that is given up rows may still have values. */
	fixture_expand_in(
		&(struct expansion_project){ .program = "bank" },
		"struct [[db::table, db::dropped(\"others\")]] t { [[db::key]] uint64_t id; };");
	ck_assert_str_eq(fixture.result.kept, "column id = 4\nreserved 7 = others\n");
}

#define LIVE(n, text)                                                                        \
	{                                                                                    \
		.number = (n), .name = (text), .type = TABLE_COLUMN_TYPE_INT64,              \
		.fallback = "", .computed = "", .native = "", .renamed_from = ""             \
	}

/* The database has "id" and COLUMN, as 2; NULL = no table. LOCK is as the result shows it. */
static const char *merged(const char *column, const char *lock)
{
	const struct table_column columns[] = { LIVE(1, "id"), LIVE(2, column) };
	const struct table_table live = {
		.store = "bank", .name = "t", .n_columns = 2, .columns = columns, .doc = ""
	};
	struct macro_kept kept[8];
	char text[256], *rest = strcpy(text, lock);
	size_t n = 0;

	for (; *rest; n++) {
		kept[n].key = strsep(&rest, "=");
		rest[-2] = 0;
		kept[n].value = strsep(&rest, "\n") + 1;
	}
	fixture.live = column ? &live : NULL;
	with_lock(kept, n);
	return *fixture.result.diagnostics ? fixture.result.diagnostics : fixture.result.kept;
}

#define BOTH    "column a = 2\ncolumn b = 2\ncolumn id = 1\n"
#define A_WON   "column a = 2\ncolumn b = 3\ncolumn id = 1\ncontested 2 = a,b\n"
#define B_WON   "column a = 3\ncolumn b = 2\ncolumn id = 1\ncontested 2 = a,b\n"
#define NOT_WON "column a = 3\ncolumn b = 4\ncolumn id = 1\ncontested 2 = a,b\n"

TEST(after_a_merge_a_number_stays_only_with_a_live_column)
{
	ck_assert_str_eq(merged("a", BOTH), A_WON);
	ck_assert_str_eq(merged("b", BOTH), B_WON);
	ck_assert_str_eq(merged("old", BOTH), B_WON);
	ck_assert_str_eq(merged(NULL, BOTH), NOT_WON);
	/* What is settled stays so, also if a later merge brings back the loser's line. */
	ck_assert_str_eq(merged(NULL, A_WON), A_WON);
	ck_assert_str_eq(merged(NULL, NOT_WON), NOT_WON);
	ck_assert_str_eq(merged(NULL, "column b = 2\n" A_WON), A_WON);
	ck_assert_str_eq(merged(NULL, "column a = 2\ncolumn b = 2\ncontested 2 = a,x\n"),
			 "column a = 2\ncolumn b = 3\ncolumn id = 1\ncontested 2 = a,x,b\n");
	/* The other branch has dropped its column again. Rows may still have values. */
	ck_assert_str_eq(merged(NULL, "column a = 2\ncolumn id = 1\nreserved 2 = x\n"),
			 "column a = 3\ncolumn b = 4\ncolumn id = 1\ncontested 2 = a,x\n");
}

TEST(a_database_of_the_other_branch_gets_its_number_back_only_if_nobody_has_it)
{
	ck_assert_str_eq(merged("a", NOT_WON), "column a = 2\ncolumn b = 4\ncolumn id = 1\n"
					       "contested 2 = a,b\nreserved 3 = a\n");
	ck_assert_ptr_nonnull(strstr(
		merged("b", A_WON),
		"error: t.b is column 2 in this database, but a merge gave that number to 'a'"));
}

TEST(collisions_of_names_that_the_source_lacks_are_told)
{
	static const struct macro_kept one[] = { { "column nick", "4" }, { "column note", "4" } };
	static const struct macro_kept two[] = { { "column nick", "4" }, { "column nick", "5" } };
	static const struct macro_kept bad[] = { { "column nick", "four" } };

	with_lock(one, 2);
	ck_assert_str_eq(fixture.result.diagnostics,
			 "1:10: error: t.nick: both column 4 ('nick', 'note') in .cell/db.schema.lock\n"
			 "note: keep the one already deployed, delete the other line\n");
	with_lock(two, 2);
	ck_assert_str_eq(fixture.result.diagnostics,
			 "1:10: error: t.nick: both column 4 and column 5 in .cell/db.schema.lock\n"
			 "note: keep the one already deployed, delete the other line\n");
	with_lock(bad, 1);
	ck_assert_str_eq(fixture.result.diagnostics,
			 "1:10: error: 'column nick = four' in .cell/db.schema.lock is not a column number\n");
}

TEST(a_database_that_cannot_say_is_said)
{
	fixture.trouble = "the store is damaged";
	fixture_expand(SOURCE);
	ck_assert_str_eq(fixture.result.diagnostics,
			 "1:10: error: table default/t cannot be inspected: the store is damaged\n");
}

TEST(equal_source_gives_equal_text_and_a_new_column_another_version)
{
	char *first, version[sizeof ".version = 0x0123456789abcdefu"];

	fixture_expand(SOURCE);
	first = strdup(fixture.result.text);
	fixture_expand(SOURCE);
	/* What is before it names a folder of this run. */
	ck_assert(strcmp(strstr(fixture.result.text, OWN), strstr(first, OWN)) == 0);
	(void)snprintf(version, sizeof version, "%s", strstr(first, ".version = "));
	fixture_expand("struct [[db::table]] t { [[db::key]] uint64_t id; int64_t a; int64_t b; };");
	ck_assert(strstr(fixture.result.text, ".version = ") != NULL);
	ck_assert(strstr(fixture.result.text, version) == NULL);
	free(first);
}
