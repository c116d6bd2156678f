/* The methods of proto/steering.proto. */
#pragma once

#include "../nucleus.h"

extern const struct steering_handlers steering_handlers;

/* Why calls of HOLDING do not follow its marks, for its health; or NULL. */
const char *steering_trouble(const struct holding *holding, struct cell_call *call);
