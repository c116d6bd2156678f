/* The indexes that the releases of deployed cells declare: see proto/ops_release.proto. */
#pragma once

#include "index.h"

int release_serve(struct indexes *indexes, struct cell_call *call);
