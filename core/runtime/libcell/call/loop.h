/*
 * A program that serves, from ready to drained: what is behind cell_loop_run().
 */
#pragma once

#include "callstate.h"

/* A function that runs as a handler without a caller: see cell_spawn_task(). */
struct spawned {
	struct call_root root;
	struct list node; /* in the runtime's spawned, then in its tasks_running */
	void (*fn)(struct cell_call *, void *);
	void *userdata;
};

/* Handle signals and wait until told to stop; the part of cell_loop_run() that needs no node. */
int runtime_run(struct runtime *rt, struct call_root *root);
/* Tell all clients to take their next calls elsewhere. */
void runtime_say_goaway(struct runtime *rt);
/* Tell one client so. Its calls up to LAST_ID are served. */
void connection_say_goaway(struct connection *conn, uint64_t last_id);
