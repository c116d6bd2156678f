/* Cells that are not deployed, but use a name of a private application: cell-app(5). */
#pragma once

#include "deploy.cell.h"

#include <cell/internal/command.h>
#include <jansson.h>

/*
 * Append those of this node to the *N TROUBLES, or only CELL unless that is NULL. A call may
 * start them, so they need not run. UNCHECKED gets the gaps. Blocks.
 */
int guests_add(struct command *command, const char *cell, json_t *unchecked,
	       const struct deploy_trouble **troubles, size_t *n);
