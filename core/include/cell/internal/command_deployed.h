/* What the verbs for single cells need to know of deployments. Nothing here starts a cell. */
#pragma once

#include "deploy.cell.h"

#include <cell/call.h>

/* For an order: a dead autoscaler's successor runs within this time. */
#define DEPLOYED_ORDER_MS 20000

/* Whether CELL is deployed, as far as this node has heard. */
bool deployed_has(struct cell_call *call, const char *cell);

/* The deployments that this node has heard of, in CALL. */
struct deploy_copies deployed_list(struct cell_call *call);

/*
 * The troubles that NODE (NULL: this one) knows of CELL (NULL: of all), in CALL. Returns how
 * many: 0 if no nucleus runs there, or if it does not tell.
 */
size_t deployed_troubles(struct cell_call *call, const char *node, const char *cell,
			 const struct deploy_trouble **ret_troubles);
