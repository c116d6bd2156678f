/* The scratch nodes of `cell backup --drill`. They reach only each other. All block. */
#pragma once

#include "backup.h"

struct drill_nodes {
	struct command *command;
	const char *run, *state; /* they have a folder for each node */
	pid_t *pids;             /* 0: it does not run */
	size_t n;
};

/*
 * Take this process off the network for good, and make the folders of N nodes. *RET is for
 * drill_nodes_close(), also after an error.
 */
int drill_nodes_open(struct drill_nodes *ret, struct command *command, size_t n);
/* End the nodes, and remove their folders. */
void drill_nodes_close(struct drill_nodes *nodes);

/* The commands that we run from now on go to node I. Returns its state directory. */
const char *drill_nodes_choose(const struct drill_nodes *nodes, size_t i);
/* Write its node.conf. REGION may be "". */
int drill_nodes_configure(const struct drill_nodes *nodes, size_t i, const char *region);
int drill_nodes_start(struct drill_nodes *nodes, size_t i);
/* Make servers of all, which run. */
int drill_nodes_join(struct drill_nodes *nodes);

/* drill.c: cell backup --drill */
int backup_drill(struct command *command, const struct backup_options *options,
		 const char *path);

/* Repeat `cell ARGV...` without its output until it succeeds. The last try prints. */
int drill_await(struct command *command, const char *const *argv);
