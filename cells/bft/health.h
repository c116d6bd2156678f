/* The state of the validator, in words and figures. */
#pragma once

#include "state.h"

/* There must be a ledger for these two. The overview is in CALL's memory. */
enum bft_state health_state(const struct bft *bft, struct cell_call *call);
int health_overview(const struct bft *bft, struct cell_call *call, struct bft_overview *out);

/* Returns 0 if a block may come soon, or CELL_UNAVAILABLE with the reason. */
int health_require(const struct bft *bft, struct cell_call *call);

/* Answer for health and metrics. */
int health_serve(struct bft *bft, struct cell_call *call);
