/*
 * The program's process.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <sys/types.h>

struct child {
	pid_t pid; /* 0 if it was not started */
	bool has_ended;
	bool is_told_to_end; /* by the host */
	bool has_failure;    /* it or an orphan has failed since then */
	int status; /* from waitpid(), once it has ended */
};

/*
 * Execute ARGV, which is looked up in $PATH, with OUTPUT as its stdout and stderr. It is
 * killed when the host dies. Blocks until the program is executed. Returns 0 or -errno.
 */
int child_start(struct child *child, char *const *argv, int output, struct cell_error *err);

static inline bool child_is_running(const struct child *child)
{
	return child->pid > 0 && !child->has_ended;
}

/* Whether it has ended or is about to, also if its SIGCHLD has not come yet. */
bool child_is_ending(const struct child *child);

/* Does nothing unless the child is running. */
void child_signal(const struct child *child, int number);

/* Whether this process has a child that is not collected, be it an orphan. */
bool child_has_any(void);

/* Collect all processes that have ended, orphans too. True if CHILD was among them. */
bool child_reap(struct child *child);
