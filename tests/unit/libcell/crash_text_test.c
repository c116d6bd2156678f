#include "libcell/call/crash_text.h"

#include <string.h>

#include "test.h"

static struct crash_stack stack;

static void frame(const char *function, const char *file, int line, const char *object)
{
	stack.frames[stack.n_frames++] = (struct crash_frame){
		.function = function,
		.file = file,
		.line = line,
		.object = object,
		.offset = 0x10,
		.is_in_program = object && strcmp(object, "/cell/bank") == 0,
	};
}

/* Takes the frames. */
static const char *text_of(const char *signal, const char *method)
{
	static char text[CRASH_TEXT_MAX];
	const struct crash_facts facts = {
		.signal = signal, .reason = "why", .method = method, .stack = &stack
	};

	cell_crash_text(text, &facts);
	stack.n_frames = 0;
	return text;
}

TEST(names_the_users_frame_and_leaves_out_what_is_around_it)
{
	frame(NULL, NULL, 0, "/lib/libc.so.6");
	frame("memset", "/usr/include/bits/string_fortified.h", 59, "/cell/bank");
	frame("cell_arena_strdup", "./core/runtime/libcell/base/arena.c", 3, "/cell/bank");
	frame("account_put", "/my bank/.cell/state/exp/db/1.c", 4, "/cell/bank");
	frame("cell_body_deposit", "/my bank/bank.c", 12, "/cell/bank");
	frame("cell_run_deposit", ".cell/state/exp/cell/2.c", 5, "/cell/bank");
	frame("main", "test.c", 9, "/cell/bank");
	frame("_start", NULL, 0, "/cell/bank");
	ck_assert_str_eq(text_of("SEGV", "Bank/Deposit"),
			 "signal=SIGSEGV reason=\"why\" method=Bank/Deposit function=deposit "
			 "at=\"/my bank/bank.c:12\" stack=\"? (libc.so.6+0x10) < "
			 "memset (string_fortified.h:59) < cell_arena_strdup (arena.c:3) < "
			 "account_put (1.c:4) < deposit (bank.c:12) < main (test.c:9)\"");
}

TEST(says_how_to_get_debug_data)
{
	frame("abort", NULL, 0, "/lib/libc.so.6");
	frame("cell_assert_failed", NULL, 0, "/cell/bank");
	frame("deposit", NULL, 0, "/cell/bank");
	ck_assert(cell_crash_is_assertion(&stack));
	ck_assert_has(text_of("ABRT", NULL),
		      "\"why\" function=deposit at=\"bank+0x10\" hint=\"no debug data: ");
}

TEST(asks_for_no_debug_data_that_the_program_has)
{
	const char *text;

	frame("cell_start_up", ".cell/state/exp/cell/function-up-1.c", 4, "/cell/bank");
	frame("run_hooks", NULL, 0, "/cell/bank");
	text = text_of("SEGV", NULL);
	ck_assert_has(text, "function=cell_start_up at=");
	ck_assert_ptr_null(strstr(text, "hint="));
}

TEST(folds_recursion)
{
	for (int i = 0; i < CRASH_FRAMES_MAX; i++)
		frame("walk", "tree.c", 7, "/cell/bank");
	ck_assert_has(text_of("SEGV", NULL), " stack=\"walk (tree.c:7) repeated\"");
}

TEST(begins_at_the_users_frame_after_a_sanitizers_error)
{
	frame("__asan_report_store1", NULL, 0, "/lib/libasan.so.8");
	frame("fill", "a.c", 1, "/cell/bank");
	ck_assert_str_eq(text_of(NULL, NULL),
			 "reason=\"why\" function=fill at=\"a.c:1\" stack=\"fill (a.c:1)\"");
}

TEST(stays_one_line_within_its_size)
{
	static char name[1000];
	const char *text;

	memset(name, '\n', sizeof name - 1);
	for (int i = 0; i < CRASH_FRAMES_MAX; i++)
		frame(name, name, i, "/cell/bank");
	text = text_of("SEGV", name);
	ck_assert_uint_lt(strlen(text), CRASH_TEXT_MAX);
	ck_assert_ptr_null(strchr(text, '\n'));
	ck_assert_str_eq(text + strlen(text) - 7, " < ...\"");
}

TEST(needs_no_frame)
{
	ck_assert_str_eq(text_of("BUS", NULL), "signal=SIGBUS reason=\"why\"");
}
