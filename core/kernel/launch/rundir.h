/* The run directory: its layout, its lock, and what an earlier cellcore left there. */
#pragma once

#include <cell/error.h>
#include <stdbool.h>

#define RUNDIR_PATH_MAX 4096
/* The part of that which is reserved for names inside the directory. */
#define RUNDIR_NAME_MAX 128

struct rundir {
	char path[RUNDIR_PATH_MAX];  /* absolute */
	char state[RUNDIR_PATH_MAX]; /* the state directory, absolute */
	int lock;                    /* the pid file, locked while we live; -1 */
	int kept;                    /* the run directory, locked against a clean-up of /tmp; -1 */
	int state_lock;              /* the state directory, locked against other nodes, too; -1 */
};

/*
 * Make the missing directories (mode 0700), and with LOCK take the lock. -EEXIST, with its
 * pid in ERR, if another cellcore holds it; -EPERM if others may write to the directory.
 */
int rundir_open(struct rundir *rundir, const char *path, const char *state, bool lock,
		struct cell_error *err);

/* Lock the state directory. Blocks for up to 2 s. -EEXIST if another process has it. */
int rundir_lock_state(struct rundir *rundir, struct cell_error *err);

/* Whether that lock stays held over an exec, for the next program's rundir_lock_state(). */
void rundir_pass_state(const struct rundir *rundir, bool passes);

/* Remove the sockets of cells that an earlier cellcore left. */
void rundir_clear(const struct rundir *rundir);

/* Remove sockets (core.sock too, unless KEEP_SOCKET) and the pid file, and give up the lock. */
void rundir_close(struct rundir *rundir, bool keep_socket);

/* "RUNDIR/name" in OUT, which it returns; names have up to RUNDIR_NAME_MAX bytes. */
char *rundir_path(const struct rundir *rundir, char out[static RUNDIR_PATH_MAX],
		  const char *format, ...) __attribute__((format(printf, 3, 4)));
