/* Tells engines which starts may migrate a table: ops_starts.proto. */
#pragma once

#include "../nucleus.h"

int rules_starts_serve(struct cell_call *call, struct agent *agent);
