#include "stream/writer.h"

#include "test.h"

#include <cell/cell.h>

/* Returns how many jobs this thread has run. */
static int count(void *)
{
	static _Thread_local int n;

	return ++n;
}

TEST(runs_all_jobs_on_one_other_thread_until_it_stops)
{
	struct cell_call *call = cell_open("writer-test");
	struct writer writer = { 0 };

	for (int i = 1; i <= 100; i++)
		ck_assert_int_eq(writer_run(&writer, call, count, NULL), i);
	ck_assert_int_eq(count(NULL), 1);
	writer_stop(&writer);
	writer_stop(&writer);
	ck_assert_int_eq(writer_run(&writer, call, count, NULL), 1);
	writer_stop(&writer);
	cell_close(call);
}
