/*
 * Cells that play a part for the node, as its node.conf says: resolver, gateway, log.
 */
#pragma once

#include "core.cell.h"

#include <cell/call.h>
#include <stddef.h>

#define PARTS_MAX 3

struct part {
	const char *key;  /* of node.conf: "resolver" */
	const char *cell; /* who plays it */
};

/* Those of STATUS, which they live as long as. Their number. */
size_t parts_of(const struct core_node_status *status, struct part ret_parts[PARTS_MAX]);

/* What CELL plays on this node: "resolver". NULL: nothing, or nobody says. */
const char *part_played(struct cell_call *call, const char *cell);

/*
 * What keeps PART from its work: it does not start, or says so itself. NULL: nothing. Waits
 * until it is ready or has ended, as its manifest's ready-timeout sees to. In CALL's arena.
 */
const char *part_trouble(struct cell_call *call, const struct part *part);
