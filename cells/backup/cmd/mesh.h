/*
 * The backup and the restore of a mesh. One command leads. It has a session with the cell
 * `backup` of each server, which runs `cell backup --part` there. The leader sends a step,
 * and the part answers when it has taken it. Both are one line of JSON. All functions block.
 */
#pragma once

#include "backup.h"

/* A member of the mesh's file for each server: NAME.tar, which is a backup of that node. */
#define MESH_NODES "nodes/"

/* In a round of changes, the member of a cell's hooks has this ending. */
#define CHANGES_MEMBER_END ".changes"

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

/* ---- mesh_save.c: the leader of a backup, or of a round of changes ---- */

#define STEP_CHANGES "save changes"

struct mesh_saving {
	struct servers servers;
	struct server *main;
	struct saving *saving;         /* of the mesh's file; it has OPTIONS */
	struct backup_options options; /* with the servers that are down */
};

/* Open the sessions, and choose the main part. Call servers_close(), also after an error. */
int mesh_open(struct mesh_saving *mesh);
/* Lead the parts until each has its file. */
int mesh_lead(struct mesh_saving *mesh);
/* Put these into the empty file FD, which gets this FORMAT. Replace the key file. */
int mesh_write(struct mesh_saving *mesh, const char *format, int fd);

/* ---- part.c: the other side ---- */

struct part {
	struct command *command;
	struct core_node_status node;
	const char *folder; /* of the cell `backup` */
	FILE *steps;
	int file;     /* of the session */
	json_t *step; /* the last one */

	/* part_save.c */
	bool is_round;  /* it saves only changes */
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

/* For a round of changes: take the snapshots, and add them to the file. */
int part_changes_save(struct saving *saving);

/* ---- part_cursor.c: where the next round of changes begins ---- */

/* Give the part's list a cursor. A round takes the last one from the session's file. */
int cursor_begin(struct saving *saving);
/* Set KEY of that cursor to VALUE, which it takes. Without a cursor, it only frees VALUE. */
void cursor_set(struct saving *saving, const char *key, json_t *value);
/* The cursor of CELL from the last round, in the command's memory. */
struct cell_bytes cursor_of_cell(struct saving *saving, const char *cell);
/* Note what PIECE of CELL's changes says. */
void cursor_note(struct saving *saving, const char *cell, const struct backup_piece *piece);
/* The files that this node has made before then are saved already. 0: none are. */
int64_t cursor_since_ms(const struct saving *saving);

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

/*
 * A text that says which deployment lacks instances, apart from the keys of SKIPPED; or NULL.
 * *ret_is_stuck: waiting does not help, since all of them need a secret that this copy lacks.
 */
const char *cluster_find_unready(struct command *command, const json_t *skipped, bool is_copy,
				 bool *ret_is_stuck);
