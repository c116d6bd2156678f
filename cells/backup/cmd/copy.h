/* The restore as a copy, and the end of its holds. See <cell/internal/held.h>. All block. */
#pragma once

#include "mesh.h"

/* What a restore has learned of the backup, and what follows from that. */
struct copy_plan {
	bool makes_copy;
	const char *held; /* the mark for the target; "" = none */
	json_t *own;      /* its keys are the cells that keep the target's settings */
	json_t *digests;  /* its keys are those of own_digest(), for the saved settings */
	json_t *envs;     /* its keys are the environments of the saved applications */
	json_t *senders;  /* its keys say what the restored node or mesh will send */
};

/* ---- copy_plan.c ---- */

/* FD is a checked backup. *RET is for copy_plan_deinit(), also after an error. */
int copy_plan_make(struct copy_plan *ret, struct command *command,
		   const struct backup_options *options, int fd, const json_t *contents);
void copy_plan_deinit(struct copy_plan *plan);

/* Before the first change: say that it makes a copy, or else what will go out. */
void copy_plan_announce(const struct copy_plan *plan, struct command *command);

/* ---- copy.c ---- */

/* Mark the running node with TEXT. With SHARES, also the other servers. */
int copy_hold(struct command *command, const char *text, bool shares);

/* Mark the node in the stage, which is the current folder. */
int copy_hold_stage(struct command *command);

/* The TEXT of a saved node.conf, with the node's name as a comment. */
char *copy_conf_unname(struct command *command, char *text);

/* CELL_FAILED_PRECONDITION if a member of the mesh is no server, and so gets no mark. */
int copy_check_members(struct command *command);

/* Add a key to the object SET for each cell that waits on this node. */
int copy_list_waiting(struct command *command, json_t *set);

/* cell restore --release */
int copy_release(struct command *command, const struct opts_list *parts);
