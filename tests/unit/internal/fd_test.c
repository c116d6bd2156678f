#include <cell/internal/fd.h>

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>

#include "child.h"
#include "test.h"

#define LEN ((size_t)8 << 20)

static char bytes[LEN], seen[LEN];

static void on_alarm(int signal)
{
	(void)signal;
}

/* A child that reads PIPE slowly, and says whether LEN bytes came as they were. */
static void reader_run(int pipe)
{
	size_t done = 0;
	ssize_t n;

	while (done < LEN && (n = read(pipe, seen + done, LEN - done)) > 0)
		done += (size_t)n;
	_exit(done == LEN && memcmp(seen, bytes, LEN) == 0 ? 0 : 1);
}

TEST(writes_all_though_signals_cut_it)
{
	struct sigaction action = { .sa_handler = on_alarm }; /* no SA_RESTART */
	struct itimerval often = { .it_interval.tv_usec = 1000, .it_value.tv_usec = 1000 };
	int pipes[2];
	pid_t pid;

	for (size_t i = 0; i < LEN; i++)
		bytes[i] = (char)(i * 31 >> 3);
	ck_assert_int_eq(pipe(pipes), 0);
	pid = fork();
	if (pid == 0)
		reader_run(pipes[0]);
	ck_assert_int_eq(sigaction(SIGALRM, &action, NULL), 0);
	ck_assert_int_eq(setitimer(ITIMER_REAL, &often, NULL), 0);
	ck_assert_int_eq(fd_write_all(pipes[1], bytes, LEN), 0);
	ck_assert_int_eq(setitimer(ITIMER_REAL, &(struct itimerval){ 0 }, NULL), 0);
	ck_assert_exited(child_wait(pid), 0);
	fd_close(&pipes[0]);
	fd_close(&pipes[1]);
}

TEST(writes_at_a_place_and_nowhere_else)
{
	int fd = memfd_create("test", MFD_CLOEXEC);
	char text[9] = "";

	ck_assert_int_eq(fd_write_all(fd, "........", 8), 0);
	ck_assert_int_eq(fd_write_all_at(fd, "xyz", 3, 2), 0);
	ck_assert_int_eq(pread(fd, text, 8, 0), 8);
	ck_assert_str_eq(text, "..xyz...");
	fd_close(&fd);
	ck_assert_int_eq(fd, -1);
}

TEST(says_why_it_is_not_written)
{
	int fd = memfd_create("test", MFD_CLOEXEC | MFD_ALLOW_SEALING);

	ck_assert_int_eq(fd_write_all(-1, "x", 1), -EBADF);
	ck_assert_int_eq(fd_write_all(-1, "", 0), 0);
	ck_assert_int_eq(fcntl(fd, F_ADD_SEALS, F_SEAL_WRITE), 0);
	ck_assert_int_eq(fd_write_all_at(fd, "x", 1, 0), -EPERM);
	fd_close(&fd);
	fd_close(&fd);
}
