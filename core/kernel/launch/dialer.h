/*
 * Clients of RUNDIR/connect.sock. Each sends one line, "CELL" or "CELL@NODE", and is then
 * treated like a client of cells/CELL.sock. No byte behind that line is taken.
 */
#pragma once

#include "launch.h"

/* A client whose line has not come yet. */
struct dialer {
	struct list in_daemon;
	struct launch *launch;
	int fd;
	uint32_t uid;
	char line[CELL_NAME_MAX + SETTINGS_NODE_MAX + sizeof "@\n"];
	ev_io on_bytes;
	ev_timer on_late;
};

/* Take over the accepted socket FD of UID. NULL without memory: FD is closed. */
struct dialer *dialer_new(struct launch *launch, int fd, uint32_t uid);

void dialer_free_all(struct launch *launch);
