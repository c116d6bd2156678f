#include "test.h"
#include "tests/linear/history.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static int read_text(struct history *history, const char *text, size_t len,
		     struct cell_error *err)
{
	FILE *file = fmemopen((void *)(uintptr_t)text, len, "r");
	int r = history_read(history, file, "file", err);

	(void)fclose(file);
	return r;
}

TEST(writes_what_it_has_read)
{
	static const char text[] =
		"7 1000 1900 put colour red -> ok - @12\n"
		"8 1500 2100 get colour -> ok red@12 @12\n"
		"7 2000 2600 cas colour red blue -> ok @13\n"
		"7 2000 2600 cas colour *@12 blue -> no\n"
		"8 2200 - delete colour\n"
		"9 2200 2300 delete colour -> failed\n"
		"7 2700 2800 txn if colour blue then put size 9 get weight else get size -> no 7@5 @14\n"
		"7 2900 3000 txn if a - if b * then get a get b put c % -> ok - ? %@3\n"
		"1 1 2 put %2d %2a -> ok %3f\n"
		"1 1 2 put a%20b %25%40%23%0a -> ok\n"
		"1 1 2 txn then -> ok\n";
	struct history history = { 0 };
	struct cell_error err = { 0 };
	char *written;
	size_t size;
	FILE *file = open_memstream(&written, &size);

	ck_assert_ok(read_text(&history, text, strlen(text), &err), &err);
	for (size_t i = 0; i < history.n; i++)
		history_write(file, &history.ops[i]);
	(void)fclose(file);
	ck_assert_str_eq(written, text);
	ck_assert_str_eq(history.ops[9].then.actions[0].key, "a b");
	ck_assert_str_eq(history.ops[9].then.actions[0].value, "%@#\n");
	free(written);
	history_deinit(&history);
}

TEST(names_line_and_cause_of_what_is_wrong)
{
	static const struct {
		const char *line, *cause;
	} rows[] = {
		{ "x 1 2 get a -> ok -", "the client has to be a number, not 'x'" },
		{ "1", "the start has to be a number, not ''" },
		{ "1 1 99999999999999999999 get a -> ok -",
		  "the end has to be a number, not '99999999999999999999'" },
		{ "1 3 2 get a -> ok -", "it ends before it starts" },
		{ "1 1 2 fetch a -> ok",
		  "'fetch' is no operation: get, put, delete, cas or txn" },
		{ "1 1 2 get -> ok -", "key is missing" },
		{ "1 1 2 put a", "value is missing" },
		{ "1 1 2 put a b@c -> ok",
		  "'b@c' is no value: write special characters as %XX" },
		{ "1 1 2 put a %4 -> ok",
		  "in '%4', % wants two hexadecimal digits, and not 00" },
		{ "1 1 2 put a %00 -> ok",
		  "in '%00', % wants two hexadecimal digits, and not 00" },
		{ "1 1 2 put a b", "'->' and a result have to follow, not ''" },
		{ "1 1 2 get a -> no", "'no' is no result of that: ok or failed" },
		{ "1 1 2 get a -> ok b@x", "a revision has to be a number, not 'x'" },
		{ "1 1 2 get a -> ok b c", "'c' is too much" },
		{ "1 1 - get a -> ok b", "what has no end has no result" },
		{ "1 1 2 txn get a -> ok -", "a transaction wants 'then', not 'get'" },
		{ "1 1 2 txn then get a get b -> ok x",
		  "what is there is missing: VALUE, VALUE@REVISION, *, - or ?" },
		{ "1 1 2 txn then get a get a get a get a get a get a get a get a get a -> ok",
		  "more than 8 operations in a branch" },
	};

	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		struct history history = { 0 };
		struct cell_error err = { 0 };
		char text[200], wanted[200];

		(void)snprintf(text, sizeof text, "1 1 2 put a b -> ok\n%s\n", rows[i].line);
		(void)snprintf(wanted, sizeof wanted, "file:2: %s", rows[i].cause);
		ck_assert_int_eq(read_text(&history, text, strlen(text), &err), -EINVAL);
		ck_assert_str_eq(err.text, wanted);
		history_deinit(&history);
	}
}

TEST(refuses_a_nul_byte)
{
	struct history history = { 0 };
	struct cell_error err = { 0 };

	ck_assert_int_eq(read_text(&history, "1 1 2 get\0 a -> ok\n", 19, &err), -EINVAL);
	ck_assert_str_eq(err.text, "file:1: a NUL byte");
	history_deinit(&history);
}
