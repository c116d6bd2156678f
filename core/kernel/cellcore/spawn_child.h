/* The child of a spawn: what it needs, and its way from the fork to the exec. */
#pragma once

#include "daemon.h"

#include <cell/internal/strbuf.h>

/* All that the child needs. It is made before the fork, because the child cannot allocate. */
struct child {
	const char *etc; /* the folder with copies of /etc, or "" */
	char **argv;
	char **env;
	int control[2]; /* ours, the child's */
	int log[2];     /* read end (or -1), the child's stderr */
	int status[2];
	int sockets[DAEMON_SOCKETS_MAX]; /* the daemon's */
	int n_sockets;
	struct strbuf socket_names;
	pid_t parent;
	uint64_t metered_bytes;
};

/* Close CHILD afterwards, also if this fails. */
int child_prepare(struct daemon *daemon, const struct kernel_instance *instance,
		  struct child *child, struct cell_error *err);
void child_close(struct child *child);
__attribute__((noreturn)) void child_run(const struct child *child);
