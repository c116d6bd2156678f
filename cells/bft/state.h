/* The state of the cell. Its paths are relative to the state folder. */
#pragma once

#include "comet/process.h"
#include "store.h"
#include "writer.h"

#include <cell/cell.h>

#define BFT_CELL "bft"

struct bft {
	const char *node;
	struct keys keys;      /* loaded if there is a ledger */
	struct ledger *ledger; /* or NULL. It may be replaced while a handler waits */
	struct comet comet;
	struct writer writer;
	char validator_node[128]; /* where calls were forwarded last; or "" */
	cell_time missed;         /* when a cell last found no validator; or 0 */
};

extern const struct bft_handlers program_handlers;
extern const struct bft_admin_handlers admin_handlers;
