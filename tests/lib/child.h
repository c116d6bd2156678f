/* How the children of Check tests end. */
#pragma once

#include <check.h>
#include <sys/wait.h>

/* Wait for the end of PID. Returns its wait status. */
static inline int child_wait(pid_t pid)
{
	int status;

	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	return status;
}

/* Claims about a wait status. They are macros, so that a failure names the test's line. */
#define ck_assert_exited(status, code)                                                       \
	do {                                                                                 \
		int ended_ = (status);                                                       \
		ck_assert_msg(WIFEXITED(ended_) && WEXITSTATUS(ended_) == (code),            \
			      "%s is %#x", #status, (unsigned)ended_);                       \
	} while (0)
#define ck_assert_killed(status, signal)                                                     \
	do {                                                                                 \
		int ended_ = (status);                                                       \
		ck_assert_msg(WIFSIGNALED(ended_) && WTERMSIG(ended_) == (signal),           \
			      "%s is %#x", #status, (unsigned)ended_);                       \
	} while (0)
