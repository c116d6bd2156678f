/* Serves proto/majority.proto. */
#pragma once

#include "nucleus.h"

/* Returns as cell_serve(). */
int majority_start(struct nucleus *nucleus, struct cell_call *call);
