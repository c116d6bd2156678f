/* The cells that may write for the mesh. Each grant is an empty file on the validator's node.
 */
#pragma once

#include <bft.cell.h>
#include <ops_erase.cell.h>

/* Returns 0, or CELL_PERMISSION_DENIED with advice. */
int grant_require(struct cell_call *call, const struct bft_grant *grant);

/* Both wait for the disk. The second returns CELL_NOT_FOUND if there is no such grant. */
int grant_add(struct cell_call *call, const struct bft_grant *grant);
int grant_remove(struct cell_call *call, const struct bft_grant *grant);

/* Fill the grants of OVERVIEW, in CALL's memory. */
int grants_list(struct cell_call *call, struct bft_overview *overview);

/* For `cell app remove --data`. */
extern const struct ops_eraser_handlers grants_eraser;
