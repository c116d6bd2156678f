/*
 * The guard of `cell consensus lock`: a child of the command, and the parent of its program.
 *
 * It adopts the program's orphans, and lives until the last of them has ended. It has copies
 * of the command's descriptors, so coord sees no holder die before that. It ends all of them
 * before the lease can end, also if the command is stopped or was killed.
 */
#pragma once

#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct command;

/* In memory that the command and the guard share. Times are monotonic. */
struct guard {
	/* The command writes these. */
	_Atomic uint64_t kill_ns; /* SIGKILL comes then, */
	uint64_t grace_ns;        /* and SIGTERM so much earlier */
	pid_t pid;                /* of the guard */

	/* The guard writes these. */
	_Atomic uint64_t exited_ns; /* when the program ended; 0 = it runs */
	_Atomic int exit_code;
	_Atomic bool has_struck; /* it has sent one of these signals */
};

/* A zeroed one, or NULL. */
struct guard *guard_new(void);
void guard_free(struct guard *guard);

/*
 * Start the guard, which runs ARGV with the signal mask MASK. It exits with 0 when no process
 * is left. Returns 0 or -errno.
 */
int guard_start(struct guard *guard, struct command *command, char **argv,
		const sigset_t *mask);
/* Set kill_ns. */
void guard_set_end(struct guard *guard, uint64_t kill_ns);

/* Send SIGNAL to all descendants of ROOT. Returns the first of them, or 0. */
pid_t descendants_signal(pid_t root, int signal);
/* Kill all descendants of this process, which is a subreaper, and wait for their end. */
void descendants_kill(void);
