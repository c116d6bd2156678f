/*
 * `cell up --foreground`: the parent of the node, and process 1 of a container. It copies the
 * node's log to stderr, reaps orphans, and turns SIGTERM into an orderly stop.
 */
#pragma once

#include <cell/internal/command.h>

/* Each function runs in a child process of its own. */
struct foreground {
	struct command *command;
	void (*execute)(void *userdata); /* becomes cellcore; returns only on failure */
	int (*on_ready)(void *userdata); /* the node answers; an error stops it */
	void *userdata;
	uint64_t stop_timeout_ms; /* from SIGTERM to the end of the last process */
};

/* Run the node until it ends. Returns the exit code, or an error that is in the command. */
int foreground_run(const struct foreground *foreground);
