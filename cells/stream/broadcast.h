/*
 * A broadcast group gives each message to every instance of its cell. Each node serves its
 * own instances, so the group claims nothing, and has no lanes and no position in its log.
 */
#pragma once

#include <cell/internal/list.h>
#include <cell/server.h>

struct group;

/* A part of each group. */
struct broadcast {
	bool is_running;
	struct list readers;
	int64_t since_ms;               /* when it began, or a test last came or went */
	uint64_t n_changes, n_reviewed; /* calls of broadcast_review() */
	bool needs_saving;
	struct cell_event changed; /* wakes the supervisor */
};

/* The work of the group's supervisor, until CALL is cancelled. */
void broadcast_run(struct group *group, struct cell_call *call);

/* The instances or the partitions may have changed. Never waits. */
void broadcast_review(struct group *group);
/* A test has come or gone: go on with the messages from now on. Never waits. */
void broadcast_restart(struct group *group);
/*
 * Before GROUP leaves the own store: wait some seconds until the instances have had all that
 * only this store delivers. Other kinds of groups do not wait.
 */
void broadcast_await(struct group *group, struct cell_call *call);

/* Whether an instance may still lack a reader, or that a position. Never waits. */
bool broadcast_is_starting(const struct group *group);
/* How many messages the slowest instances have before them. */
int broadcast_lag(struct group *group, struct cell_call *call, uint64_t *ret_lag);
/* Why an instance does not advance, or NULL. */
const struct cell_error *broadcast_obstacle(const struct group *group);
/* For health: 0, or the code of OUT. Never waits. */
int broadcast_trouble(const struct group *group, struct cell_error *out);
