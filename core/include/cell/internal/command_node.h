/*
 * What several commands ask of the node: its instances, its cells, a cell's schema.
 *
 * What comes back lives in CALL; errors are kept there too.
 */
#pragma once

#include "core.cell.h"

#include <cell/call.h>
#include <cell/internal/command.h>
#include <cell/internal/json/schema.h>

/*
 * All instances of NAME, by id: "CELL", "CELL@NODE", "@NODE", or "" for all that run here
 * (cell/internal/place.h).
 */
int node_instances(struct cell_call *call, const char *name,
		   const struct core_instance_info **ret_instances, size_t *ret_n);

/* Whether an instance of NAME is ready. Starts nothing. */
bool node_runs(struct cell_call *call, const char *name);

/* NAME, "CELL" or "CELL@NODE", does not run: CELL_NOT_FOUND, with what to do about it. */
int node_idle(struct command *command, const char *name);

/* All cells that this node knows, by name. */
int node_cells(struct cell_call *call, const struct core_cell_info **ret_cells,
	       size_t *ret_n);

/* Mistakes in this node's settings. None if the node does not tell us, or is too old to. */
struct core_mistake_list node_mistakes(struct cell_call *call);

/*
 * Instances that are asked something at the same time: a slow one does not make all others
 * wait, and none of a thousand waits for its turn in vain.
 */
#define NODE_ASKED_AT_ONCE 16

/* Served by every cell, on a channel of its own. */
#define NODE_OPS_SERVICE "cell.ops.v1.Ops"

/*
 * The schema that an instance of CELL (0: any, started if need be) serves; the caller's, to
 * be freed by schema_release(). In it the OPS service is common.
 */
int node_schema(struct cell_call *call, const char *cell, uint64_t instance,
		struct schema **ret_schema);

/* "ready", "failed", …; never NULL. */
const char *node_state_name(enum core_instance_state state);
enum out_style node_state_style(enum core_instance_state state);

/* An instance as a JSON object. */
json_t *node_instance_json(const struct core_instance_info *instance);
