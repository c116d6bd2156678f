#include "backup/plan.h"
#include "backup/names.h"

#include <cell/internal/show.h>
#include <stdio.h>
#include <string.h>

#include "test.h"

#define N(array) (sizeof(array) / sizeof *(array))

static json_t *values[16];
static size_t n_values;
static struct cell_error err;

static void teardown(void)
{
	while (n_values)
		json_decref(values[--n_values]);
}

TEST_DEFAULTS(.after = teardown);

/* TEXT is JSON with single quotes. The result lasts for the test. */
static json_t *json(const char *text)
{
	char copy[1024];

	(void)snprintf(copy, sizeof copy, "%s", text);
	for (char *quote; (quote = strchr(copy, '\''));)
		*quote = '"';
	values[n_values] = json_loads(copy, 0, NULL);
	ck_assert_ptr_nonnull(values[n_values]);
	return values[n_values++];
}

/* ---- saving ---- */

TEST(a_file_is_wanted_from_the_first_part_that_offers_it)
{
	json_auto_t *offered = json_object();
	json_auto_t *one = json_pack("[s, n]", "a"),
		    *other = json_pack("[s, s, n]", "b", "a");
	json_auto_t *first = plan_wanted(offered, one), *second = plan_wanted(offered, other);

	ck_assert_str_eq(json_string_value(first), "yy");
	ck_assert_str_eq(json_string_value(second), "yny");
}

TEST(a_member_saves_what_is_replicated_and_this_node_is_preferred)
{
	struct server servers[] = { { "a", .answer = json("{'is_member': false}") },
				    { "b", .answer = json("{'is_member': true}") },
				    { "c", .answer = json("{'is_member': true}") } };

	ck_assert_ptr_eq(plan_main(servers, 3, "c"), &servers[2]);
	ck_assert_ptr_eq(plan_main(servers, 3, "b"), &servers[1]);
	ck_assert_ptr_eq(plan_main(servers, 3, "a"), &servers[1]);
	ck_assert_ptr_null(plan_main(servers, 1, "a"));
}

TEST(the_list_has_the_place_and_the_contents_of_each_node)
{
	json_t *contents = json("{'nodes': [], 'cells': [], 'left_out': [], 'programs': []}");
	const json_t *part = json("{'cells': [{'cell': 'log', 'bytes': 5}], 'programs': [1],"
				  " 'left_out': [{'name': 'x'}]}");

	plan_add_node(contents, "a", false, part, 1024, 2560);
	/* This one is padded to 1024 bytes. */
	plan_add_node(contents, "b", true, part, 513, 4096);
	ck_assert(json_equal(
		contents,
		json("{'nodes': [{'node': 'a', 'is_main': false, 'offset': 1536, 'bytes': 1024},"
		     "           {'node': 'b', 'is_main': true, 'offset': 3072, 'bytes': 513}],"
		     " 'cells': [{'cell': 'log@a', 'bytes': 5}, {'cell': 'log@b', 'bytes': 5}],"
		     " 'left_out': [{'name': 'x'}], 'programs': [1, 1]}")));
}

#define FIRST  "n-20260101-000000.000.tar"
#define SECOND "n-20260102-000000.000.tar"
#define THIRD  "n-20260103-000000.000.tar"

TEST(the_oldest_backups_expire)
{
	for (uint64_t keep = 1; keep <= 4; keep++) {
		const char *names[] = { FIRST, SECOND, THIRD };

		ck_assert_uint_eq(names_expired(names, 3, "n", THIRD, keep, NULL),
				  keep < 3 ? 3 - keep : 0);
		ck_assert_str_eq(names[0], FIRST);
	}
}

TEST(the_new_backup_stays_if_the_clock_was_set_back)
{
	const char *names[] = { FIRST, SECOND, THIRD };

	ck_assert_uint_eq(names_expired(names, 3, "n", FIRST, 2, NULL), 1);
	ck_assert_str_eq(names[0], SECOND);
}

#define EARLY_GAP "n-20260101-120000.000" INCOMPLETE_END
#define LATE_GAP  "n-20260102-120000.000" INCOMPLETE_END

TEST(an_incomplete_backup_pushes_out_no_whole_one)
{
	const char *names[] = { FIRST, EARLY_GAP, SECOND, LATE_GAP };

	ck_assert_uint_eq(names_expired(names, N(names), "n", LATE_GAP, 2, NULL), 1);
	ck_assert_str_eq(names[0], EARLY_GAP);
}

TEST(a_folder_stands_for_no_backup_if_its_newest_is_incomplete)
{
	const char *names[] = { FIRST, EARLY_GAP, SECOND }, *name;

	ck_assert_int_eq(names_newest(names, 2, NULL, &name, &err), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(names_newest(names, 3, NULL, &name, &err), 0);
	ck_assert_str_eq(name, SECOND);
}

#define DAY(day) "n-202601" day "-120000.000.tar"

TEST(a_partial_backup_pushes_out_only_its_own_kind)
{
	const char *names[] = { FIRST, DAY("04"), DAY("05"), DAY("07") };
	json_auto_t *lacks =
		json_pack("{ssssss}", DAY("04"), "a", DAY("05"), "b", DAY("07"), "a");

	ck_assert_uint_eq(names_expired(names, N(names), "n", names[3], 1, lacks), 1);
	ck_assert_str_eq(names[0], DAY("04"));
}

TEST(a_folder_stands_for_a_partial_backup_only_if_all_lack_the_same)
{
	const char *names[] = { FIRST, DAY("04"), DAY("05") }, *name;
	json_auto_t *lacks = json_pack("{ssss}", DAY("04"), "a", DAY("05"), "a");

	ck_assert_int_eq(names_newest(names, 3, lacks, &name, &err), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(names_newest(names + 1, 2, lacks, &name, &err), 0);
	ck_assert_str_eq(name, names[2]);
}

TEST(other_files_neither_expire_nor_count)
{
	const char *names[] = { "m-20250101-000000.000.tar",
				"n-2-20250101-000000.000.tar",
				"n-20250101-000000.000.tar.gpg",
				FIRST,
				SECOND,
				THIRD,
				"n.mesh-20250101-000000.000.tar",
				"notes.tar" };

	ck_assert_uint_eq(names_expired(names, N(names), "n", THIRD, 2, NULL), 1);
	ck_assert_str_eq(names[0], FIRST);
}

/* ---- restoring ---- */

/*
 * Give the saved nodes a, b and c to servers with the one-letter NAMES. b has the replicated
 * tables. Returns what each server gets, with "*" behind the main one; or the error's text.
 */
static const char *assign(const char *names, const char *without)
{
	const json_t *nodes =
		json("[{'node': 'a'}, {'node': 'b', 'is_main': true}, {'node': 'c'}]");
	const struct opts_list list = { .items = { without }, .n = without != NULL };
	const size_t n = strlen(names);
	struct server servers[4] = { 0 }, *chosen;
	char letters[4][2] = { 0 };
	static char text[8];
	size_t len = 0;

	for (size_t i = 0; i < n; i++) {
		letters[i][0] = names[i];
		servers[i].name = letters[i];
	}
	if (plan_assign(servers, n, nodes, &list, &chosen, &err) < 0)
		return err.text;
	for (size_t i = 0; i < n; i++) {
		text[len++] = servers[i].saved ? *show_text(servers[i].saved, "node") : '-';
		if (&servers[i] == chosen)
			text[len++] = '*';
	}
	text[len] = '\0';
	return text;
}

TEST(a_server_gets_the_node_of_its_name_and_the_others_pair_up_in_order)
{
	ck_assert_str_eq(assign("abc", NULL), "ab*c");
	ck_assert_str_eq(assign("xyz", NULL), "ab*c");
	ck_assert_str_eq(assign("cxy", NULL), "cab*");
	ck_assert_str_eq(assign("bxyz", NULL), "b*ac-");
}

TEST(fewer_servers_need_a_node_to_be_left_out)
{
	ck_assert_ptr_nonnull(strstr(assign("xy", NULL), "3 nodes, and this mesh 2 servers"));
	ck_assert_str_eq(assign("xy", "@a"), "b*c");
	ck_assert_str_eq(assign("ac", "@a"), "b*c");
}

TEST(only_a_saved_node_without_the_replicated_tables_can_be_left_out)
{
	ck_assert_ptr_nonnull(strstr(assign("xy", "@b"), "@b has the replicated tables"));
	ck_assert_ptr_nonnull(strstr(assign("xy", "@x"), "of a saved node, not '@x'"));
	ck_assert_ptr_nonnull(strstr(assign("xy", "a"), "of a saved node, not 'a'"));
}

TEST(a_backup_without_the_replicated_tables_is_refused)
{
	struct server server = { .name = "a" }, *chosen;

	ck_assert_int_eq(plan_assign(&server, 1, json("[{'node': 'a'}]"),
				     &(struct opts_list){ 0 }, &chosen, &err),
			 CELL_DATA_LOSS);
}

/* Two servers have given these answers, and the backup is "one". */
static int progress(const char *first, const char *second)
{
	const struct server servers[] = { { "a", .answer = json(first) },
					  { "b", .answer = json(second) } };

	return plan_progress(servers, 2, "one", &err);
}

TEST(a_restore_needs_new_servers_unless_it_has_begun)
{
	ck_assert_int_eq(progress("{}", "{}"), 0);
	ck_assert_int_eq(progress("{}", "{'has': 'topics'}"), CELL_ALREADY_EXISTS);
	ck_assert_ptr_nonnull(strstr(err.text, "b has topics already"));
	ck_assert_int_eq(progress("{'has': 'topics'}", "{'id': 'one'}"), 0);
	ck_assert_int_eq(progress("{'id': 'two'}", "{}"), 0);
}

TEST(whole_data_is_never_restored_again)
{
	ck_assert_int_eq(progress("{'id': 'one'}", "{'id': 'one', 'is_whole': true}"),
			 PLAN_DATA_IS_WHOLE);
	ck_assert_int_eq(progress("{'id': 'two', 'is_whole': true}", "{}"),
			 CELL_FAILED_PRECONDITION);
}

static const char *chain_at(const json_t *heads, uint64_t to_ms, bool has_rival)
{
	json_t *rival;
	const json_t *head = plan_chain(heads, to_ms, &rival);

	ck_assert_int_eq(rival != NULL, has_rival);
	return show_text(head, "base");
}

TEST(an_old_chain_serves_until_the_new_one_has_a_round)
{
	const json_t *heads = json(
		"[{'base': 'old', 'servers': {'a': '1'}, 'base_ms': 10, 'first_ms': 12, 'last_ms': 58},"
		" {'base': 'new', 'servers': {'a': '1'}, 'base_ms': 50, 'first_ms': 60, 'last_ms': 90}]");

	ck_assert_str_eq(chain_at(heads, 9, false), "");
	ck_assert_str_eq(chain_at(heads, 30, false), "old");
	ck_assert_str_eq(chain_at(heads, 59, false), "old");
	ck_assert_str_eq(chain_at(heads, 60, false), "new");
	ck_assert_str_eq(chain_at(heads, UINT64_MAX, false), "new");
}

TEST(another_mesh_is_a_rival_only_if_it_ran_at_the_same_time)
{
	const json_t *heads = json(
		"[{'base': 'lost', 'servers': {'a': '1'}, 'base_ms': 10, 'first_ms': 12, 'last_ms': 40},"
		" {'base': 'restored', 'servers': {'a': '2'}, 'base_ms': 50, 'first_ms': 52, 'last_ms': 90},"
		" {'base': 'drill', 'servers': {'a': '3'}, 'base_ms': 70, 'first_ms': 72, 'last_ms': 75}]");

	ck_assert_str_eq(chain_at(heads, 60, false), "restored");
	ck_assert_str_eq(chain_at(heads, 80, true), "restored");
}

TEST(a_table_has_moved_if_it_is_in_another_place)
{
	json_t *before = json("{'raft table a/b': true, 'local table a/c': true}");

	ck_assert_ptr_null(plan_moved(before, json("{'raft table a/b': true}")));
	ck_assert_str_eq(plan_moved(before, json("{'local table a/b': true}")),
			 "raft table a/b");
}
