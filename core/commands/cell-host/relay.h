/*
 * The program's calls to other cells. It connects to connect.sock and names a cell. The host
 * asks cellcore for a stream to that cell, and then copies bytes both ways. It changes
 * only the requests that are made for a user: see user.h.
 */
#pragma once

#include "../../runtime/libcell/call/runtime.h"
#include "user.h"

struct relays {
	struct runtime *rt; /* NULL unless it is open */
	const struct users *users;
	ev_io listener;
	struct wheel_timer again; /* after accept() has failed */
	unsigned n;               /* relays that run, each as a task */
	struct cell_event ended;  /* one of them has */
};

/* Listen at PATH. Returns 0 or -errno. */
int relays_open(struct relays *relays, struct runtime *rt, const struct users *users,
		const char *path, struct cell_error *err);

/* The program has exited: deliver its last one-way calls. Waits until CALL's deadline at
 * most. */
void relays_flush(struct relays *relays, struct cell_call *call);

/* Stop listening. cell_close() ends the relays that are left. Accepts zeroed RELAYS. */
void relays_close(struct relays *relays);
