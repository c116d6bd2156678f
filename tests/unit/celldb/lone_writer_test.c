/* The loop writes only for a client that is alone, quick, and makes no pause. */
#include "celldb/engine/lone_writer.h"

#include "quick_check.h"
#include "test.h"

#define COMMIT_NS 150000

static struct lone_writer lone;
static uint64_t now_ns;

static void commit(uint64_t pause_ns, uint64_t took_ns)
{
	now_ns += pause_ns;
	lone_writer_note(&lone, now_ns, now_ns + took_ns);
	now_ns += took_ns;
}

/* The number of quick commits until the writer is proven. */
static unsigned commits_to_prove(void)
{
	unsigned n = 0;

	for (; n < 1000 && !lone_writer_is_proven(&lone, now_ns); n++)
		commit(1000, COMMIT_NS);
	return n;
}

static void start_proven(void)
{
	lone = (struct lone_writer){ 0 };
	now_ns = 5000000000;
	ck_assert_uint_eq(commits_to_prove(), LONE_WRITER_COMMITS + 1);
}

TEST(a_slow_commit_needs_a_new_proof)
{
	start_proven();
	commit(1000, LONE_WRITER_COMMIT_NS);
	ck_assert_uint_eq(commits_to_prove(), 0);
	commit(1000, LONE_WRITER_COMMIT_NS + 1);
	ck_assert_uint_eq(commits_to_prove(), LONE_WRITER_COMMITS);
}

TEST(the_commit_after_a_pause_goes_to_the_thread)
{
	start_proven();
	ck_assert(lone_writer_is_proven(&lone, now_ns + LONE_WRITER_PAUSE_NS));
	ck_assert(!lone_writer_is_proven(&lone, now_ns + LONE_WRITER_PAUSE_NS + 1));
	commit(LONE_WRITER_PAUSE_NS + 1, COMMIT_NS);
	ck_assert_uint_eq(commits_to_prove(), LONE_WRITER_COMMITS);
}
