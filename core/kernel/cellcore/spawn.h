/*
 * Processes: fork cell-sandbox, watch it, end it, clean up after it.
 *
 * A cell inherits its control socket (3), a pipe or file as stderr, and the sockets that
 * systemd has opened for it. The pidfd of our child tells when and why it ended. In a
 * sandbox the cell is another process than that child; its pid comes with the credentials
 * of its Ready order.
 */
#pragma once

#include "daemon.h"

#include <cell/internal/frame.h>

struct spawn {
	struct list in_daemon;
	struct daemon *daemon;
	struct kernel_instance *instance; /* NULL: ended, only cleaning up is left */
	pid_t pid;           /* of cell-sandbox, later bwrap, or of the cell itself */
	int pidfd;           /* the same; -1: reaped */
	int cell_pidfd;      /* of the cell; -1: not known yet */
	int log;             /* read end of its stderr, never read here; -1: none */
	int log_end;         /* its stderr, to say there why it was killed; -1: none */
	bool is_logged;      /* the log cell has a copy */
	uint32_t log_rate;   /* of its manifest: the instance may end before the log is read */
	uint64_t log_size_bytes;
	int status;          /* bwrap's report of the child's pid; -1: done */
	char failure[CELL_ERROR_TEXT_MAX]; /* why cell-sandbox or the meter ended it, or "" */
	ev_io on_exit, on_status;
	ev_timer on_cleanup; /* the cgroup may be busy a little longer */
	unsigned cleanups;
	uint64_t metered_bytes; /* the memory limit that METER holds it to; 0: none */
	struct meter meter;
	struct cell_cgroup cgroup;
	struct cell_cgroup_usage usage; /* as last read, … */
	uint64_t usage_ns;              /* … and when */
	char name[KERNEL_INSTANCE_NAME_MAX];
	char cell[CELL_NAME_MAX + 1];
	uint64_t id;
};

/* If the ended child PID belongs to an instance, handle its end and return true. */
bool spawn_reap(struct daemon *daemon, pid_t pid);

/* Do the kernel's work of these bits (enum kernel_work). */
void spawn_work(struct daemon *daemon, struct kernel_instance *instance, unsigned work);

/*
 * A cell said Ready on PROCESS, which gets its orders from now on. CREDS name its process.
 * Returns 0, or the error to answer with.
 */
int spawn_ready(struct process *process, const struct sock_creds *creds,
		struct cell_error *err);

/* For meters_open(): kill the instance of METER. */
void spawn_on_exceeded(struct meter *meter);

/* Give the log cell the pipes that it lacks. AGAIN: it is new, and lacks all of them. */
void spawn_log(struct daemon *daemon, bool again);

/* An empty record for INSTANCE, which is NULL if it has ended. NULL without memory. */
struct spawn *spawn_add(struct daemon *daemon, struct kernel_instance *instance);
/* Start watching a filled record. */
void spawn_watch(struct spawn *spawn);

/* Whether every process has ended and is cleaned up. */
bool spawn_is_clean(const struct daemon *daemon);
void spawn_free(struct spawn *spawn);

/* Send MESSAGE to METHOD of the service Instance, if INSTANCE has joined. */
void spawn_tell(const struct kernel_instance *instance, enum frame_kind kind,
		const char *method, const void *message);
