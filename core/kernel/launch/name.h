/* The node's name in its state directory, so that a new host name changes nothing. */
#pragma once

#include "launch.h"

/* Put the stored name into CONF, if there is one. CELL_DATA_LOSS if the file is damaged. */
int name_load(const struct launch *launch, struct settings *conf, struct cell_error *err);

/* Store the name that the node has now, unless it is stored already. Logs a failure. */
void name_store(const struct launch *launch);
