/*
 * Chooses the nodes of a revision that has goals. Pure.
 *
 * A new instance takes the best node. A running one stays, unless the spread needs it
 * elsewhere, or one other node has been clearly better for some time. A move only raises that
 * node's share. The next turns find one instance too many, and drop the worst. So a move that
 * has begun needs no memory, and outlives the autoscaler.
 */
#pragma once

#include "goals.h"

/* A move must save this much of the present price. From 110 to 90 it saves only 18 %. */
#define MOVE_GAIN_PERCENT 20
/* A lower price must last so long, unless the deployment has its own time. */
#define MOVE_AFTER_MS 300000
/* Any other reason must outlast an election. */
#define MOVE_SOON_MS 10000
/* Prices, round trips and leaders send no event, so the autoscaler looks this often. */
#define MOVE_LOOK_MS 2500
/* Further moves wait for a free entry. */
#define MOVES_MAX 16

/* The reasons to prefer a node, the strongest first. */
enum criterion {
	BY_SPREAD,
	BY_DATA,
	BY_BUDGET,
	BY_SECOND_NODE,
	BY_PRICE,
	BY_SHARDS,
	BY_BALANCE,
	N_CRITERIA
};

/* A move that waits until its gain has lasted. */
struct move_plan {
	char from[64], to[64];
	enum criterion reason;
	int64_t lasted_ms;
};

/* Kept between turns. Starts zeroed. */
struct move_plans {
	struct move_plan all[MOVES_MAX];
	size_t n;
	uint64_t looked_ms;
};

/* A node that may run the revision. */
struct candidate {
	const struct node *node;
	uint32_t share, room; /* it has so many, and may have so many */
	uint32_t newer;       /* instances of newer revisions */
	uint32_t target;      /* the result */

	/* choose_nodes() sets the rest. */
	uint64_t price;
	uint32_t rtt_us, shards;
	struct candidate *group; /* the first with its value of the spread's label, or NULL */
	uint32_t in_group;       /* of that first one: the instances of all */
};

struct choice {
	const struct deploy_goals *goals;
	const struct deploy_placement *placement;
	const struct locality *locality;
	struct candidate *candidates; /* of equal ones, the first is taken */
	size_t n;
	uint32_t n_groups, n_nodes; /* that have an instance; they start at 0 */
};

/* Set the targets, for WANTED instances or as many as fit. */
void choose_nodes(struct choice *choice, uint32_t wanted);

/* After that: bring PLANS up to date, and change the targets by those that are due. */
void choose_moves(struct choice *choice, struct move_plans *plans, uint64_t now_ms);

/* How long the gain of PLAN must still last. It is due at 0 or less. */
int64_t move_left_ms(const struct move_plan *plan, const struct deploy_placement *placement);
