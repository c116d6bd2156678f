/* The goals that a version's marks set for its placement, and what a node offers them. Pure.
 */
#pragma once

#include "mesh.h"
#include "record.h"

#include <cell/internal/app_release.h>

#define PRICE_LABEL "price"
#define PRICE_NONE  UINT64_MAX
#define RTT_UNKNOWN UINT32_MAX

/* Where a deployment's callers and data are. Zeroed, it knows nothing. */
struct locality {
	const char *origin;                   /* the callers' node, or NULL */
	struct nucleus_node_list from_origin; /* the round trips from there */
	const char **leaders;                 /* a node for each shard of its tables */
	size_t n_leaders;
	const char *failure; /* why some of this is missing, or NULL */
};

/* Never NULL. REVISION may be. */
const struct deploy_goals *goals_of(const struct deploy_revision *revision);

/* The goals of the revision that WANTED runs, or rolls out. */
const struct deploy_goals *goals_wanted(const struct deploy_deployment *wanted);

/* Whether GOALS have a say in the choice of nodes. A budget alone has none. */
bool goals_choose_nodes(const struct deploy_goals *goals);

/* The minimum of WANTED, which autoscales. It covers the spread, if the maximum allows. */
uint32_t goals_least_count(const struct deploy_deployment *wanted);

/* Take the goals that an older autoscaler has dropped from the release. 0 or -ENOMEM. */
int goals_restore(struct deploy_deployment *wanted, struct cell_arena *arena);

/* The smallest budget; UINT64_MAX if there is none. */
uint64_t goals_budget_us(const struct deploy_goals *goals);

/* In millionths. PRICE_NONE if the label is missing, or is no plain decimal number. */
uint64_t node_price(const struct node *node);

/* The round trip from the callers to NODE, or RTT_UNKNOWN. */
uint32_t locality_rtt_us(const struct locality *locality, const char *node);

/* How many shards NODE leads. */
uint32_t locality_shards(const struct locality *locality, const char *node);
