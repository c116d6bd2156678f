/*
 * A burst of lines from a process whose stderr is cellcore's pipe, and nobody who reads: what
 * fits is kept, and the rest is told by its number.
 */
#include "libcell/base/logpipe.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child.h"
#include "test.h"

#define LINES 5000u

/* Writes all its lines to OUT, then closes WRITTEN. */
static void burst(int out, int written)
{
	(void)setenv("CELL_CONTROL_FD", "3", 1);
	(void)dup2(out, STDERR_FILENO);
	(void)close(out);
	logpipe_init("burst");
	for (unsigned i = 0; i < LINES; i++)
		/* In two pieces, as programs do. */
		if (fprintf(stderr, "line %u ", i) < 0 || fprintf(stderr, "%0400d\n", 0) < 0)
			_exit(1);
	(void)close(written);
	exit(logpipe_dropped() > 0 ? 0 : 2);
}

TEST(a_line_is_kept_or_counted)
{
	static char text[4 * 1024 * 1024];
	unsigned kept = 0, told = 0, next = 0, number;
	size_t len = 0;
	int ends[2], written[2];
	ssize_t n;
	pid_t pid;

	ck_assert_int_eq(pipe2(ends, O_CLOEXEC), 0);
	ck_assert_int_eq(pipe2(written, O_CLOEXEC), 0);
	ck_assert_int_eq(fcntl(ends[1], F_SETFL, O_NONBLOCK), 0);
	pid = fork();
	if (pid == 0)
		burst(ends[1], written[1]);
	(void)close(ends[1]);
	(void)close(written[1]);
	ck_assert_int_eq(read(written[0], text, 1), 0);
	(void)close(written[0]);
	while ((n = read(ends[0], text + len, sizeof text - 1 - len)) > 0)
		len += (size_t)n;
	(void)close(ends[0]);
	ck_assert_exited(child_wait(pid), 0);
	for (char *line = strtok(text, "\n"); line; line = strtok(NULL, "\n")) {
		if (sscanf(line, "level=warn cell=burst sub=log event=lines_dropped lines=%u",
			   &number) == 1) {
			told += number;
			next += number;
		} else {
			ck_assert_int_eq(sscanf(line, "line %u 0", &number), 1);
			ck_assert_uint_eq(number, next++);
			kept++;
		}
	}
	ck_assert_uint_eq(kept + told, LINES);
	/* The pipe has grown for it: as it was made it holds 150. */
	ck_assert_uint_gt(kept, 600);
}
