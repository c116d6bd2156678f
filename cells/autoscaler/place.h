/*
 * Placement: how many instances of each revision each node runs. Pure.
 *
 * Instances spread evenly over the nodes that may run them, and stay where they are if that
 * is as good. A share rises at once. It falls only as far as ready instances elsewhere keep
 * the count whole, so a move takes two turns: start there, then retire here. For a revision
 * with goals, choose.h picks the nodes. If some nodes get no instance, those with the cell's
 * files come first.
 */
#pragma once

#include "choose.h"

#include <cell/arena.h>

/* So many nodes keep a bundle, so that it outlives the nodes that run it. */
#define PLACE_COPIES 3
/* A node with less free memory gets no further instance. */
#define PLACE_FREE_MIN_BYTES (UINT64_C(64) << 20)

/* The goals of a deployment need this between turns. Starts zeroed. */
struct place_memory {
	struct locality locality;
	struct move_plans plans;
};

/* A node, and what it says. */
struct remark {
	const char *node; /* NULL: there is none */
	const char *text;
	const char *label; /* that it lacks, or NULL */
	const char *tied;  /* the only node of the deployment, if that is another; or NULL */
	bool is_unheard;   /* the node only has yet to hear of the revision */
};

/* REMARK in words, without its node. Without memory, the label is left out. */
const char *remark_text(struct remark remark, struct cell_arena *arena);

/* Why NODE, which answers, may not run REVISION of RECORD. Its node is NULL if it may. */
struct remark place_refusal(const struct record *record,
			    const struct deploy_revision *revision, const struct node *node);

/*
 * Set the shares of RECORD's revisions, with new lists in ARENA. Revision I should have
 * WANTED[I] instances; RET_ROOM[I] says how many the mesh could run. Keeps the nodes'
 * `instances` up to date. 0 or -ENOMEM.
 */
int place(struct record *record, struct mesh *mesh, struct place_memory *memory,
	  uint64_t now_ms, const uint32_t *wanted, uint32_t *ret_room,
	  struct cell_arena *arena);
