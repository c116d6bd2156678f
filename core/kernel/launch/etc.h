/* Keeps the copies of machine/etc_files.h current. */
#pragma once

#include "../../runtime/machine/etc_files.h"
#include "rundir.h"

#include <cell/error.h>
#include <ev.h>
#include <stdint.h>
#include <sys/types.h>

/* A zeroed one is closed. */
struct etc_copies {
	struct ev_loop *loop;
	char folder[RUNDIR_PATH_MAX];
	ev_io changes; /* of inotify; its fd is -1 if the user has no instance left */
	int folder_watch;
	ev_io mounts;  /* of mountinfo; its fd may be -1 */
	ev_timer poll; /* runs only while a watch or a copy fails, or a copy is missing */
	struct cell_error failure; /* of the last update; its code is 0 if that passed */
	struct etc_original {
		dev_t device;
		ino_t inode;
		uint64_t since_ns; /* when it took the place of another file; 0: never */
	} originals[ETC_FILES];
};

/* Each mount on the machine then wakes the loop, so do this only when a cell needs it. */
void etc_copies_open(struct etc_copies *copies, struct ev_loop *loop,
		     const struct rundir *rundir);

/* The same, but only if an earlier cellcore has left copies, as in an upgrade. */
void etc_copies_resume(struct etc_copies *copies, struct ev_loop *loop,
		       const struct rundir *rundir);

/* Copy what has changed. Returns the folder, or "" if it is not current. Logs a failure. */
const char *etc_copies_update(struct etc_copies *copies);

/* Whether the sandbox of PID has a former folder, which somebody has deleted or moved. */
bool etc_copies_are_lost(const struct etc_copies *copies, pid_t pid);

/* A file that a cell in the mode landlock has lost since it started at STARTED_NS; or NULL.
 */
const char *etc_copies_replaced(const struct etc_copies *copies, uint64_t started_ns);

void etc_copies_close(struct etc_copies *copies);
