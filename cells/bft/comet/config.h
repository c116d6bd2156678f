/* CometBFT's settings, genesis and key files. Each start writes them anew. */
#pragma once

#include "../state.h"

int config_write(const struct bft *bft, struct cell_call *call);

/* The other members as ID@HOST:PORT, with SEPARATOR between them. NULL without memory. */
const char *config_peers(const struct ledger *ledger, const char *separator,
			 struct cell_arena *arena);
