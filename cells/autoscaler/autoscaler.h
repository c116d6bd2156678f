/*
 * The running autoscaler. In each turn (turn.c) it asks all nodes (survey.c), decides
 * (decide.c), and stores what has changed (store.c). The next turn tells the nodes.
 */
#pragma once

#include "decide.h"

#include <cell/cell.h>
#include <cell/internal/condition.h>

struct autoscaler_handlers;
extern const struct autoscaler_handlers autoscaler_handlers;

struct deployment {
	struct cell_arena arena; /* of the next two, which each change replaces */
	struct cell_bytes bytes;
	struct deploy_deployment wanted;
	uint64_t modified; /* its key's revision in consensus; 0: it is not there */
	struct tracker tracker;

	struct cell_arena located; /* of the tracker's locality */
	uint64_t located_ms, located_attempt;
};

/* Where the wanted state is kept. */
enum store_kind {
	STORE_NONE, /* nowhere: the mesh has several nodes and no cluster */
	STORE_NODE, /* in the files of the only node's nucleus */
	STORE_CONSENSUS
};

struct store {
	enum store_kind kind;
	bool is_loaded;          /* what is in memory is what the cluster has */
	struct deployment **all; /* ordered by name; none is ever removed */
	size_t n;
};

struct survey {
	struct cell_arena arena;
	struct mesh mesh;
};

struct autoscaler {
	struct cell_call *call; /* the root */
	char node[64];
	struct store store;
	struct survey survey;  /* the last one */
	struct task_lock lock; /* for each change of the store or the survey */

	struct cell_event wake; /* begin a turn */
	struct condition turned;
	uint64_t turns_begun, turns_ended;
	struct cell_error failure; /* of the last turn; code 0: none */
	bool is_importing;         /* a node has a newer deployment than the store */
	uint64_t eager_until_ms;   /* a cluster may be about to be founded */
};
