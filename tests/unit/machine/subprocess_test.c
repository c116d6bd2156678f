#include <cell/internal/subprocess.h>

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "test.h"

#define SHELL(script) SUBPROCESS(NULL, ((const char *const[]){ "sh", "-c", script, NULL }))

static char text[16];

static int code_of(const struct subprocess *program)
{
	int status = -1;

	ck_assert_int_eq(subprocess_output(program, text, sizeof text, &status), 0);
	return subprocess_code(status);
}

TEST(gives_folder_and_environment_and_takes_both_outputs)
{
	struct subprocess program = SHELL("pwd; echo $A >&2; exit 3");

	program.folder = "/";
	program.environment = (char *[]){ (char *)"A=b", NULL };
	ck_assert_int_eq(code_of(&program), 3);
	ck_assert_str_eq(text, "/\nb\n");
}

TEST(endless_output_is_cut)
{
	ck_assert_int_ne(code_of(&(struct subprocess)SHELL("exec yes ab")), 0);
	ck_assert_str_eq(text, "ab\nab\nab\nab\nab\n");
}

TEST(passes_or_closes_a_descriptor)
{
	struct subprocess program = SHELL("test -e /proc/self/fd/77");

	ck_assert_int_eq(dup3(STDERR_FILENO, 77, O_CLOEXEC), 77);
	ck_assert_int_eq(code_of(&program), 1);
	program.kept = 77;
	ck_assert_int_eq(code_of(&program), 0);
	program.closes_others = true;
	ck_assert_int_eq(code_of(&program), 1);
	close(77);
}

TEST(a_group_leader_signals_only_itself)
{
	struct subprocess program = SHELL("kill -KILL -$$");

	program.leads_group = true;
	ck_assert_int_eq(code_of(&program), 128 + SIGKILL);
}

TEST(a_missing_program_is_an_error)
{
	struct subprocess program = SHELL("true");
	int status;

	program.path = "/no/such/program";
	ck_assert_int_eq(subprocess_run(&program, &status), -ENOENT);
}
