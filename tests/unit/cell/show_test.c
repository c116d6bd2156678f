/* Replies as tables and as the JSON of commands. */
#include <cell/internal/show.h>

#include "child.h"
#include "test.h"
#include "txn.cell.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

static const struct txn_transaction transactions[] = {
	{ .n_txn = 2,
	  .txn = (const uint8_t *)"\x5f\x02",
	  .state = TXN_STATE_COMMITTED,
	  .owner = "bank\033[2J",
	  .age_ms = 1500,
	  .n_waiting = 2,
	  .waiting = (const char *const[]){ "a", "b" } },
	{ .state = TXN_STATE_PENDING },
};
static const struct txn_listed listed = { .n_transactions = 2,
					  .transactions = transactions,
					  .committed = 7,
					  .aborted = UINT64_MAX };

static void json_is(const char *keys, const char *wanted)
{
	json_t *value = show_value(&txn_listed_type, &listed, keys);
	char *text = out_json_text(value, false);

	ck_assert_str_eq(text, wanted);
	free(text);
	json_decref(value);
}

/* What people see, on both streams. */
static void shows(const struct txn_listed *reply, const struct show *how, const char *wanted)
{
	struct command command = { .name = "cell x" };
	char *text = NULL;
	size_t size;

	command.out = command.err = out_open(open_memstream(&text, &size), "never");
	ck_assert_int_eq(show_reply(&command, &txn_listed_type, reply, how), 0);
	ck_assert_int_eq(fclose(command.out.file), 0);
	ck_assert_str_eq(text, wanted);
	free(text);
}

TEST(json_has_every_field_as_commands_write_it)
{
	json_is(NULL,
		"{\"transactions\":[{\"txn\":\"5f02\",\"state\":\"committed\","
		"\"owner\":\"bank\\u001B[2J\",\"waiting\":[\"a\",\"b\"],\"age_ms\":1500},"
		"{\"txn\":\"\",\"state\":\"pending\",\"owner\":\"\",\"waiting\":[],"
		"\"age_ms\":0}],\"committed\":7,\"aborted\":\"18446744073709551615\"}");
}

TEST(keys_choose_rename_and_order)
{
	json_is("done=committed:text transactions(age_ms id=txn) committed",
		"{\"done\":\"7\",\"transactions\":[{\"age_ms\":1500,\"id\":\"5f02\"},"
		"{\"age_ms\":0,\"id\":\"\"}],\"committed\":7}");
}

TEST(a_table_needs_no_columns_and_obeys_no_text)
{
	shows(&listed, &(struct show){ .rows = "transactions" },
	      "TXN   STATE      OWNER        WAITING   AGE\n"
	      "5f02  committed  bank\\x1b[2J  a, b     1.5s\n"
	      "-     pending    -            -          0s\n");
}

TEST(columns_choose_titles_and_what_nothing_looks_like)
{
	const struct show how = {
		.rows = "transactions",
		.columns = { { "age_ms", "SINCE", .none = "new" }, { "txn", .none = "" } },
		.none = "none is open",
	};

	shows(&listed, &how, "SINCE  TXN\n 1.5s  5f02\n  new\n");
	shows(&(struct txn_listed){ 0 }, &how, "cell x: none is open\n");
}

TEST(a_reply_without_a_list_is_one_row)
{
	shows(&listed, &(struct show){ .columns = { { .key = "committed" } } },
	      "COMMITTED\n        7\n");
}

TEST(a_mistyped_column_is_a_bug)
{
	const struct show how = { .columns = { { .key = "comitted" } } };
	struct command command = { .out = out_open(stdout, "never") };
	pid_t pid = fork();

	if (pid == 0) {
		(void)prctl(PR_SET_DUMPABLE, 0);
		_exit(show_reply(&command, &txn_listed_type, &listed, &how));
	}
	ck_assert_killed(child_wait(pid), SIGABRT);
}
