/* The methods of proto/steering.proto. */
#pragma once

#include "../nucleus.h"

int steering_start(struct nucleus *nucleus, struct cell_call *call);

/* Why calls of HOLDING do not follow its marks, for its health; or NULL. */
const char *steering_trouble(const struct holding *holding, struct cell_call *call);
