#include "gateway/history.h"
#include "test.h"

#include <cell/internal/file.h>
#include <stdio.h>
#include <stdlib.h>

static struct history history;
static struct cell_error err;

TEST(a_copy_lacks_later_marks_however_often_it_starts)
{
	uint64_t mark;

	history_begin_run(&history, 0, 7);
	mark = history.runs[0].last;
	ck_assert(!history_lacks(&history, mark));
	for (int i = 1; i < HISTORY_RUNS; i++) {
		ck_assert(history_lacks(&history, mark + 1));
		history_begin_run(&history, 0, 0);
		history.runs[i].last += 1000;
	}
	ck_assert(!history_lacks(&history, mark));
}

TEST(marks_from_before_the_history_pass)
{
	ck_assert(!history_lacks(&history, 500));
	for (int i = 0; i < 2 * HISTORY_RUNS; i++)
		history_begin_run(&history, 500, 0);
	ck_assert(!history_lacks(&history, 501));
	ck_assert(!history_lacks(&history, 500 + HISTORY_GAP));
}

TEST(reads_and_writes_the_released_file)
{
	char path[4096], text[1024], copy[1024], *printed;

	(void)snprintf(path, sizeof path, "%s/tests/formats/gateway-history-1",
		       getenv("CELL_TOP") ?: ".");
	ck_assert_int_gt(file_read_text(path, text, sizeof text), 0);
	(void)snprintf(copy, sizeof copy, "%s", text);
	ck_assert_int_eq(history_parse(&history, copy, &err), 0);
	ck_assert_uint_eq(history_seen(&history, history.seen[0].key), 1798982500080003);
	printed = history_print(&history);
	ck_assert_str_eq(printed, text);
	free(printed);
}

TEST(names_a_damaged_line)
{
	char text[] = "lost 0\nrun 5\n";

	ck_assert_int_eq(history_parse(&history, text, &err), CELL_DATA_LOSS);
	ck_assert_str_eq(err.text, "2: this line is damaged; remove the file");
}
