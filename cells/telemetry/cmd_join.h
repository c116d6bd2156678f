/* Asks the telemetry of all nodes at once, and joins their spans. For `cell trace`. */
#pragma once

#include "telemetry.cell.h"
#include "traces.h"

#include <cell/cell.h>

struct join_node {
	const char *name;
	const char *cell;        /* for cell_to() */
	struct cell_error error; /* its code is 0 unless the node's spans are missing */
};

/* One trace, over all nodes that have answered. */
struct joined {
	uint8_t id[TRACE_ID_SIZE];
	char name[SPAN_NAME_MAX + 1], cell[SPAN_CELL_MAX + 1]; /* of its first span */
	uint32_t node;
	bool has_root;
	uint64_t start_ns, end_ns;
	uint32_t n_spans, n_failed;
};

struct join;

/* Ask NODE through CALL, and add its answer to JOIN. */
typedef int join_ask_fn(struct cell_call *call, struct join *join, uint32_t node,
			const void *query);

/* Its tasks may outlive a function that fails. So it must stay until CALL is closed. */
struct join {
	struct cell_call *call;
	struct join_node *nodes;
	size_t n_nodes;
	struct cell_error mesh_error; /* if set: why only this node is known */

	struct {
		join_ask_fn *ask;
		const void *query;
		uint32_t next;
		size_t n_running;
		struct cell_event done;
	} round; /* one task for each node */

	/* From join_list(). */
	struct joined *list;
	size_t n_list, list_size;

	/* From join_tree(). A span's `node` is an index of NODES. */
	uint8_t id[TRACE_ID_SIZE];
	struct traces *spans;
	struct placed_span *tree;
	size_t n_tree;
};

/*
 * These return 0, or an error that CALL keeps. A node that does not answer is no error,
 * unless none does.
 */

/* For all nodes of the mesh, or ONLY_NODE. join_deinit() must follow in any case. */
int join_init(struct join *join, struct cell_call *call, const char *only_node);
void join_deinit(struct join *join);

/* The traces that match QUERY on any node, newest end first. */
int join_list(struct join *join, const struct telemetry_traces_query *query);

/* The trace whose id begins with DIGITS; "": the newest. Also CELL_NOT_FOUND. */
int join_tree(struct join *join, const char *digits);
