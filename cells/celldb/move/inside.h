/* What mover.c, order.c and service.c share. */
#pragma once

#include "mover.h"
#include "location.h"

#include <cell/internal/condition.h>

/* How many refused declarations the mover remembers. */
#define DESIRED_MAX 64

/* It takes the folder's name twice. */
#define DAMAGED_COPY                                                                         \
	"%s is a damaged copy, which celldb replaces from other nodes; to drop it: "         \
	"cell db replicate --from %s --drop"

struct mover {
	struct modes *modes;
	struct task_lock lock; /* held while rows move, or a folder is open */
	ev_timer timer;
	bool is_checking, is_stopped;
	bool is_in_cluster; /* and alone/ is gone */
	bool lacks_homes;   /* alone/ has only tables that wait for a region */
	size_t n_folders;   /* under aside/, when they were last judged */
	bool is_unsure;     /* judge them again, even if there are as many */
	struct trouble unfinished, aside, shadowed, stranded, renaming, renamed, traces;
	struct desired_mode {
		struct cell_arena arena;
		const struct move_order *order;
	} desired[DESIRED_MAX];
	unsigned n_desired; /* since the start */
};

/* One order while it is carried out. */
struct move_job {
	struct mover *mover;
	struct cell_call *call;
	const struct move_order *order;
	struct cell_arena *arena; /* of the outcome */
	struct move_moved *moved;
	size_t n_moved;
	const char **warnings;
	size_t n_warnings;
	struct cell_error unmoved; /* why a table with a home stays in alone/ */
};

/* ---- mover.c ---- */

/* Run FN with the lock, and to its end, even if the job's caller leaves. */
int mover_run(struct move_job *job, int (*fn)(struct move_job *job));
/* Add TEXT, which is in the job's arena, to its warnings. NULL gives -ENOMEM. */
int mover_warn(struct move_job *job, const char *text);
/* For mover_run(): end interrupted moves, empty alone/, and update the cell's health. */
int mover_check(struct move_job *job);
/* With the lock: finish or undo what was left half-way. */
int mover_settle(struct mover *mover, struct cell_call *call, bool force);
/* Tell the cluster of the shards in the folder FROM, before their rows come. */
int mover_pass_shards(const struct location *from);
/* The regions of the folder FROM are restored, if it has none of their rows left. */
int mover_finish_homes(const struct location *from);
/* The folders under aside/, as locations. */
int mover_folders(struct mover *mover, struct cell_call *call, const char ***ret_names,
		  size_t *ret_n);
/*
 * The mode that a refused program has asked for, or NULL. STORE may be "". The result is
 * valid until the caller waits.
 */
const struct move_order *mover_desired(const struct mover *mover, const char *store,
				       const char *name);

/* ---- restored.c: each needs the lock, and does nothing unless the node was restored ---- */

/* Before alone/ is emptied: claim the cluster for its tables, or set them all aside. */
int restored_claim(struct move_job *job);
/* Afterwards: let the other restored nodes go on. */
int restored_finish(struct move_job *job);

/* ---- rename.c ---- */

/* A missing file stands for a rename without tables. *RET is in CALL's arena. */
int rename_file_read(struct cell_call *call, const char *path, struct move_rename *ret);
int rename_file_write(struct cell_call *call, const char *path, const struct move_rename *in);
/* Read the unfinished `cell db rename` into CALL's arena, and update the cell's health. */
int rename_load(struct mover *mover, struct cell_call *call, struct move_rename *ret);
/* This node's gossip tables of STORE, in CALL. */
int rename_list_gossip(struct mover *mover, struct cell_call *call, const char *store,
		       struct plan_table **ret, size_t *ret_n);
/* Refuse IN if another node may have gossip rows that this one lacks. Waits. */
int rename_check(struct mover *mover, struct cell_call *call, const struct move_rename *in);
/* As Mover.SetRename. */
int rename_store(struct mover *mover, struct cell_call *call, const struct move_rename *in);
/* The order that gives TABLE back the mode that it had before RENAME, or NULL. */
const struct move_order *rename_order(const struct move_rename *rename,
				      const struct table_table *table);

/* ---- renamed.c: each needs the lock ---- */

/* Remember the old names of the gossip tables that the rename ENDED has moved. */
int renamed_add(struct mover *mover, struct cell_call *call, const struct move_rename *ended);
/* Fail health while a node may have a table of such a name. Waits. */
void renamed_report(struct mover *mover, struct cell_call *call);

/* ---- order.c: each needs the lock ---- */

/* MOVE, ADD and DROP. */
int order_carry_out(struct move_job *job);
/* YIELD. MOVER_REFUSE if the other mode that has the table is one of the cluster. */
int order_yield(struct move_job *job);
int order_list(struct move_job *job);
/* Move all tables of the folder FROM to their modes. Those that find rows there stay. */
int order_empty(struct move_job *job, const struct location *from);

/* Whether the table has rows in TO: 1, 0 or an error. For gossip it asks other nodes too. */
int order_has_rows(const struct location *to, const char *store, const char *name);
/* Open the folder NAME under aside/. */
int order_folder_open(struct location *ret, struct mover *mover, struct cell_call *call,
		      const char *name);
