/*
 * The backup and the restore of a mesh. One command leads. It has a session with the cell
 * `backup` of each server, which runs `cell backup --part` there. The leader sends a step,
 * and the part answers when it has taken it. Both are one line of JSON. All functions block.
 */
#pragma once

#include "backup.h"

/* A member of the mesh's file for each server: NAME.tar, which is a backup of that node. */
#define MESH_NODES "nodes/"

/* ---- servers.c: the leader's side of the sessions ---- */

struct servers {
	struct command *command;
	struct server *all; /* by name */
	size_t n;
	const char *lost; /* whose session has broken, or NULL */
	json_t *offered;  /* for plan_wanted() */
	json_t *down;     /* the names of those that servers_open_living() has left out */
};

/*
 * Open a session with each server, apart from those that WITHOUT names as @NODE. Their first
 * step is STEP. *RET is for servers_close(), also after an error.
 */
int servers_open(struct servers *ret, struct command *command,
		 const struct opts_list *without, json_t *step);
/* The same, but it also leaves out the servers that are down. */
int servers_open_living(struct servers *ret, struct command *command,
			const struct opts_list *without, json_t *step);
void servers_close(struct servers *servers);

/* Send STEP, which it takes, to all servers, and wait for the answers. Errors name the
 * server. */
int servers_ask(struct servers *servers, json_t *step);
/* The same, but each server begins when the one before has answered. */
int servers_ask_in_turn(struct servers *servers, json_t *step);

/* The same for one SERVER, but STEP stays the caller's. */
int server_ask(struct servers *servers, struct server *server, json_t *step);

/* Copy the session's file to FD; or BYTES of FD, from AT on, to that file. */
int server_download(struct servers *servers, struct server *server, int fd, struct bar *bar);
int server_upload(struct servers *servers, struct server *server, int fd, off_t at,
		  uint64_t bytes, struct bar *bar);

/* ---- part.c: the other side ---- */

struct part {
	struct command *command;
	struct core_node_status node;
	const char *folder; /* of the cell `backup` */
	FILE *steps;
	int file;     /* of the session */
	json_t *step; /* the last one */

	/* part_save.c */
	bool is_main;   /* it also saves what is replicated */
	bool may_offer; /* the leader says which immutable files it wants */
};

/* Send ANSWER, which it takes, and wait for the next step. CELL_CANCELLED: none comes. */
int part_answer(struct part *part, json_t *answer);

/* The path of NAME in the state directory. */
const char *part_path(const struct part *part, const char *name);

/* ---- part_save.c ---- */

int part_save(struct part *part);

/* Without a part, the next two do nothing. */

/* Wait for this node's turn to save some cells, which it may have to drain. */
int part_turn_begin(struct saving *saving, unsigned turn);
/* Wait until the drained cells run again, and then until all nodes have had their turn. */
int part_turn_end(struct saving *saving);

/* Begin to read the topics and the tables. Those of a mesh are as of one moment. */
int part_snapshots_take(struct saving *saving);

/* ---- part_restore.c ---- */

/* The step that starts the cells with the hook `load`. Released servers know it by this name.
 */
#define STEP_LOADERS "stream" /* not a cell */

int part_restore(struct part *part);

/* ---- part_cluster.c: for the part that restores what is replicated ---- */

/* Remove the named logs of the cells that have hooks. Those must not run. */
int cluster_drop_logs(struct command *command);

/*
 * Sign each deployment of the store as NODE. STEP has the new name of each saved node in
 * "names", and the backup's "left_out".
 */
int cluster_adopt_deployments(struct command *command, const char *node, const json_t *step);

/* A text that says which deployment lacks instances; or NULL. */
const char *cluster_find_unready(struct command *command);
