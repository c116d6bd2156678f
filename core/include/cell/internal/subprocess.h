/* Runs other programs. Each function returns 0 or -errno; the caller words the error. */
#pragma once

#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

struct subprocess {
	const char *path;         /* the program's file; NULL = argv[0], found in $PATH */
	const char *const *argv;  /* ends with NULL */
	char *const *environment; /* NULL = ours */
	const char *folder;       /* where it runs; NULL = where we do */
	int in, out, err;         /* descriptors that it gets as 0, 1 and 2; -1 = ours */
	int kept;                 /* one more, under its own number; -1 = none */
	bool closes_others;       /* it inherits only 0, 1 and 2 */
	bool leads_group;         /* it gets a process group of its own */
	const sigset_t *blocked;  /* the signals that it starts with blocked; NULL = ours */
};

/* What `struct subprocess` starts from. */
#define SUBPROCESS(program, words)                                                           \
	{                                                                                    \
		.path = (program), .argv = (words), .in = -1, .out = -1, .err = -1,          \
		.kept = -1                                                                   \
	}

/* Start it. A program that cannot be executed is an error here, not an exit status. */
int subprocess_start(const struct subprocess *program, pid_t *ret_pid);

/* Wait for the end of PID, also across signals. *ret_status is that of waitpid(2). */
int subprocess_wait(pid_t pid, int *ret_status);

/* Both. */
int subprocess_run(const struct subprocess *program, int *ret_status);

/* The same, and the start of its stdout and stderr goes to TEXT: SIZE bytes with the NUL. */
int subprocess_output(const struct subprocess *program, char *text, size_t size,
		      int *ret_status);

/* STATUS as a shell has it: the exit code, or 128 and the signal. */
int subprocess_code(int status);
